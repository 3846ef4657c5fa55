// The names and virtual IPs of all services, as the lists of attachment/service_names.h. A list is
// encoded once for all nodes. This code does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include "swarm/store.h"

namespace swarm::dispatcher {

// The size limit of a list, in bytes. Each change of a service sends the whole list to each node on
// its network.
inline constexpr std::size_t kLongestNameList = 32 << 10;

// The ID of a network, and a stack. Services outside of stacks have the stack "".
using NameScope = std::pair<std::string, std::string>;

class NameDirectory {
 public:
  using List = std::shared_ptr<const pb::Config>;

  void Set(const pb::Service& service);
  void Remove(const std::string& service_id) { Replace(service_id, {}); }

  // Returns the list for a task in this scope: all services of the network or, if that is too long,
  // those of its stack. Returns null if there are none, or if the stack's list is too long as well.
  List Find(const NameScope& scope);
  // Rises with each change.
  std::uint64_t version() const { return version_; }
  bool has_changes() const { return !changed_.empty(); }
  // Returns the IDs of the networks that have changed since the last call.
  std::set<std::string> TakeChanged() { return std::exchange(changed_, {}); }

 private:
  using Entries = std::map<NameScope, std::string>;
  struct Stack {
    std::map<std::string, std::string> entries;  // by service ID
    List list;                                   // null until it is encoded
    std::size_t bytes = 0;
  };
  struct Network {
    std::map<std::string, Stack> stacks;
    std::size_t bytes = 0;
    List list;
  };

  void Replace(const std::string& service_id, Entries entries);
  // An empty entry is removed.
  void Put(const NameScope& scope, const std::string& service_id, const std::string& entry);

  std::uint64_t version_ = 1;
  std::unordered_map<std::string, Entries> services_;
  std::unordered_map<std::string, Network> networks_;
  std::set<std::string> changed_;
};

}  // namespace swarm::dispatcher
