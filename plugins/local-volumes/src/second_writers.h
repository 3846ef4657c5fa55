// The leader's part of the rule "no second writer by accident". A node sees only its own tasks, and
// cannot refuse a service.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "tie_cache.h"
#include "volumes/affinity.h"
#include "volumes/writers.h"

namespace swarm::local_volumes {

// Data that `service` begins to write, and that `other` writes too.
struct Overlap {
  ServicePtr service;
  ServicePtr other;
  volumes::WrittenData data;
  bool same_target = false;
};
// What the service writes, without what each of its tasks has for itself.
std::map<std::string, volumes::WrittenData> CommonDataOf(const pb::Service& service);
// `before` is the stored version of the service, or null.
std::vector<Overlap> NewOverlaps(const Reader& store, const ServicePtr& service,
                                 const pb::ServiceSpec* before,
                                 const std::vector<ServicePtr>& others);
// The other services of its stack, and those that have claimed its data.
std::vector<ServicePtr> PossibleWriters(const Reader& store, const ServicePtr& service);
// In whatever version.
bool HaveSameImage(const pb::Service& a, const pb::Service& b);
bool HasDatabase(const Reader& store, const std::string& name);
// Whether the nodes would keep the two from running together, because of a database.
bool AreTwoServers(const Reader& store, const Overlap& overlap);

// What is known of the other service.
enum class Intent : std::uint8_t { kUnknown, kInSameFiles, kLeftOut };
// Why the service must not be written, with the cure; or "".
std::string WhyRefused(const Reader& store, const Overlap& overlap, Intent intent);
// The same for a container that is no task, such as one of the project under Docker Compose. The
// probes of the service's copies must be current.
std::string ForeignWriterRefusal(const Reader& store, const Ties& ties, const ServicePtr& service);
// Gives a task that is being assigned the label volumes::kStrictWriterLabel, if it needs it.
void MarkStrictWriter(const Reader& store, Task* task);
// Whether the other service, which a deployment removes, has to end first.
bool Succeeds(const Reader& store, const Overlap& overlap);
// For a single write, of any client.
Status CheckNoSecondWriter(const Reader& store, const TieCache& cache, const pb::ServiceSpec& spec,
                           const pb::ServiceSpec* before);

// Keeps a task from writing to a share beside a task of another node, if its own node would refuse
// that.
void AwaitWritersOfShares(const Reader& store, const Ties& ties, const Task& task,
                          const std::vector<VolumeMount>& mounts, volumes::Affinity* affinity);
std::string WrittenByText(const std::string& data, const Task& writer);
bool WaitsForWriter(const Task& task);
// With the order start-first, the task and its predecessor would wait for each other.
Status EndAwaitedPredecessor(Transaction& tx, const std::string& task_id);

}  // namespace swarm::local_volumes
