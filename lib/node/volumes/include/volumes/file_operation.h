// How a request of the leader becomes an operation of the program swarm-volume, and how its report
// travels back. Threading: [any].
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "swarm/function.h"
#include "swarm/status.h"
#include "swarmd/v1/node_volumes.pb.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes {

// Takes the tasks that a snapshot has to pause, or a refusal.
using StagedAnswer = Function<void(Result<std::vector<helper::Writer>>)>;

struct FileOperation {
  helper::Operation operation;
  // [any] Is called when the program has sent helper::Staged, and waits for the answer.
  Function<void(StagedAnswer)> on_staged = nullptr;
  std::string whole_input{};  // unless the operation takes its input from the stream
  // Turns a helper::Report into the stream's output.
  Function<std::string(const helper::Report&)> print_report = nullptr;
};

// `folders` are the paths of the request's volumes. If the request reads a snapshot, `position` is
// that of its volume in the snapshot.
Result<FileOperation> FileOperationFor(const ::swarmd::v1::NodeVolumeRequest& request,
                                       std::vector<std::string> folders, std::size_t position = 0);

// Returns the report in a node's output, or nothing while that is incomplete.
std::optional<::swarmd::v1::VolumeReport> ReportIn(::swarmd::v1::NodeVolumeRequest::Action action,
                                                   const std::string& output);

}  // namespace swarm::volumes
