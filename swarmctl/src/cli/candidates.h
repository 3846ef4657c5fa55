// The names that can complete an argument or the value of a flag.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"

namespace swarm::ctl {

struct Candidate {
  std::string word;
  std::string description;
};
using Candidates = std::vector<Candidate>;

// `run` has the flags that select a project, and the arguments before the unfinished one. Returns
// nothing after an error.
Candidates CandidatesOf(Invocation& run, Completes kind);

}  // namespace swarm::ctl
