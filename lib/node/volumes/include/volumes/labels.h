// The labels that concern local volumes. service_data/labels.h has those that concern all data.
#pragma once

#include <string_view>

namespace swarm::volumes {

// A service's label: for how long a snapshot of its volumes may pause its tasks.
inline constexpr std::string_view kMaxPauseLabel = "swarm.backup.max-pause";
// The prefix of a task's label for data that the task must find on its node. The name of the volume
// or folder follows. volumes/expectation.h explains the value.
inline constexpr std::string_view kExpectedPrefix = "swarm.expects:";
// Marks a task that may share a database's files only with tasks of its own stack. The leader sets
// it on each task that writes data, unless its service is a lenient writer (lenient_writers.h).
inline constexpr std::string_view kStrictWriterLabel = "swarm.strict-writer";
// A service's label with names of volumes, separated by commas. The service's new volumes are
// created on the node that has the named volumes, because another service mounts them together.
inline constexpr std::string_view kNearLabel = "swarm.volumes.near";
// The engine label of a node that answers requests about its volumes.
inline constexpr std::string_view kServedLabel = "swarm.local-volumes";

}  // namespace swarm::volumes
