// What a viewer must not see of a task's error.
#pragma once

#include <string>

#include "swarm/task.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Returns the error with <hidden> in place of the secret values of `holder`, since executors,
// engines and templates quote the input that they fail on. A value is hidden after NAME= and in
// quotes. Elsewhere it is hidden only if it cannot be an ordinary word, because a viewer could
// guess a hidden word from the sentence around it.
std::string ErrorWithoutValuesOf(const std::string& error, const google::protobuf::Message& holder);

// Hides a task's secret values, and also why a templated secret or config could not be expanded.
// `log_driver` is the task's log driver, which may be the cluster's default.
std::string ErrorWithoutValues(const std::string& error,
                               const ::docker::swarmkit::v1::TaskSpec& spec,
                               const ::docker::swarmkit::v1::Driver* log_driver = nullptr);
std::string ErrorWithoutValues(const std::string& error, const Task& task);

}  // namespace swarm::access
