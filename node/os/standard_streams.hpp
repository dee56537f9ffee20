#pragma once

// Standard input, output and error, and the terminal, in whatever state the caller left them.

#include <chrono>
#include <string>

namespace kiwi {

/// Opens /dev/null in place of a closed stream; else the next file would get its number, and what is printed.
/// Makes a write to a closed pipe, or beyond `ulimit -f`, fail instead of ending the process. Before anything
/// is opened.
void prepare_standard_streams();

/// SIGHUP stays pending until somebody waits for it. Before any thread is started.
void block_hangup();

/// Prints one line to standard error, and waits no longer than `patience` for its reader.
void print_error_within(std::chrono::milliseconds patience, const std::string& text);

}  // namespace kiwi
