// Asks those who have a say in which services are stored.
#pragma once

#include <vector>

#include "swarm/admission.h"
#include "swarm/known_labels.h"

namespace swarm {
class InstanceContext;
namespace admission {
class Client;
}
}  // namespace swarm

namespace swarm::controlapi {

// Threading: [any]. Borrows the providers.
class Gatekeepers {
 public:
  // Without any, nobody gets more than Docker Swarm gives.
  Gatekeepers() = default;
  explicit Gatekeepers(InstanceContext& context);

  // The first refusal.
  Status Check(const ServiceRequest& request) const;
  // Reaches the admission servers. Null if no plugin does.
  admission::Client* client() const { return client_; }
  // The labels that plugins read.
  const std::vector<KnownLabel>& labels() const { return labels_; }

 private:
  std::vector<KnownLabel> labels_;
  std::vector<Admission*> providers_;
  admission::Client* client_ = nullptr;
  // Whether one of them decides about privileged tasks, devices and GPUs.
  bool privileges_decided_ = false;
};

}  // namespace swarm::controlapi
