#pragma once

#include <memory>

#include "output/full_screen.h"

namespace swarm::ctl {

// Takes over the terminal of standard input and output, until the object is destroyed or a signal
// asks the program to exit. Returns null unless both streams are a terminal.
std::unique_ptr<FullScreen> OpenTerminal();

}  // namespace swarm::ctl
