// What the leader or the agent has noted on a task. It is encoded in labels of the task's own
// annotations, which managers of every release keep. References point into the task.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "swarm/task.h"

namespace swarm::conditions {

// lib/model/slots explains these.
enum class SlotNote : std::uint8_t {
  kStandbyFor,   // the ID of the task that is kept on a silent node
  kNeedsEndOf,   // the ID of the predecessor whose ports, reservations or volumes the task needs
  kHostname,     // inherited from the slot's first task
  kAwaitsPorts,  // the ports on which it must listen before it takes over, as from PortsText
  kLastAttempt,  // the restart policy allows no task after this one
  kVacated,      // a stop or a start has freed its slot, whatever the restart policy says
  kSignalledAt,  // when a user announced a signal for it, in seconds since 1970
};

// Return "" if the task has no such note.
const std::string& NoteOf(const pb::Annotations& task, SlotNote note);
const std::string& NoteOf(const Task& task, SlotNote note);
// An empty `value` removes the note.
void Set(SlotNote note, std::string_view value, Task* task);

// A strict writer may share a database's files only with tasks of its own stack. The leader marks
// each task that writes data, unless its service is lenient (volumes/lenient_writers.h).
bool IsStrictWriter(const pb::Annotations& task);
void MarkStrictWriter(Task* task);

// The folder in which a task must find its data. volumes/expectation.h applies it.
struct Expectation {
  std::string identity;                  // empty if the volume only has to exist
  std::optional<std::string> boot = {};  // set if the expectation ends with this boot
  friend bool operator==(const Expectation&, const Expectation&) = default;
};
using Expectations = std::map<std::string, Expectation>;  // by a volume's name or a folder's path

Expectations ExpectationsOf(const pb::Annotations& task);
void AddExpectations(const Expectations& expectations, Task* task);

// The rest is noted by the agent, for its executors and itself. No manager sees it.

// Whether a task's anonymous volumes belong to its slot. The agent decides once, so the answer is
// the same after a restart without a manager.
enum class SlotVolumes : std::uint8_t {
  kNo,
  kYes,
  // Yes, but the task may have been created without them. The executor then gives the task's
  // existing anonymous volumes to its slot, without stopping the task.
  kAdopt,
};

SlotVolumes SlotVolumesOf(const pb::Task& task);
inline bool HasSlotVolumes(const pb::Task& task) { return SlotVolumesOf(task) != SlotVolumes::kNo; }
void Set(SlotVolumes slot_volumes, pb::Task* task);

// Whether the source of a bind mount is another executor's volume.
bool IsBorrowed(const pb::Task& task, std::string_view folder);
void AddBorrowed(std::string_view folder, pb::Task* task);

// Removes the notes that are meant for executors, and that a container must not have as labels.
void RemoveExecutorNotes(std::map<std::string, std::string>* labels);

// How far the hooks of a task's container have come. A hook never runs twice.
enum class HookProgress : std::uint8_t { kNone, kPostStartBegun, kPostStartDone, kPreStopBegun };

// What an agent stores with each task.
struct AgentNotes {
  std::string executor = {};
  SlotVolumes slot_volumes = SlotVolumes::kNo;
  bool external = false;       // the task keeps running without its executor
  std::string boot = {};       // the ID of the boot in which it may start
  std::uint64_t restarts = 0;  // without a manager
  HookProgress hooks = HookProgress::kNone;
  friend bool operator==(const AgentNotes&, const AgentNotes&) = default;
};

// Returns bytes to append to a serialised task. The result is still a valid task, so older agents
// can read it.
std::string Encode(const AgentNotes& notes);
// Removes the notes from a stored task, and from the `bytes` that it was parsed from.
AgentNotes TakeAgentNotes(pb::Task* task, std::string* bytes);

}  // namespace swarm::conditions
