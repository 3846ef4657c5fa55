// The cluster's list of engines, and the calls that turn an engine into a node. Managers use their
// control API for this (manager_registry.h), and workers ask the leader (worker_registry.h).
#pragma once

#include <functional>
#include <map>
#include <string>

#include "options.h"
#include "sources.h"
#include "swarm/function.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::engine_pool {

namespace pb = ::docker::swarmkit::v1;

// Describes an engine that is about to become a node. An engine's *host* is the node that runs the
// engine's worker. A node becomes the host by writing a new *claim* (labels.h).
struct JoinRequest {
  std::string address;
  std::string claim;
  std::string engine_id;
  std::string node_id;  // empty if the cluster does not know the engine yet
  std::string folder;   // holds the state of the engine's worker
};

struct Admission {
  std::string token;    // the worker's join token; empty if its folder already has a certificate
  std::string node_id;  // the node whose identity the worker takes; empty for a new node
};

// If a claim or a change of labels fails, `Changed` is called again, so that the pool can retry.
// Threading: one loop. Callbacks are posted to that loop, and none runs after destruction.
class EngineRegistry {
 public:
  using Labels = std::map<std::string, std::string>;
  using All = std::map<std::string, pb::Resource>;  // by address
  using Lists = std::map<std::string, Addresses>;   // by source
  // The callback never gets an older list after a newer list.
  using Changed = std::function<void(const All&)>;
  template <class Value>
  using Answer = std::function<void(const Result<Value>&)>;  // is always called

  virtual ~EngineRegistry() = default;
  virtual void Begin() = 0;
  // Adds the engines that this node's configuration lists (sources.h). `complete` says that all of
  // the lists have been read.
  virtual void Offer(const Lists& lists, bool complete) = 0;
  // Makes this node the host of an engine, unless another node has claimed the engine first.
  virtual void Claim(const std::string& address) = 0;
  // Sets labels on an engine's record, unless the record has them already or has changed meanwhile.
  // An empty value removes a label.
  virtual void Set(const std::string& address, const Labels& labels) = 0;
  // Removes the node of an engine that has left.
  virtual void RemoveNode(const std::string& node_id) = 0;
  // Returns whether other nodes may take the engines of this host.
  virtual bool IsLost(const std::string& host) const = 0;
  virtual void GetAccess(const std::string& address, const std::string& claim,
                         Answer<Access> done) = 0;
  virtual void Admit(const JoinRequest& join, Answer<Admission> done) = 0;
  // Gives up this node's engines if the node is a worker. A manager keeps its claims. Call it when
  // this node stops, after the engines' workers have been stopped.
  virtual void End(Function<void()> done) = 0;
};

}  // namespace swarm::engine_pool
