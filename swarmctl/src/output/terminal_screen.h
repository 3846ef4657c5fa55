#pragma once

#include <memory>

#include "output/full_screen.h"

namespace swarm::ctl {

// The terminal that standard input and output are, until this object is gone or a signal asks the
// program to end. Null if they are none.
std::unique_ptr<FullScreen> OpenTerminal();

}  // namespace swarm::ctl
