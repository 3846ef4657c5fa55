// The Docker Engines that are nodes by their addresses. The plugin engine-pool provides this on
// every manager; ask for it with InstanceContext::FindAll, because a configuration may lack it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/rpc.h"

namespace swarm {

struct PooledEngine {
  enum class State : unsigned char {
    kPending,  // it was no node yet, or is refused
    kReady,
    kLost,     // it does not answer; its node is down
    kRemoved,  // only watchers see this
  };

  std::string address;  // "tcp://10.0.0.7:2376", "unix:///run/docker.sock"
  State state = State::kPending;
  std::string reason;   // why it is not ready
  std::string node_id;  // that it has or had in the cluster; empty: none yet
  std::string host;     // ID of the node that runs its worker; empty: none does
  // PEM files to reach it with; all empty: it is reached without TLS.
  std::string tls_ca;
  std::string tls_cert;
  std::string tls_key;
  std::string tls_name;  // in the engine's certificate; empty: the address's host

  friend bool operator==(const PooledEngine&, const PooledEngine&) = default;
};

// Threading: [any].
class SWARM_EXPORT EnginePool {
 public:
  static constexpr const char* kRole = "engine-pool/1";

  virtual ~EnginePool();
  // All of the cluster, by address. Those with a unix socket are reached on their host only.
  virtual std::vector<PooledEngine> Engines() const noexcept = 0;
  // Calls `changed`, on any thread, for each engine that is new or different from now on, until the
  // result is destroyed. `changed` must not block, and must not destroy it.
  virtual std::unique_ptr<Registration> Watch(
      Function<void(const PooledEngine&)> changed) noexcept = 0;
};

}  // namespace swarm
