// What a viewer must not see of a task's error.
#pragma once

#include <string>

#include "swarm/task.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::access {

// Executors, engines and templates quote what they fail on. Returns the error with <hidden> for the
// secret values of `holder`: behind NAME=, in quotes, and anywhere if the value cannot be a word.
// An ordinary word stays, because its gap in a known sentence would give the value away.
std::string ErrorWithoutValuesOf(const std::string& error, const google::protobuf::Message& holder);

// Does so for a task, and also hides why a templated secret or config could not be expanded.
// `log_driver` is that of the task, which may be the cluster's default.
std::string ErrorWithoutValues(const std::string& error,
                               const ::docker::swarmkit::v1::TaskSpec& spec,
                               const ::docker::swarmkit::v1::Driver* log_driver = nullptr);
std::string ErrorWithoutValues(const std::string& error, const Task& task);

}  // namespace swarm::access
