// What one node has been told, and what it must be told next: its tasks from ASSIGNED on, the
// secrets and configs that those up to RUNNING use, and its volumes. Pure: no clock, no calls; for
// the values of some secrets it has somebody ask, and holds back the tasks that need them.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "name_directory.h"
#include "swarm/store.h"
#include "swarmkit/v1/dispatcher.pb.h"
#include "task_wire/writer.h"

namespace swarm::dispatcher {

// Whether an agent would see no difference: equal but for status and meta.
bool SameForAgent(const Task& a, const Task& b);

class AssignmentSet {
 public:
  explicit AssignmentSet(std::string node_id) : node_id_(std::move(node_id)) {}

  const std::string& node_id() const { return node_id_; }

  // Everything the node has, as the changes of a first message.
  void Load(const Reader& reader);

  // `reader` finds the dependencies. Both return whether the node is to be told of the task.
  bool OnTask(const Reader& reader, const TaskPtr& task);
  bool OnTaskRemoved(const TaskPtr& task);
  void OnVolume(const Reader& reader, const pb::Volume& volume);
  // The node is to have nothing any more.
  void WithdrawAll();

  // Whether a task needs the names on one of these networks.
  bool NeedsNamesOf(const std::set<std::string>& network_ids) const;
  // Adds the lists of names that the node lacks to its changes, and removes those it does not need.
  void UpdateNames(NameDirectory& directory);

  // A value that a driver has to make for a task.
  struct Wish {
    std::shared_ptr<const pb::Secret> secret;
    TaskPtr task;
  };
  // Each is returned once, and answered with Grant.
  std::vector<Wish> TakeWishes() { return std::exchange(wishes_, {}); }
  // `value`: the secret as the agent is to get it; null: there is none, and the task goes without.
  void Grant(const std::string& task_id, std::shared_ptr<const pb::Secret> value);
  // Whether a task waits for a value. A first message without it would end the task.
  bool waits() const { return !waiting_.empty(); }

  bool has_changes() const;
  // Appends the changes to `out`, an encoded AssignmentsMessage: dependencies before the tasks that
  // use them. Unless it is `complete`, it gets about 1 MiB of them, and the others stay. Returns
  // the number of tasks that it updates.
  std::size_t TakeChanges(bool complete, task_wire::TaskWriter& writer, std::string& out);
  // An encoded TasksMessage, for peers of the older protocol, which are sent all tasks each time.
  std::string TakeAllTasks(task_wire::TaskWriter& writer);

 private:
  // In the order in which they are sent.
  enum class Type : unsigned char { kSecret, kConfig, kTask, kVolume };
  struct Key {
    Type type;
    std::string id;
    friend auto operator<=>(const Key&, const Key&) = default;
  };
  // The task's id is its key, so that a million tasks need no second copy of their ids.
  struct Assigned {
    mutable TaskPtr task;
    mutable bool holds = false;  // its dependencies
    bool operator==(const Assigned& other) const { return task->id == other.task->id; }
  };
  struct HashOfId {
    std::size_t operator()(const Assigned& a) const { return std::hash<std::string>()(a.task->id); }
  };
  struct PublishedVolume {
    pb::VolumePublishStatus::State state;
    std::vector<Key> secrets;  // held
  };
  struct Item {
    bool remove = false;
    std::variant<std::monostate, TaskPtr, std::shared_ptr<const pb::Secret>,
                 std::shared_ptr<const pb::Config>, std::shared_ptr<const pb::VolumeAssignment>>
        content;  // none: only the id is sent
  };

  static std::vector<Key> DependenciesOf(const pb::TaskSpec& spec);
  void Hold(const Reader& reader, const std::vector<Key>& keys);
  void Release(const std::vector<Key>& keys);
  void WishFor(const Reader& reader, const TaskPtr& task);
  // Whether the change has to wait for the value of a secret.
  bool IsHeldBack(const Key& key, const Item& item) const;
  // `change`: 1 or -1.
  void CountNameScopes(const Task& task, int change);
  void ReleaseTask(const Assigned* assigned);
  void Publish(const Reader& reader, const pb::Volume& volume,
               const pb::VolumePublishStatus& status, PublishedVolume* known);
  // Not for updates of tasks.
  static pb::AssignmentChange ChangeOf(const Key& key, const Item& item);

  std::string node_id_;
  bool ignores_images_ = false;  // the node's default executor does
  std::unordered_set<Assigned, HashOfId> tasks_;
  std::map<Key, std::uint32_t> users_;  // of secrets and configs
  std::map<std::string, PublishedVolume, std::less<>> volumes_;
  std::map<Key, Item> changes_;
  bool takes_names_ = false;                               // Docker Engines do not
  std::map<NameScope, int> name_scopes_;                   // with the number of tasks in each
  std::map<std::string, NameDirectory::List> name_lists_;  // that the node has, by id
  std::uint64_t names_version_ = 0;  // of the directory; 0: the scopes have changed
  std::vector<Wish> wishes_;
  std::unordered_map<std::string, std::uint32_t> waiting_;  // tasks, with the values they lack
  std::unordered_map<std::string, std::vector<Key>> own_values_;  // of one task each, by its id
};

}  // namespace swarm::dispatcher
