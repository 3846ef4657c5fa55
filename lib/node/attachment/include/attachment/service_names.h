// How the leader tells nodes which services exist on their networks. Gossip is not enough for that,
// because it announces only tasks that are ready.
//
// These *name lists* are sent among a node's assignments, as configs that are not in the store. So
// they arrive before the tasks that need them, and a Docker Engine that forwards the stream passes
// them on.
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

// Returns the id of a name list. A network has a single list, or a list for each stack. The id for
// an empty `stack` is a prefix of the ids of all the network's lists.
std::string NameListId(std::string_view network_id, std::string_view stack = "");
// Returns the network's id, or an empty string if `id` is not the id of a name list.
std::string NetworkOfNameList(std::string_view id);
// Encodes one entry. A name list is the concatenation of such entries.
std::string EncodeNamedService(const NamedService& service);
// Returns no entries if the list is damaged.
std::vector<NamedService> DecodeNameList(const std::string& list);

// Optional: a network plugin (TaskNetworks) that also derives from this class gets the name lists.
// Threading: [any]; no call blocks.
class SWARM_EXPORT ServiceNameSink {
 public:
  virtual ~ServiceNameSink() = default;
  // Stores the lists. A list without data is removed. If `complete` is true, all lists that are not
  // in `lists` are removed too.
  virtual void SetServiceNames(std::vector<pb::Config> lists, bool complete) noexcept = 0;
};

// Passes the name lists in `message` to `networks`, which may be null.
void ForwardServiceNames(const pb::AssignmentsMessage& message, TaskNetworks* networks);

}  // namespace swarm::attachment
