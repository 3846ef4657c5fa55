// The proxies through which the node uses the roles of an optional plugin (a user's plugin that the
// node can run without). A proxy (a "guard" or "stand-in") outlives the plugin's instances, and
// answers in their place while the plugin has failed or is disabled.
#pragma once

#include <memory>
#include <mutex>
#include <string_view>

#include "containment/lease.h"
#include "containment/plugin_notes.h"

namespace swarm::containment {

class RoleGuard {
 public:
  // A started instance.
  struct Provider {
    std::shared_ptr<Lease> lease;
    void* role = nullptr;
  };

  virtual ~RoleGuard() = default;

  // Returns the pointer that the rest of the node gets for the role.
  virtual void* role() = 0;
  // [node's loop] [blocking] Queries a new instance for the facts that the node needs before the
  // instance starts.
  virtual void Learn(const Provider& /*provider*/) {}
  // [node's loop]
  virtual void Connect(Provider provider);
  void Disconnect(Status why);

 protected:
  // [any]
  Result<Provider> Current() const;

 private:
  mutable std::mutex mutex_;
  Result<Provider> current_ = Status(Code::kUnavailable, "its plugin has not started yet");
};

// Whether an optional plugin can provide this role. That is the case if the host has a stand-in for
// the role, or if the role has no interface and so needs no stand-in.
bool IsGuardedRole(std::string_view role);
// Returns the role's stand-in, or null if it has none. `unit` is the position of the unit in its
// plugin.
std::unique_ptr<RoleGuard> MakeRoleGuard(std::string_view role, const char* plugin,
                                         std::size_t unit, std::shared_ptr<PluginNotes> notes);

}  // namespace swarm::containment
