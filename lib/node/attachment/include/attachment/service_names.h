// How the leader tells nodes which services exist on their networks. Gossip knows only ready tasks.
//
// The lists travel among a node's assignments, as configs that are not in the store. So they arrive
// before the tasks that need them, and a Docker Engine that forwards the stream passes them on.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarm/task_networks.h"
#include "swarmkit/v1/dispatcher.pb.h"

namespace swarm::attachment {

struct NamedService {
  std::string name;
  std::string virtual_ip;  // with prefix length
  std::vector<std::string> aliases;

  friend bool operator==(const NamedService&, const NamedService&) = default;
};

// A network has one list, or one for each stack. All their ids begin with the id for no stack.
std::string NameListId(std::string_view network_id, std::string_view stack = "");
// Empty if this is no id of a list.
std::string NetworkOfNameList(std::string_view id);
// A list is the concatenation of these.
std::string EncodeNamedService(const NamedService& service);
// Empty if the list is damaged.
std::vector<NamedService> DecodeNameList(const std::string& list);

// Optional: TaskNetworks that also derive from it get the lists.
// Threading: [any]; no call blocks.
class SWARM_EXPORT ServiceNameSink {
 public:
  virtual ~ServiceNameSink() = default;
  // A list without data is removed. `complete`: so are all that are not named.
  virtual void SetServiceNames(std::vector<pb::Config> lists, bool complete) noexcept = 0;
};

// `networks` may be null.
void ForwardServiceNames(const pb::AssignmentsMessage& message, TaskNetworks* networks);

}  // namespace swarm::attachment
