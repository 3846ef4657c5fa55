// The objects that the check of one request needs. A follower's store may lack the newest objects,
// so a check records the missing ones, and runs again once the leader has sent them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <type_traits>
#include <utility>

#include "ownership.h"
#include "visibility.h"

namespace swarm::access {

using ObjectKey = std::pair<Table, std::string>;

class Lookups {
 public:
  explicit Lookups(Viewpoint viewpoint) : from(std::move(viewpoint)), names(from) {}

  // Returns the leader's copy of the object. Returns null if it does not exist or has not been
  // fetched yet, so a check's result is valid only if `missing` is empty afterwards.
  template <class Object>
  std::shared_ptr<const Object> Current(const std::string& id) {
    if (id.empty()) return nullptr;
    ObjectKey key{TableFor<Object>(), id};
    const auto found = fetched.find(key);
    if (found != fetched.end()) return std::dynamic_pointer_cast<const Object>(found->second);
    missing.insert(std::move(key));
    return nullptr;
  }

  // Like Current, but uses this manager's copy if there is one.
  template <class Object>
  std::shared_ptr<const Object> Find(const std::string& id) {
    if constexpr (std::is_same_v<Object, pb::Task>) {
      if (const TaskPtr task = from.view->GetTask(id)) {
        return std::make_shared<const pb::Task>(TaskToProto(*task));
      }
    } else if (auto object = from.view->Get<Object>(id)) {
      return object;
    }
    return Current<Object>(id);
  }

  // Makes the check run again after the other waiting calls, by recording a dummy key as missing.
  // The check may keep its state in `progress`.
  void Yield() { missing.emplace(Table::kService, ""); }

  const Viewpoint from;
  Ownership names;
  std::shared_ptr<void> progress;
  std::set<ObjectKey> missing;
  std::map<ObjectKey, MessagePtr> fetched;  // a null value means that the leader has no such object

 private:
  template <class Object>
  static constexpr Table TableFor() {
    if constexpr (std::is_same_v<Object, pb::Task>) {
      return Table::kTask;
    } else {
      return TableOf<Object>::value;
    }
  }
};

// Asks the leader for a service, task, network, secret or config. `done` gets null if the object
// does not exist.
void Fetch(Channel& own, const ObjectKey& key, Function<void(Result<MessagePtr>)> done);

}  // namespace swarm::access
