// Encodes the reasons in the statuses of tasks and nodes. The markers are stored, and other
// releases read them: never change one.
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <iterator>
#include <ranges>

#include "conditions/node_status.h"
#include "conditions/reboot.h"
#include "conditions/task_status.h"

namespace swarm::conditions {
namespace {

enum class MarkerPlace : std::uint8_t { kStart, kWhole, kEnd };

template <class Value>
struct Marker {
  Value value;
  std::string_view text;
  MarkerPlace place = MarkerPlace::kStart;

  bool IsIn(std::string_view status) const {
    if (place == MarkerPlace::kWhole) return status == text;
    return place == MarkerPlace::kStart ? status.starts_with(text) : status.ends_with(text);
  }
};

constexpr Marker kClosedPortMarker{TaskReason::kClosedPort, "it accepts no connection on port "};
constexpr Marker kUnhealthyMarker{TaskReason::kUnhealthySinceStart, "unhealthy since its start"};
constexpr Marker kKeptMarker{TaskReason::kUnhealthyButKept,
                             "unhealthy, and kept because its restart policy allows no new task"};
constexpr Marker kIdlePortsMarker{TaskReason::kIdlePorts, "started; nothing listens on port "};
constexpr Marker kNoNodeMarker{TaskReason::kNoNode, "no suitable node"};
constexpr Marker<TaskReason> kMessageMarkers[] = {
    {TaskReason::kStarted, "started", MarkerPlace::kWhole},
    kClosedPortMarker,
    kIdlePortsMarker,
    {TaskReason::kRestartedLocally, "restarted "},
    {TaskReason::kExecutorMissing, "executor missing", MarkerPlace::kWhole},
    {TaskReason::kReboot, "node shut down", MarkerPlace::kWhole},
    {TaskReason::kFollowsOwner, "its shared namespace has ended", MarkerPlace::kWhole},
};
constexpr Marker<TaskReason> kErrorMarkers[] = {
    kClosedPortMarker,
    kUnhealthyMarker,
    kKeptMarker,
    {TaskReason::kStatusTooLarge, "the status is too large to be stored", MarkerPlace::kWhole},
    kNoNodeMarker,
};
constexpr std::string_view kExitMarker = "task: non-zero exit (";
// These begin the details after the exit code.
constexpr std::string_view kKilledMarker = "out of memory";
constexpr std::string_view kKilledEarlierMarker =
    "one of its processes was killed earlier: out of memory";

// A wait for data begins with one of these, and the data's name follows.
constexpr std::string_view kVolumeMarker = "waiting for volume ";
constexpr std::string_view kFolderMarker = "waiting for folder ";
constexpr std::string_view kSnapshotMarker = "waiting for a snapshot of volume ";
// These follow the data's name, or its node's name.
constexpr std::string_view kObstacleStart = ", which ";
constexpr Marker<DataObstacle> kObstacleMarkers[] = {
    {DataObstacle::kNodePaused, ", which is paused"},
    {DataObstacle::kNodeDrained, ", which is drained"},
    {DataObstacle::kNodeDown, ", which is down"},
    {DataObstacle::kNodeRemoved, ", which was removed"},
};
constexpr std::string_view kWriterMarker = ", which is written by task ";
constexpr std::string_view kSilentWriterMarker = ") on a silent node";
constexpr std::string_view kUpdateWaitsMarker = "; waiting for a node for ";

// The markers at the end come first, because the cause before them may be another marker.
constexpr Marker<NodeReason> kNodeMarkers[] = {
    {NodeReason::kSilent, "; its tasks are kept until others serve", MarkerPlace::kEnd},
    {NodeReason::kMassLoss,
     "; most nodes fell silent at once, so its tasks are kept until other nodes can take them",
     MarkerPlace::kEnd},
    {NodeReason::kReturned,
     "connected again; it takes new tasks once the other silent nodes have had time to return",
     MarkerPlace::kWhole},
    {NodeReason::kAwaitedAfterRestore,
     "has not connected since the restore; if it is lost, `swarmctl node drain` moves its tasks "
     "now",
     MarkerPlace::kWhole},
    {NodeReason::kMissedMove, "has not connected since the manager's address has changed"},
};

// Returns "" if the table lacks the value.
template <class Value, std::size_t kSize>
constexpr std::string_view MarkerFor(const Marker<Value> (&table)[kSize], Value value) {
  const auto found = std::ranges::find(table, value, &Marker<Value>::value);
  return found == std::end(table) ? std::string_view() : found->text;
}

// Returns the enum's first value if the text has none of the markers.
template <class Value, std::size_t kSize>
Value MarkedValue(const Marker<Value> (&table)[kSize], std::string_view text) {
  const auto found = std::ranges::find_if(table, [text](auto& row) { return row.IsIn(text); });
  return found == std::end(table) ? Value() : found->value;
}

std::string_view TailFrom(std::string_view text, std::size_t at) {
  return text.substr(std::min(at, text.size()));
}

std::size_t FindDataWait(std::string_view text) {
  return std::min({text.find(kVolumeMarker), text.find(kFolderMarker), text.find(kSnapshotMarker)});
}

}  // namespace

std::string TextOf(TaskReason reason) {
  const std::string_view message = MarkerFor(kMessageMarkers, reason);
  return std::string(message.empty() ? MarkerFor(kErrorMarkers, reason) : message);
}

TaskReason ReasonOfMessage(std::string_view message) {
  return MarkedValue(kMessageMarkers, message);
}

TaskReason ReasonOfError(std::string_view error) {
  const auto exit = ExitOf(error);
  if (!exit) return MarkedValue(kErrorMarkers, error);
  const bool killed =
      exit->details.starts_with(kKilledMarker) || exit->details.starts_with(kKilledEarlierMarker);
  return killed ? TaskReason::kOutOfMemory : TaskReason::kOther;
}

bool AwaitsPort(pb::TaskState state, std::string_view message) {
  return state == pb::RUNNING && kClosedPortMarker.IsIn(message);
}

bool IsUnready(pb::TaskState state, std::string_view error) {
  if (state == pb::STARTING) return kUnhealthyMarker.IsIn(error);
  return state == pb::RUNNING &&
         (kClosedPortMarker.IsIn(error) || kUnhealthyMarker.IsIn(error) || kKeptMarker.IsIn(error));
}

std::string PortsText(const Ports& ports) {
  std::string out;
  for (const std::uint16_t port : ports) out += (out.empty() ? "" : ", ") + std::to_string(port);
  return out;
}

Ports ParsePorts(std::string_view text) {
  Ports out;
  for (const auto word : std::views::split(text, std::string_view(", "))) {
    std::uint16_t port = 0;
    if (std::from_chars(word.data(), word.data() + word.size(), port).ec == std::errc())
      out.insert(port);
  }
  return out;
}

Ports IdlePortsOf(std::string_view message) {
  if (!kIdlePortsMarker.IsIn(message)) return {};
  return ParsePorts(message.substr(kIdlePortsMarker.text.size()));
}

bool EndedInReboot(const Task& task) {
  return task.status.state == pb::SHUTDOWN &&
         ReasonOfMessage(task.status.message) == TaskReason::kReboot;
}

void AnnounceReboot(pb::TaskStatus* status) { status->set_message(TextOf(TaskReason::kReboot)); }

std::string ExitError(int code) { return fmt::format("{}{})", kExitMarker, code); }

std::string OutOfMemoryError(int code, bool ended_by_kill) {
  return fmt::format("{}: {}", ExitError(code),
                     ended_by_kill ? kKilledMarker : kKilledEarlierMarker);
}

std::optional<Exit> ExitOf(std::string_view error) {
  if (!error.starts_with(kExitMarker)) return std::nullopt;
  error.remove_prefix(kExitMarker.size());
  Exit exit;
  if (std::from_chars(error.data(), error.data() + error.size(), exit.code).ec != std::errc())
    return std::nullopt;
  const std::string_view rest = TailFrom(error, error.find(')'));
  exit.details = TailFrom(rest, std::string_view("): ").size());
  return exit;
}

std::string DataWaitText(std::string_view data) {
  return std::string(data.starts_with('/') ? kFolderMarker : kVolumeMarker).append(data);
}

std::string DataWaitText(std::string_view data, std::string_view hostname, DataObstacle obstacle) {
  return fmt::format("{} on node {}{}", DataWaitText(data), hostname,
                     MarkerFor(kObstacleMarkers, obstacle));
}

std::string WriterWaitText(std::string_view data, std::string_view writer_id,
                           std::string_view writer_name, bool on_silent_node) {
  return fmt::format("{}{}{} ({}{}", DataWaitText(data), kWriterMarker, writer_id, writer_name,
                     on_silent_node ? kSilentWriterMarker : ")");
}

std::string OperationWaitText(std::string_view data, std::string_view participle) {
  return fmt::format("{}{}is being {}", DataWaitText(data), kObstacleStart, participle);
}

std::string SnapshotWaitText(std::string_view volume) {
  return std::string(kSnapshotMarker).append(volume);
}

std::optional<DataWait> DataWaitOf(std::string_view error) {
  const std::size_t at = FindDataWait(error);
  if (at == error.npos || (at > 0 && !kNoNodeMarker.IsIn(error))) return std::nullopt;
  DataWait out;
  out.text = error.substr(at);
  out.is_brief = out.text.starts_with(kSnapshotMarker);
  std::string_view rest = TailFrom(out.text, out.text.find(kObstacleStart));
  out.obstacle = MarkedValue(kObstacleMarkers, rest);
  if (!rest.starts_with(kWriterMarker)) return out;
  rest.remove_prefix(kWriterMarker.size());
  out.writer_id = rest.substr(0, rest.find(' '));
  out.is_brief = rest.ends_with(')');
  return out;
}

bool QuotesDataWait(std::string_view line) { return FindDataWait(line) != line.npos; }

std::string WithWaitingTask(std::string_view message, std::string_view task) {
  std::string out(message.substr(0, message.find(kUpdateWaitsMarker)));
  if (!task.empty()) out.append(kUpdateWaitsMarker).append(task);
  return out;
}

std::string TextOf(NodeReason reason, std::string_view cause) {
  return std::string(cause).append(MarkerFor(kNodeMarkers, reason));
}

NodeReason ReasonOfNode(const pb::Node& node) {
  const NodeReason reason = MarkedValue(kNodeMarkers, node.status().message());
  const bool needs_down = reason == NodeReason::kSilent || reason == NodeReason::kMassLoss;
  return needs_down && node.status().state() != pb::NodeStatus::DOWN ? NodeReason::kOther : reason;
}

bool HasMissedMove(const pb::Node& node) {
  return node.status().message().starts_with(MarkerFor(kNodeMarkers, NodeReason::kMissedMove));
}

std::string RefusedCloneSession() { return "refused-clone"; }

}  // namespace swarm::conditions
