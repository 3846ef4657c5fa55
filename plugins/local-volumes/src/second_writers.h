// Keeps two services from writing to the same data by accident. Nodes cannot do this alone: a node
// sees only its own tasks, and cannot refuse a service.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "constraint/affinity.h"
#include "tie_cache.h"
#include "volumes/writers.h"

namespace swarm::local_volumes {

// A volume or folder that `other` writes, and that `service` would write too once it is created or
// updated.
struct Overlap {
  ServicePtr service;
  ServicePtr other;
  volumes::WrittenData data;
  bool same_target = false;
};
// Returns the data that the service writes, except templated data that each task has for itself.
std::map<std::string, volumes::WrittenData> CommonDataOf(const pb::Service& service);
// Returns the data that both `service` and one of `others` write. `before` is the stored version of
// the service, or null. Data that this version already writes is left out.
std::vector<Overlap> NewOverlaps(const Reader& store, const ServicePtr& service,
                                 const pb::ServiceSpec* before,
                                 const std::vector<ServicePtr>& others);
// Returns the other possible writers of the service's data: the services of its stack, and the
// services that have claimed that data.
std::vector<ServicePtr> PossibleWriters(const Reader& store, const ServicePtr& service);
// Compares the services' images, without their versions.
bool HaveSameImage(const pb::Service& a, const pb::Service& b);
bool HasDatabase(const Reader& store, const std::string& name);
// Returns whether nodes would keep the two services from running together, because the data is a
// database.
bool AreTwoServers(const Reader& store, const Overlap& overlap);

// How the other service relates to the deployment: unknown, in the same Compose files, or in the
// stack but left out of the files.
enum class Intent : std::uint8_t { kUnknown, kInSameFiles, kLeftOut };
// Returns why the service must be refused, with a hint on how to proceed, or "".
std::string WhyRefused(const Reader& store, const Overlap& overlap, Intent intent);
// Like WhyRefused, for a writer that is not a task, such as a container of Docker Compose. The
// nodes must have listed the service's volumes just before, because their lists name such writers.
std::string ForeignWriterRefusal(const Reader& store, const Ties& ties, const ServicePtr& service);
// Marks a task that is being assigned as a strict writer. The mark forbids the task to
// share a database's files with tasks of other stacks. The task gets no mark if its service is
// a lenient writer (volumes/lenient_writers.h).
void MarkStrictWriter(const Reader& store, Task* task);
// Returns whether the other service, which the deployment removes, must stop first.
bool MustStopOtherFirst(const Reader& store, const Overlap& overlap);
// Checks a single write of a service, from any client.
Status CheckNoSecondWriter(const Reader& store, const TieCache& cache, const pb::ServiceSpec& spec,
                           const pb::ServiceSpec* before);

// Makes a task wait while a task on another node writes to the same network share, if the two tasks
// would not be allowed to run together on a single node.
void AwaitWritersOfShares(const Reader& store, const Ties& ties, const Task& task,
                          const std::vector<VolumeMount>& mounts, constraint::Affinity* affinity);
std::string WrittenByText(const std::string& data, const Task& writer);
bool WaitsForWriter(const Task& task);
// Stops the predecessor that a task waits for. With the order start-first, the two would otherwise
// wait for each other.
Status EndAwaitedPredecessor(Transaction& tx, const std::string& task_id);

}  // namespace swarm::local_volumes
