#pragma once

#include <caf/detail/set_thread_name.hpp>
#include <caf/local_actor.hpp>

#include "actors/runtime/spawn_mode.hpp"

namespace kiwi {

/// For `top -H`, profiles and bench/budget.py: CAF calls all threads of actors "caf.actor". To be called by
/// the actor itself; without effect when it has no thread of its own. Linux keeps 15 letters.
inline void name_own_thread(const caf::local_actor& self, const char* name) {
  if (self.getf(caf::abstract_actor::is_detached_flag))
    caf::detail::set_thread_name(name);
}

/// The same for an actor that few commands wait for.
inline void name_background_thread(const caf::local_actor& self, const char* name,
                                   const OnBackgroundThread& tell) {
  name_own_thread(self, name);
  if (tell && self.getf(caf::abstract_actor::is_detached_flag))
    tell();
}

}  // namespace kiwi
