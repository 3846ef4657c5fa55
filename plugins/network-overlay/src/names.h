// The DNS names by which tasks find each other. They resolve as they do on Docker Engines.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "endpoint.h"

namespace swarm::network_overlay {

struct NameAnswer {
  bool known = false;                  // if false, the query is forwarded
  std::vector<std::string> addresses;  // of both families
  std::string pointer;                 // the answer of a reverse lookup: "web.1.n7f0x.net"
  bool changes_soon = true;            // true for task addresses, which get a short TTL
};

// A name of a task's service that resolves, for this task, to the task's own addresses.
struct OwnName {
  std::string name;  // in lower case
  std::vector<std::string> addresses;
  bool last_resort = false;  // use it only while no other task has the name
};

// Threading: one user at a time.
class Names {
 public:
  // A network that was not set, such as the ingress network, has no names.
  void SetNetwork(const std::string& id, const std::string& name);
  // Removes its endpoints, too.
  void RemoveNetwork(const std::string& id);
  // An endpoint that is not ready has no names. Its service keeps its virtual IP, which refuses
  // connections while no task is ready. A name resolves only to its tasks with the best Standing.
  // Tasks of dead nodes come last, but still count, because they may keep running while their
  // swarmd is down. An endpoint without an address says only that its service exists. If services
  // share a name, those with tasks take precedence.
  void Set(const Endpoint& endpoint);
  void Remove(const std::string& network, const std::string& endpoint_id);

  // `networks` has the IDs of the asking task's networks, in order. The first network that knows
  // the name answers, but services of `stack` come before all others. Case does not matter.
  NameAnswer Find(const std::vector<std::string>& networks, std::string_view name,
                  const std::string& stack = "", const std::vector<OwnName>& own = {}) const;
  NameAnswer FindAddress(const std::vector<std::string>& networks, std::string_view address) const;

 private:
  struct Network;
  std::map<std::string, std::shared_ptr<Network>> networks_;
};

}  // namespace swarm::network_overlay
