// Warns of labels with the prefix `swarm.` that have no effect in the cluster.
#pragma once

#include <optional>
#include <string>

#include "cli/command.h"
#include "service/label_warnings.h"
#include "swarmd/v1/labels.calls.h"

namespace swarm::ctl {

// Asks the leader at most once, and ignores a failure, because it only affects a warning.
class LabelCheck {
 public:
  explicit LabelCheck(Invocation& run) : run_(run) {}

  // `spec` is a service's or a node's spec. The warnings begin with `subject`.
  template <class Spec>
  void Warn(const std::string& subject, const Spec& spec) {
    if (!services::HasOwnLabels(spec)) return;
    if (!known_) {
      known_.emplace(
          run_.client.Call(swarmd::v1::Labels::kListLabels, ::swarmd::v1::ListLabelsRequest()));
    }
    const services::LabelList* known = known_->ok() ? &**known_ : nullptr;
    const std::string start = subject + ": ";
    for (const std::string& text : services::LabelWarnings(spec, known)) run_.Warn(start + text);
  }

 private:
  Invocation& run_;
  std::optional<Result<services::LabelList>> known_;
};

}  // namespace swarm::ctl
