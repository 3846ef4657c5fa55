// The labels that concern local volumes.
#pragma once

#include <string_view>

namespace swarm::volumes {

// A service's label, with one of the three values below.
inline constexpr std::string_view kPolicyLabel = "swarm.volumes";
// The service is not tied to its data, and may start without it.
inline constexpr std::string_view kDisposable = "disposable";
// No other task may write the data of one of its tasks.
inline constexpr std::string_view kExclusive = "exclusive";
// A second writer is no accident.
inline constexpr std::string_view kShared = "shared";
// The label of a service that means "this machine" by a port at 127.0.0.1 or by Docker's socket.
// Its value is the hostname of the node on which it was first deployed, or empty.
inline constexpr std::string_view kMachineLabel = "swarm.machine";
// A service's label: for how long a snapshot may pause its tasks.
inline constexpr std::string_view kMaxPauseLabel = "swarm.backup.max-pause";
// The name of a volume or a folder follows this prefix in the label of a task that must find it on
// its node. volumes/expectation.h explains the value.
inline constexpr std::string_view kExpectedPrefix = "swarm.expects:";
// The label of a task that shares a database only within its stack. Without it, the task's service
// has written its data since before release 0.5.0, and keeps the partners that it had.
inline constexpr std::string_view kStrictWriterLabel = "swarm.strict-writer";
// A service's label with names of volumes, separated by commas. The service's new volumes are
// created on the node that has those, because another service mounts them together.
inline constexpr std::string_view kNearLabel = "swarm.volumes.near";
// The engine label of a node that answers requests about its volumes.
inline constexpr std::string_view kServedLabel = "swarm.local-volumes";

}  // namespace swarm::volumes
