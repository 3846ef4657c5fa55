// Pure functions that decide from the engines' records which node hosts an engine. Pool carries out
// the decisions.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "engine_registry.h"
#include "supervision.h"

namespace swarm::engine_pool {

// What a node knows when it looks at the record of one engine.
struct HostFacts {
  std::string node_id;
  bool manager = false;
  bool host_lost = false;   // EngineRegistry::IsLost for the record's host
  bool has_socket = false;  // the engine's unix socket is on this machine
  bool trusted = false;     // this node's settings let it connect to the engine
  bool waited = false;      // the delay that lets other nodes claim first is over
};

enum class TakeoverAction : unsigned char {
  kNothing,
  kSupervise,       // this node is the host
  kClaim,           // this node asks to become the host
  kWaitForOthers,   // this node checks again later, with `waited` set
  kRelease,         // the record's host is cleared, so that other nodes can claim the engine
  kReportLostHost,  // no other node can host the engine, so it is marked as lost
};

TakeoverAction NextTakeover(const pb::Resource& record, const HostFacts& facts);

// Returns why the supervisor that began with `claim` has to stop, or nothing if it goes on.
std::optional<StopReason> ReasonToStop(const EngineRegistry::All& all, const std::string& address,
                                       const std::string& claim);

// Returns another address that owns this engine, or "". If an engine has two addresses, the address
// that became a node first owns it, even while the engine does not answer there. `served` returns
// the ID of the engine for which this node runs a worker at an address.
std::string DuplicateOf(const EngineRegistry::All& all, const std::string& address,
                        const std::string& engine_id,
                        const std::function<std::string(const std::string&)>& served);

}  // namespace swarm::engine_pool
