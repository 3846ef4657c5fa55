// The list of problems as `status` and `top` show it.
#pragma once

#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarmd/v1/problems.pb.h"

namespace swarm::ctl {

class Invocation;

// Formats a problem, wrapped to `width`, which is the terminal's width or 0. The problem's
// suggested command is never wrapped, so that it can be copied.
std::vector<std::string> LinesOfProblem(const swarmd::v1::ListedProblem& problem, std::size_t width,
                                        WallTime now);

// Returns the problem's command as this user has to type it: with the flags that select the
// cluster, or wrapped in ssh if it must run on a machine whose address a context knows.
std::string CommandAsTyped(const swarmd::v1::ListedProblem& problem, const Invocation& run);

}  // namespace swarm::ctl
