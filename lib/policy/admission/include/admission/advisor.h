// The role through which a plugin warns the writer of a service that the control API accepts.
// A plugin that must refuse a service provides Admission (swarm/admission.h) instead.
#pragma once

#include <string>
#include <vector>

#include "swarm/store.h"

namespace swarm::admission {

// Provide the role in the scope kNode.
// Threading: [any].
class Advisor {
 public:
  static constexpr const char* kRole = "admission-advisor/1";

  virtual ~Advisor() = default;
  // Returns the warnings about changing a service from `from` to `to`. `from` is empty for a new
  // service. The function must be quick, because it runs in the write's transaction.
  virtual std::vector<std::string> Warnings(const pb::ServiceSpec& from, const pb::ServiceSpec& to,
                                            const Reader& store) const noexcept = 0;
};

}  // namespace swarm::admission
