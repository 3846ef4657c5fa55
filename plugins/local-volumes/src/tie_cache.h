// Passes what the leader's component knows in memory to placement and admission, which run on other
// threads and cannot wait.
// Threading: [any].
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "ties.h"

namespace swarm::local_volumes {

// The stack whose services are worked out together, or else a space and the service's id.
std::string TieKeyOf(const pb::Service& service);

class TieCache {
 public:
  // `ask` gets a key, and leads to Put. It is null while this manager does not lead.
  void Connect(std::function<void(const std::string& key)> ask);
  // Null until the ties are worked out for this version of the service.
  std::shared_ptr<const Ties> Find(const pb::Service& service);
  void Put(const std::string& key, std::shared_ptr<const Ties> ties);
  // Drops the ties if nobody has used them since Put, and else asks for new ones.
  void Expire(const std::string& key);

  // A node's last list has found that no task has written to the volume of a slot.
  struct Unwritten {
    TaskTime last_task{};     // the creation of the slot's newest task on that node
    bool has_ended = true;    // no task of the slot could write any more
    bool has_settled = true;  // each that could had been running for a while
  };
  using UnwrittenVolumes = std::map<std::string, Unwritten>;  // by name
  void PutUnwritten(const std::string& node_id, UnwrittenVolumes volumes);
  std::optional<Unwritten> FindUnwritten(const Copy& copy) const;

  // The services that a client is about to deploy.
  struct Announcement {
    // Null if it has none.
    ServicePtr Find(const std::string& service_name) const;

    std::string stack;
    bool dry_run = false;
    std::vector<ServicePtr> services{};
    std::uint64_t index = 0;  // of the store at that time
  };
  void Announce(Announcement announcement);
  // The stack's last one of that kind. It has no services if there is none.
  Announcement Announced(const std::string& stack, bool dry_run) const;
  // The service was removed.
  void Withdraw(const std::string& service_name);

 private:
  struct Entry {
    std::shared_ptr<const Ties> ties;
    bool asked = false;
    bool used = false;
  };

  void Ask(const std::string& key, std::unique_lock<std::mutex> lock);

  mutable std::mutex mutex_;
  std::function<void(const std::string&)> ask_;
  std::map<std::string, Entry> entries_;
  std::map<std::string, UnwrittenVolumes> unwritten_;  // by the nodes' ids
  std::deque<Announcement> announcements_;             // the newest first
};

}  // namespace swarm::local_volumes
