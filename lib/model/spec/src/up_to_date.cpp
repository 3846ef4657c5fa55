#include "service/up_to_date.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "domains/protection.h"
#include "mesh/ports.h"
#include "service/defaults.h"

namespace swarm::services {
namespace {

using google::protobuf::util::MessageDifferencer;

// Whether the task has pulled its image already, so that new registry credentials do not affect it.
bool HasItsImage(const Task& task) {
  return task.desired_state <= pb::RUNNING && task.status.state >= pb::READY &&
         task.status.state <= pb::RUNNING && task.spec->has_container();
}

// Returns the specification without its placement, in a normal form for comparison.
pb::TaskSpec Comparable(const pb::TaskSpec& spec, bool has_image) {
  pb::TaskSpec out = spec;
  if (has_image && out.has_container()) out.mutable_container()->clear_pull_options();
  InsertTaskDefaults(&out);
  out.mutable_resources()->mutable_limits();
  out.mutable_resources()->mutable_reservations();
  out.clear_placement();
  return out;
}

bool Satisfies(const pb::Node& node, const pb::Placement& placement) {
  const auto constraints = constraint::Parse(placement.constraints());
  // Invalid constraints are ignored: an older manager may have accepted them.
  return !constraints.ok() || constraint::Match(*constraints, node);
}

bool FitsTask(const pb::TaskSpec& wanted, const Task& task, const pb::Node* node) {
  // Check these fields first: most updates change one, and comparing whole messages copies both.
  if (wanted.force_update() != task.spec->force_update() ||
      wanted.container().image() != task.spec->container().image()) {
    return false;
  }
  if (MessageDifferencer::Equals(wanted, *task.spec)) return true;
  const bool placed = MessageDifferencer::Equals(wanted.placement(), task.spec->placement()) ||
                      (node && Satisfies(*node, wanted.placement()));
  const bool has_image = HasItsImage(task);
  return placed && MessageDifferencer::Equals(Comparable(wanted, has_image),
                                              Comparable(*task.spec, has_image));
}

// Whether the task has no node yet, and its service's labels now ask for another kind of executor.
// A task keeps the labels that its service had when the task was created, so it has to be replaced.
bool WaitsForAnotherExecutor(const pb::Service& service, const Task& task) {
  using constraint::ExecutorNeed;
  return task.status.state < pb::ASSIGNED &&
         ExecutorNeed(*task.spec, task.service_annotations.get()) !=
             ExecutorNeed(*task.spec, &service.spec().annotations());
}

bool IsAllocated(const Task& task) { return task.endpoint && task.status.state >= pb::PENDING; }

// A mesh port is the internal port at which the gateway reaches a port of the tasks (mesh/ports.h).
// Returns whether the task has a mesh port for exactly the target ports of the service's domains,
// and was created with a domain label. A task that was created before its service had domains may
// be on a node that cannot serve them.
bool HasTargetsOfDomains(const pb::ServiceSpec& spec, const Task& task) {
  if (!IsAllocated(task)) return true;
  const auto targets = domains::TargetsOf(spec);
  return std::ranges::equal(targets, mesh::MeshPortsOf(*task.endpoint), {}, {},
                            &mesh::MeshPorts::value_type::first) &&
         (targets.empty() ||
          constraint::ExecutorNeed(*task.spec, task.service_annotations.get()).has_domain());
}

// Whether the task has the same mesh ports as its service. A leader that does not know mesh ports
// creates tasks of the current version without them.
bool HasPortsOfDomains(const pb::Service& service, const Task& task) {
  const mesh::MeshPorts ports = mesh::MeshPortsOf(service.endpoint());
  if (ports.empty() || !IsAllocated(task)) return true;
  // The allocator chooses new ports if the domains' protection (password or allowed addresses) has
  // grown, or has been removed. Only growth makes the task outdated now.
  if (const auto known = domains::ProtectionOfPorts(service.endpoint())) {
    const domains::Protection wanted = domains::ProtectionOf(service.spec());
    if (!known->Covers(wanted)) return false;
    if (wanted.IsOpen() && !known->IsOpen()) return true;
  }
  const mesh::MeshPorts own = mesh::MeshPortsOf(*task.endpoint);
  if (std::ranges::includes(own, ports)) return true;
  // The allocator may not have seen the newest specification yet, so compare only the ports that
  // the specification still names.
  return std::ranges::all_of(domains::TargetsOf(service.spec()), [&](std::uint16_t target) {
    return !ports.contains(target) || (own.contains(target) && own.at(target) == ports.at(target));
  });
}

}  // namespace

bool IsOfCurrentVersion(const pb::Service& service, const Task& task) {
  return service.has_spec_version() && task.has_spec_version &&
         service.spec_version().index() == task.spec_version && HasPortsOfDomains(service, task);
}

bool IsUpToDate(const pb::Service& service, const Task& task, const pb::Node* node) {
  if (IsOfCurrentVersion(service, task)) return true;
  return FitsTask(service.spec().task(), task, node) && !WaitsForAnotherExecutor(service, task) &&
         HasTargetsOfDomains(service.spec(), task) && HasPortsOfDomains(service, task) &&
         (!task.endpoint ||
          MessageDifferencer::Equals(service.spec().endpoint(), task.endpoint->spec()));
}

}  // namespace swarm::services
