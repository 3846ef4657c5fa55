// The program that the command line names.
#pragma once

#include "program_rig.h"

namespace swarm::conformance {

inline ProgramSetup& GivenProgram() {
  static ProgramSetup setup;
  return setup;
}

}  // namespace swarm::conformance
