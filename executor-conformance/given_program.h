// Holds the program under test, as given on the command line.
#pragma once

#include "program_rig.h"

namespace swarm::conformance {

inline ProgramSetup& GivenProgram() {
  static ProgramSetup setup;
  return setup;
}

}  // namespace swarm::conformance
