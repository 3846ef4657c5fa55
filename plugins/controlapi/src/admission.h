// Asks the admission plugins whether a service may be stored.
#pragma once

#include <vector>

#include "service/label_warnings.h"
#include "swarm/admission.h"

namespace swarm {
class InstanceContext;
namespace admission {
class Advisor;
class Client;
class Review;
}  // namespace admission
}  // namespace swarm

namespace swarm::controlapi {

// Threading: [any]. Borrows the providers.
class AdmissionProviders {
 public:
  // Without providers, no service gets more privileges than Docker Swarm allows.
  AdmissionProviders() = default;
  explicit AdmissionProviders(InstanceContext& context);

  // Returns the first refusal, or OK. `previous` is the spec to which the stored service could roll
  // back.
  Status Check(const ServiceRequest& request, const pb::ServiceSpec* previous = nullptr) const;
  // Adds the plugins' warnings about an accepted change to `review`. `from` is empty for a new
  // service.
  void AddWarnings(const pb::ServiceSpec& from, const pb::ServiceSpec& to, const Reader& store,
                   admission::Review& review) const;
  // Returns the client for the admission servers, or null if no plugin provides one.
  admission::Client* client() const { return client_; }
  // The labels that have an effect with these plugins.
  const services::LabelList& labels() const { return labels_; }

 private:
  services::LabelList labels_ = services::LabelsWithoutPlugins();
  std::vector<Admission*> providers_;
  std::vector<const admission::Advisor*> advisors_;
  admission::Client* client_ = nullptr;
  // Whether a provider decides about privileged tasks, devices and GPUs.
  bool privileges_decided_ = false;
};

}  // namespace swarm::controlapi
