#include "service/up_to_date.h"

#include <google/protobuf/util/message_differencer.h>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "service/defaults.h"

namespace swarm::services {
namespace {

using google::protobuf::util::MessageDifferencer;

// New registry credentials do not concern a container that has its image.
bool HasItsImage(const Task& task) {
  return task.desired_state <= pb::RUNNING && task.status.state >= pb::READY &&
         task.status.state <= pb::RUNNING && task.spec->has_container();
}

// The specification without its placement, written in the one way that compares.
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
  // What cannot be read constrains nothing: it was accepted by an older manager.
  return !constraints.ok() || constraint::Match(*constraints, node);
}

bool FitsTask(const pb::TaskSpec& wanted, const Task& task, const pb::Node* node) {
  if (MessageDifferencer::Equals(wanted, *task.spec)) return true;
  const bool placed = MessageDifferencer::Equals(wanted.placement(), task.spec->placement()) ||
                      (node && Satisfies(*node, wanted.placement()));
  const bool has_image = HasItsImage(task);
  return placed && MessageDifferencer::Equals(Comparable(wanted, has_image),
                                              Comparable(*task.spec, has_image));
}

// A task keeps the labels that its service had. If it waits for a node because of them, it has to
// be replaced when they change.
bool WaitsForAnotherExecutor(const pb::Service& service, const Task& task) {
  using constraint::ExecutorNeed;
  return task.status.state < pb::ASSIGNED &&
         ExecutorNeed(*task.spec, task.service_annotations.get(), false) !=
             ExecutorNeed(*task.spec, &service.spec().annotations(), false);
}

}  // namespace

bool IsUpToDate(const pb::Service& service, const Task& task, const pb::Node* node) {
  if (service.has_spec_version() && task.has_spec_version &&
      service.spec_version().index() == task.spec_version) {
    return true;
  }
  return FitsTask(service.spec().task(), task, node) && !WaitsForAnotherExecutor(service, task) &&
         (!task.endpoint ||
          MessageDifferencer::Equals(service.spec().endpoint(), task.endpoint->spec()));
}

}  // namespace swarm::services
