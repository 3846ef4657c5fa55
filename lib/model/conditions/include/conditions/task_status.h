// What a task's status says, apart from its sentence for people. SwarmKit's statuses have no field
// for a code, and a leading Docker Engine drops fields that it does not know. So each reason is
// encoded as a fixed marker in the status's text. The words after a marker may change.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "swarm/task.h"

namespace swarm::conditions {

enum class TaskReason : std::uint8_t {
  kOther,
  // In the status's message:
  kStarted,           // it runs, and there is nothing more to say
  kRestartedLocally,  // its agent has restarted it without a manager
  // It runs, but its executor is no longer configured. Only with this reason does the error of a
  // running task describe a current problem; usually it is left over from a retried operation.
  kExecutorMissing,
  kReboot,        // see EndedInReboot in reboot.h
  kFollowsOwner,  // see MustFollowOwner in slots/sidecars.h
  // It does not listen on the port of its domain, or on a port that its predecessor served. After
  // a timeout, the error says so too.
  kClosedPort,
  kIdlePorts,  // it does not listen on some published ports, which is no fault
  // In the status's error:
  kUnhealthySinceStart,  // it was never healthy, but its service lets it keep running
  kUnhealthyButKept,     // it keeps running, because its restart policy allows no replacement
  kStatusTooLarge,
  kNoNode,
  kOutOfMemory,  // see OutOfMemoryError
};

// Returns the text of a status with this reason, or its beginning if details may follow. Not for
// kOutOfMemory.
std::string TextOf(TaskReason reason);
TaskReason ReasonOfMessage(std::string_view message);
// Only markers at fixed positions count, because the rest may quote the task's logs.
TaskReason ReasonOfError(std::string_view error);

bool AwaitsPort(pb::TaskState state, std::string_view message);
// Whether the task is alive but not ready. Such a task makes its service count as failing.
bool IsUnready(pb::TaskState state, std::string_view error);

using Ports = std::set<std::uint16_t>;
// Returns a text such as "80, 443".
std::string PortsText(const Ports& ports);
Ports ParsePorts(std::string_view text);
// Returns the ports that follow the marker of kIdlePorts, and none for any other message.
Ports IdlePortsOf(std::string_view message);

struct Exit {
  int code = 0;
  std::string_view details = {};  // all that the error says after the code
};

// Return the beginning of the error of a task that has exited with a code other than 0.
std::string ExitError(int code);
// The kernel counts its kills for lack of memory over the task's whole life. So such a kill has
// ended the task only if the task exited by SIGKILL.
std::string OutOfMemoryError(int code, bool ended_by_kill);
std::optional<Exit> ExitOf(std::string_view error);

// The state of the node that has the data for which a task waits.
enum class DataObstacle : std::uint8_t {
  kOther,
  kNodePaused,
  kNodeDrained,
  kNodeDown,  // includes an unreachable node, whose tasks may still run
  kNodeRemoved,
};

// The views point into the task's error.
struct DataWait {
  DataObstacle obstacle = DataObstacle::kOther;
  std::string_view text;       // the error without the scheduler's prefix
  std::string_view writer_id;  // the ID of the task that this task waits for, or empty
  bool is_brief = false;       // the wait ends by itself in a moment, so the text has no advice
};

// These return the beginning of a waiting task's error. `data` is a volume's name or a folder's
// path. A "writer" is another task that still writes to it.
std::string DataWaitText(std::string_view data);
std::string DataWaitText(std::string_view data, std::string_view hostname,
                         DataObstacle obstacle = DataObstacle::kOther);
std::string WriterWaitText(std::string_view data, std::string_view writer_id,
                           std::string_view writer_name, bool on_silent_node = false);
// `participle` is a word such as "copied".
std::string OperationWaitText(std::string_view data, std::string_view participle);
std::string SnapshotWaitText(std::string_view volume);

std::optional<DataWait> DataWaitOf(std::string_view error);
// Whether a line for the user quotes such an error. Use this for layout only.
bool QuotesDataWait(std::string_view line);

// Returns an update's status `message` with a note that `task` finds no node. If `task` is "", an
// existing note is removed.
std::string WithWaitingTask(std::string_view message, std::string_view task);

}  // namespace swarm::conditions
