// Composes and recognises those status reasons of tasks and nodes that code acts on.
//
// SwarmKit's statuses have no field for a code, and a leading Docker Engine drops fields that it
// does not know. So each reason is encoded as a fixed marker in the status's text. The markers are
// stored, and other releases read them: never change one. The words after a marker may change.
// Threading: [any]; pure functions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "swarmkit/v1/objects.pb.h"

namespace swarm::reasons {

namespace pb = ::docker::swarmkit::v1;

// The message of a RUNNING task about which there is nothing more to say.
inline constexpr const char* kStartedMessage = "started";
// The message of a RUNNING task that does not listen on the port that its label swarm.domain names.
// After a timeout, the task's error has this text too.
inline constexpr const char* kClosedPortPrefix = "it accepts no connection on port ";
// The message of a RUNNING task that its agent has restarted by itself.
inline constexpr std::string_view kRestartedPrefix = "restarted ";
// The message of a RUNNING task whose executor is no longer configured. With this message, the
// task's error describes a current problem. Without it, the error of a running task is usually left
// over from an operation that was retried.
inline constexpr std::string_view kExecutorMissingMessage = "executor missing";
// The message of a task in the state SHUTDOWN that stopped because its machine shut down.
inline constexpr std::string_view kNodeShutDownMessage = "node shut down";
// The error of a STARTING task whose health check fails, but which keeps running because of the
// label swarm.may-start-unhealthy. An executor reports this text as the task's progress.
inline constexpr const char* kUnhealthyPrefix = "unhealthy since its start";
// The scheduler's error for a task that it cannot place.
inline constexpr std::string_view kNoNodePrefix = "no suitable node";
inline constexpr const char* kStatusTooLargeError = "the status is too large to be stored";

namespace markers {
inline constexpr std::string_view kExit = "task: non-zero exit (";
inline constexpr std::string_view kKilled = "): out of memory";
inline constexpr std::string_view kKilledEarlier =
    "): one of its processes was killed earlier: out of memory";
inline constexpr std::string_view kVolume = "waiting for volume ";
inline constexpr std::string_view kFolder = "waiting for folder ";
inline constexpr std::string_view kWriter = ", which is written by task ";
inline constexpr std::string_view kSilentWriter = ") on a silent node";
inline constexpr std::string_view kUpdateWaits = "; waiting for a node for ";
}  // namespace markers

// Returns the error of a task in which the kernel has killed a process for lack of memory.
// `ended_by_kill` is true if that OOM kill terminated the task, and not only one of its processes.
// The kernel counts OOM kills over the task's whole life, so an OOM kill is taken as the cause only
// if the task exited by SIGKILL.
inline std::string OutOfMemoryError(int exit_code, bool ended_by_kill) {
  return std::string(markers::kExit)
      .append(std::to_string(exit_code))
      .append(ended_by_kill ? markers::kKilled : markers::kKilledEarlier);
}

// Why a task cannot use its volume or folder. A "writer" is another task that still writes to it.
enum class DataObstacle : std::uint8_t {
  kOther,
  kWriter,
  kWriterOnSilentNode,
  kNodePaused,
  kNodeDrained,
  kNodeDown,  // includes an unreachable node, whose tasks may still run
  kNodeRemoved,
};

namespace markers {
inline constexpr std::pair<DataObstacle, std::string_view> kNodeStates[] = {
    {DataObstacle::kNodePaused, ", which is paused"},
    {DataObstacle::kNodeDrained, ", which is drained"},
    {DataObstacle::kNodeDown, ", which is down"},
    {DataObstacle::kNodeRemoved, ", which was removed"}};
}  // namespace markers

// The next three functions return the beginning of a waiting task's error. `data` is a volume's
// name or a folder's path.
inline std::string DataWaitText(std::string_view data) {
  return std::string(data.starts_with('/') ? markers::kFolder : markers::kVolume).append(data);
}
inline std::string DataWaitText(std::string_view data, std::string_view hostname,
                                DataObstacle obstacle = DataObstacle::kOther) {
  std::string text = DataWaitText(data).append(" on node ").append(hostname);
  for (const auto& [known, marker] : markers::kNodeStates) {
    if (known == obstacle) text += marker;
  }
  return text;
}
inline std::string WriterWaitText(std::string_view data, const std::string& writer_id,
                                  std::string_view writer_name, bool on_silent_node = false) {
  return DataWaitText(data)
      .append(markers::kWriter)
      .append(writer_id + " (")
      .append(writer_name)
      .append(on_silent_node ? markers::kSilentWriter : ")");
}

// The views point into the task's error.
struct DataWait {
  DataObstacle obstacle = DataObstacle::kOther;
  std::string_view text;       // the error without the scheduler's prefix
  std::string_view writer_id;  // the ID of the task that this task waits for, or empty
  bool is_brief = false;       // the writer is stopping, so the text has no advice
};

inline std::optional<DataWait> DataWaitOf(std::string_view error) {
  const std::size_t at = std::min(error.find(markers::kVolume), error.find(markers::kFolder));
  if (at == error.npos || (at > 0 && !error.starts_with(kNoNodePrefix))) return std::nullopt;
  DataWait out;
  out.text = error.substr(at);
  std::string_view rest = out.text.substr(std::min(out.text.find(", which "), out.text.size()));
  for (const auto& [obstacle, marker] : markers::kNodeStates) {
    if (rest.starts_with(marker)) out.obstacle = obstacle;
  }
  if (!rest.starts_with(markers::kWriter)) return out;
  rest.remove_prefix(markers::kWriter.size());
  const bool silent = rest.find(markers::kSilentWriter) != rest.npos;
  out.obstacle = silent ? DataObstacle::kWriterOnSilentNode : DataObstacle::kWriter;
  out.writer_id = rest.substr(0, rest.find(' '));
  out.is_brief = rest.ends_with(')');
  return out;
}

// Whether a line for the user quotes an error from DataWaitText. Use this for layout only.
inline bool QuotesDataWait(std::string_view line) {
  return line.find(markers::kVolume) != line.npos || line.find(markers::kFolder) != line.npos;
}

enum class TaskReason : std::uint8_t {
  kOther,
  kStarted,
  kClosedPort,
  kRestartedLocally,
  kExecutorMissing,
  kNodeShutDown,
  kUnhealthySinceStart,
  kOutOfMemory,
  kWaitsForData,  // DataWaitOf has the details
  kStatusTooLarge,
};

// Returns the reason in a task's `status.message`.
inline TaskReason ReasonOfMessage(std::string_view message) {
  if (message == kStartedMessage) return TaskReason::kStarted;
  if (message.starts_with(kClosedPortPrefix)) return TaskReason::kClosedPort;
  if (message.starts_with(kRestartedPrefix)) return TaskReason::kRestartedLocally;
  if (message == kExecutorMissingMessage) return TaskReason::kExecutorMissing;
  return message == kNodeShutDownMessage ? TaskReason::kNodeShutDown : TaskReason::kOther;
}

// Returns the reason in a task's `status.err`. Only markers at fixed positions count, because the
// rest may quote the task's logs.
inline TaskReason ReasonOfError(std::string_view error) {
  if (error.empty()) return TaskReason::kOther;
  if (error.starts_with(kClosedPortPrefix)) return TaskReason::kClosedPort;
  if (error.starts_with(kUnhealthyPrefix)) return TaskReason::kUnhealthySinceStart;
  if (error == kStatusTooLargeError) return TaskReason::kStatusTooLarge;
  if (error.starts_with(markers::kExit)) {
    const std::string_view rest = error.substr(std::min(error.find(')'), error.size()));
    const bool killed =
        rest.starts_with(markers::kKilled) || rest.starts_with(markers::kKilledEarlier);
    return killed ? TaskReason::kOutOfMemory : TaskReason::kOther;
  }
  return DataWaitOf(error) ? TaskReason::kWaitsForData : TaskReason::kOther;
}

// Returns an update's status `message` with a note that `task` finds no node. If `task` is "", an
// existing note is removed.
inline std::string WithWaitingTask(std::string_view message, std::string_view task) {
  std::string out(message.substr(0, message.find(markers::kUpdateWaits)));
  return task.empty() ? out : out.append(markers::kUpdateWaits).append(task);
}

// The suffixes of the status messages of nodes that are down, but whose tasks may still run.
inline constexpr std::string_view kSilenceSuffix = "; its tasks are kept until others serve";
// The suffix used if most nodes become unreachable at once. The leader's own network link may then
// be at fault.
inline constexpr std::string_view kMassLossSuffix =
    "; most nodes fell silent at once, so its tasks are kept until other nodes can take them";
inline constexpr std::string_view kReturnedMessage =
    "connected again; it takes new tasks once the other silent nodes have had time to return";
inline constexpr std::string_view kAwaitedAfterRestoreMessage =
    "has not connected since the restore; if it is lost, `swarmctl node drain` moves its tasks now";
// The beginning of the status message of a node that knows only a former address of the manager.
inline constexpr std::string_view kManagerMoved =
    "has not connected since the manager's address has changed";

inline bool HasMissedMove(const pb::Node& node) {
  return node.status().message().starts_with(kManagerMoved);
}

enum class NodeReason : std::uint8_t {
  kOther,
  kSilent,
  kMassLoss,
  kReturned,
  kAwaitedAfterRestore,
};

inline NodeReason ReasonOfNode(const pb::Node& node) {
  const std::string& message = node.status().message();
  if (message == kReturnedMessage) return NodeReason::kReturned;
  if (message == kAwaitedAfterRestoreMessage) return NodeReason::kAwaitedAfterRestore;
  if (node.status().state() != pb::NodeStatus::DOWN) return NodeReason::kOther;
  if (message.ends_with(kMassLossSuffix)) return NodeReason::kMassLoss;
  return message.ends_with(kSilenceSuffix) ? NodeReason::kSilent : NodeReason::kOther;
}

}  // namespace swarm::reasons
