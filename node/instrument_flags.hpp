#pragma once

#include <CLI/App.hpp>

#include "kiwi/types/instrument_settings.hpp"

namespace kiwi {

void define_instruments(CLI::App& app, InstrumentSettings& settings);

}  // namespace kiwi
