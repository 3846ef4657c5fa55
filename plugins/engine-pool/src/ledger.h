// What a pool of engines needs of its cluster: the list of the engines, and what makes nodes of
// them. Managers have that at hand (records.h); workers ask the leader (remote_records.h).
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

// An engine that is about to become a node.
struct Applicant {
  std::string address;
  std::string claim;
  std::string engine_id;
  std::string node_id;  // as which the cluster knows it; empty: not yet
  std::string folder;   // the state of its worker
};

struct Admission {
  std::string token;    // with which its worker joins; empty: the folder has its certificate
  std::string node_id;  // that it goes on as; empty: a new one
};

// Threading: one loop, on which every callback runs, later. Nothing comes after its end.
class Ledger {
 public:
  using Labels = std::map<std::string, std::string>;
  using All = std::map<std::string, pb::Resource>;  // by address
  using Lists = std::map<std::string, Addresses>;   // by source
  using Changed = std::function<void(const All&)>;
  template <class Value>
  using Answer = std::function<void(const Result<Value>&)>;  // always comes

  virtual ~Ledger() = default;
  virtual void Begin() = 0;
  // The engines that this node's own lists name. `complete`: each list has been read.
  virtual void Offer(const Lists& lists, bool complete) = 0;
  // Makes this node the host of an engine, unless somebody was quicker.
  virtual void Claim(const std::string& address) = 0;
  // Labels an engine's record, unless it has these labels or has changed meanwhile. An empty value
  // removes a label.
  virtual void Set(const std::string& address, const Labels& labels) = 0;
  // Removes the node of an engine that has left.
  virtual void RemoveNode(const std::string& node_id) = 0;
  // Whether others may take the engines of this host.
  virtual bool IsLost(const std::string& host) const = 0;
  virtual void GetAccess(const std::string& address, const std::string& claim,
                         Answer<Access> done) = 0;
  virtual void Admit(const Applicant& applicant, Answer<Admission> done) = 0;
  // This node stops, and has ended its workers.
  virtual void End(Function<void()> done) = 0;
};

}  // namespace swarm::engine_pool
