// Finds labels with the prefix `swarm.` that have no effect in the cluster.
#pragma once

#include <optional>
#include <string>

#include "cli/command.h"
#include "service/label_warnings.h"
#include "swarmd/v1/labels.calls.h"

namespace swarm::ctl {

// Asks the leader at most once, and ignores a failure, because the leader checks each write too.
class LabelCheck {
 public:
  explicit LabelCheck(Invocation& run) : run_(run) {}

  // `spec` is a service's or a node's spec. The warnings begin with `subject`.
  template <class Spec>
  void Warn(const std::string& subject, const Spec& spec) {
    if (!services::HasOwnLabels(spec)) return;
    const services::LabelList* known = Known();
    const std::string start = subject + ": ";
    for (const std::string& text : services::LabelWarnings(spec, known)) run_.Warn(start + text);
  }

  // For a service of a Compose file: moves the labels of users' plugins to where they work, and
  // fails if a label is a mistake, even if the stored service has that label.
  Status Settle(pb::ServiceSpec* spec) {
    if (!services::HasOwnLabels(*spec)) return Status::Ok();
    services::MoveLabelsToService(Known(), spec);
    return services::CheckOwnLabels(*spec, Known());
  }

 private:
  const services::LabelList* Known() {
    if (!known_) {
      known_.emplace(
          run_.client.Call(swarmd::v1::Labels::kListLabels, ::swarmd::v1::ListLabelsRequest()));
    }
    return known_->ok() ? &**known_ : nullptr;
  }

  Invocation& run_;
  std::optional<Result<services::LabelList>> known_;
};

}  // namespace swarm::ctl
