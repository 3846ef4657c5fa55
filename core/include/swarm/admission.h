// The admission role lets a plugin refuse a service, to enforce a policy or to validate labels.
//
// The control API asks every provider before it writes a new or changed service, and passes the
// first error to the client unchanged. Provide the role in the scope kNode, and list the plugin
// under `components` in the YAML file.
#pragma once

#include "swarm/export.h"
#include "swarm/rpc.h"
#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm {

namespace pb = ::docker::swarmkit::v1;

class Reader;

// The references and pointers are valid only during the call.
struct ServiceRequest {
  // The spec that is about to be stored. If a client asks for a rollback, this is the previous
  // spec.
  const pb::ServiceSpec& spec;
  // The spec that is stored now. Null if the service is new.
  const pb::ServiceSpec* stored;
  // The call that asks for the change. Null if the caller is unknown.
  const CallContext* caller;
  // Reads the objects that the spec refers to (swarm/store.h). Null if they are not available.
  const Reader* objects = nullptr;
};

// Threading: [any].
class SWARM_EXPORT Admission {
 public:
  static constexpr const char* kRole = "admission/1";

  virtual ~Admission();
  // Returns OK, or why the service must not be stored. It must be quick, because all writes to the
  // store wait for it, and it may be called twice for one request.
  //
  // Do not refuse a setting that the stored service already has and that the request leaves
  // unchanged: after a policy has become stricter, users must still be able to scale, label and
  // stop the service. But if the request changes the program that the containers run, check it like
  // a new service, because the setting was allowed only for the old program.
  virtual Status Check(const ServiceRequest& request) = 0;
  // Returns whether this provider decides about the features that Docker Swarm lacks: privileged
  // tasks, devices and GPUs. If no provider does, the control API refuses these features. The
  // default returns false.
  virtual bool DecidesPrivileges() const;
};

}  // namespace swarm
