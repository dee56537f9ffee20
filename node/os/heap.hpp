#pragma once

// glibc's malloc as a node wants it. What it does by default costs a third of the writes: it hands freed
// memory back and faults it in again page by page.

#include <cstdint>
#include <functional>

#include "node/os/trim_pace.hpp"

namespace kiwi {

/// Whole heaps at once, in huge pages. glibc takes that from the environment of a program's start only, so
/// this starts the program again, in its place (same process id), with GLIBC_TUNABLES set. It returns when
/// that is done already, cannot be done, or the caller has set glibc.malloc tunables of his own. Before
/// anything else.
void prepare_heap(char** arguments);

/// Memory that is not used any more after a peak, of clients that took no answers say, goes back to the
/// system when it is more than half of the process. One look of `pace`: quick, unless that says it is due.
void return_unused_memory(TrimPace& pace);

/// Bytes that malloc has handed out, as of a minute ago at most (heap_gauge.hpp). For one thread.
std::function<std::uint64_t()> make_heap_probe();

}  // namespace kiwi
