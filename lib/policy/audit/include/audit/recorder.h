// Lets plugins add records to a node's audit log for actions that do not pass through its RPC
// table.
#pragma once

#include <memory>
#include <string>

#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarmd::v1 {
class AuditRecord;
}

namespace swarm::audit {

// A change that a component has made by itself.
struct AutomaticChange {
  std::string plugin;  // "autoscaler"
  std::string action;  // "Scale"
  std::string reason;  // may be empty
  std::shared_ptr<const ::docker::swarmkit::v1::Service> before;
  std::shared_ptr<const ::docker::swarmkit::v1::Service> after;
  Status refusal = {};  // the error, if admission has refused the change
};

// Whether the service's specification differs, or a run of its job begins.
bool ChangesAnything(const AutomaticChange& change);

// plugins/audit provides this role in the scope kNode. It may be absent, so do not require it: find
// it in Start, or name "audit" in the `after` of your unit.
// Threading: [any]. No function blocks.
class Recorder {
 public:
  static constexpr const char* kRole = "swarmd.audit/1";

  virtual ~Recorder() = default;
  // Sets `time` and `node`, and cuts long texts. The record must hold no secret value.
  virtual void Record(::swarmd::v1::AuditRecord record) noexcept = 0;
  virtual void RecordChange(AutomaticChange change) noexcept = 0;
};

}  // namespace swarm::audit
