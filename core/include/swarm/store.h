// The cluster's state: tables of objects, transactions that change them, and events that report the
// changes. The store is the only state that components share; they never call each other.
//
// Reading is cheap: a View is one consistent version, taken in constant time. Views and writers
// never block each other. Writing is asynchronous: the store runs a callback on its own loop
// against the newest state, and reports the outcome once it is durable.
// Protocol: SwarmKit's memory store. docs/store.md has the rules that peers rely on.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/ids.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm {

enum class Table : unsigned char {
  kCluster,
  kConfig,
  kExtension,
  kNetwork,
  kNode,
  kResource,
  kSecret,
  kService,
  kTask,
  kVolume,
};
inline constexpr std::size_t kTableCount = 10;
// "cluster", "config", ...
SWARM_EXPORT std::string_view TableName(Table table);

using MessagePtr = std::shared_ptr<const google::protobuf::Message>;

// The table of a message type, at compile time. Tasks are no messages here (see task.h), so they
// have functions of their own.
template <class M>
struct TableOf;
template <>
struct TableOf<pb::Cluster> {
  static constexpr Table value = Table::kCluster;
};
template <>
struct TableOf<pb::Config> {
  static constexpr Table value = Table::kConfig;
};
template <>
struct TableOf<pb::Extension> {
  static constexpr Table value = Table::kExtension;
};
template <>
struct TableOf<pb::Network> {
  static constexpr Table value = Table::kNetwork;
};
template <>
struct TableOf<pb::Node> {
  static constexpr Table value = Table::kNode;
};
template <>
struct TableOf<pb::Resource> {
  static constexpr Table value = Table::kResource;
};
template <>
struct TableOf<pb::Secret> {
  static constexpr Table value = Table::kSecret;
};
template <>
struct TableOf<pb::Service> {
  static constexpr Table value = Table::kService;
};
template <>
struct TableOf<pb::Volume> {
  static constexpr Table value = Table::kVolume;
};

// Selects the objects to find. Build one with the functions below.
struct By {
  enum class Kind : unsigned char {
    kAll,
    kOr,
    kName,
    kNamePrefix,
    kIdPrefix,
    kCustom,
    kCustomPrefix,
    kRuntime,
    kReferencedNetwork,
    kReferencedSecret,
    kReferencedConfig,
    kNode,
    kService,
    kSlot,
    kDesiredState,
    kTaskState,
    kVolumeAttachment,
    kRole,
    kMembership,
    kKind,
    kVolumeGroup,
    kDriver,
  };
  Kind kind = Kind::kAll;
  std::string text;          // name, prefix, id, kind ...; kCustom*: the index
  std::string value;         // kCustom*: the value or its prefix
  std::uint64_t number = 0;  // slot, state, role, membership
  std::vector<By> any;       // kOr

  static By All() { return {}; }
  // Finds the objects of the first branch, then those of the second ..., each object once. Without
  // branches it finds nothing.
  static By Or(std::vector<By> branches) {
    By b;
    b.kind = Kind::kOr;
    b.any = std::move(branches);
    return b;
  }
  // Names are compared without regard to case.
  static By Name(std::string name) { return Text(Kind::kName, std::move(name)); }
  static By NamePrefix(std::string prefix) { return Text(Kind::kNamePrefix, std::move(prefix)); }
  static By IdPrefix(std::string prefix) { return Text(Kind::kIdPrefix, std::move(prefix)); }
  static By Custom(std::string index, std::string value) {
    By b = Text(Kind::kCustom, std::move(index));
    b.value = std::move(value);
    return b;
  }
  static By CustomPrefix(std::string index, std::string value) {
    By b = Text(Kind::kCustomPrefix, std::move(index));
    b.value = std::move(value);
    return b;
  }
  static By Runtime(std::string runtime) { return Text(Kind::kRuntime, std::move(runtime)); }
  static By ReferencedNetwork(std::string id) {
    return Text(Kind::kReferencedNetwork, std::move(id));
  }
  static By ReferencedSecret(std::string id) {
    return Text(Kind::kReferencedSecret, std::move(id));
  }
  static By ReferencedConfig(std::string id) {
    return Text(Kind::kReferencedConfig, std::move(id));
  }
  static By Node(std::string id) { return Text(Kind::kNode, std::move(id)); }
  static By Service(std::string id) { return Text(Kind::kService, std::move(id)); }
  static By Slot(std::string service_id, std::uint64_t slot) {
    By b = Text(Kind::kSlot, std::move(service_id));
    b.number = slot;
    return b;
  }
  static By DesiredState(pb::TaskState s) {
    return Num(Kind::kDesiredState, static_cast<std::uint64_t>(s));
  }
  static By TaskState(pb::TaskState s) {
    return Num(Kind::kTaskState, static_cast<std::uint64_t>(s));
  }
  static By VolumeAttachment(std::string id) {
    return Text(Kind::kVolumeAttachment, std::move(id));
  }
  static By Role(pb::NodeRole r) { return Num(Kind::kRole, static_cast<std::uint64_t>(r)); }
  static By Membership(pb::NodeSpec::Membership m) {
    return Num(Kind::kMembership, static_cast<std::uint64_t>(m));
  }
  static By OfKind(std::string kind) { return Text(Kind::kKind, std::move(kind)); }
  static By VolumeGroup(std::string group) { return Text(Kind::kVolumeGroup, std::move(group)); }
  static By Driver(std::string driver) { return Text(Kind::kDriver, std::move(driver)); }

 private:
  static By Text(Kind k, std::string t) {
    By b;
    b.kind = k;
    b.text = std::move(t);
    return b;
  }
  static By Num(Kind k, std::uint64_t n) {
    By b;
    b.kind = k;
    b.number = n;
    return b;
  }
};

// Reads objects from a View, or from a Transaction, which sees its own writes.
// The objects are immutable and stay valid for as long as the caller holds them. They are found in
// ascending byte order of the index key, then of the id.
class SWARM_EXPORT Reader {
 public:
  virtual ~Reader();

  // Null when there is no such object, and for tasks: use GetTask.
  virtual MessagePtr GetMessage(Table table, std::string_view id) const noexcept = 0;
  virtual TaskPtr GetTask(std::string_view id) const noexcept = 0;

  // Calls `visit` for each object found, until it returns false. `visit` must not write.
  // InvalidArgument "invalid find argument type" when the table has no index for `by`.
  virtual Status FindMessages(Table table, const By& by,
                              Function<bool(const MessagePtr&)> visit) const = 0;
  virtual Status FindTasks(const By& by, Function<bool(const TaskPtr&)> visit) const = 0;
  // Number of objects in a table, in constant time.
  virtual std::size_t Count(Table table) const noexcept = 0;

  template <class M>
  std::shared_ptr<const M> Get(std::string_view id) const {
    return std::static_pointer_cast<const M>(GetMessage(TableOf<M>::value, id));
  }
  template <class M>
  Result<std::vector<std::shared_ptr<const M>>> Find(const By& by) const {
    std::vector<std::shared_ptr<const M>> out;
    SWARM_RETURN_IF_ERROR(FindMessages(TableOf<M>::value, by, [&out](const MessagePtr& m) {
      out.push_back(std::static_pointer_cast<const M>(m));
      return true;
    }));
    return out;
  }
  Result<std::vector<TaskPtr>> FindTasks(const By& by) const;
  // Like FindMessages. `visit` takes a `const M&`, or a `std::shared_ptr<const M>` if it keeps the
  // object. It returns nothing, or false to stop.
  template <class M, class Visit>
  Status ForEach(const By& by, Visit visit) const {
    return FindMessages(TableOf<M>::value, by, [&visit](const MessagePtr& message) -> bool {
      const auto call = [&] {
        if constexpr (std::is_invocable_v<Visit&, const M&>) {
          return visit(static_cast<const M&>(*message));
        } else {
          return visit(std::static_pointer_cast<const M>(message));
        }
      };
      if constexpr (std::is_void_v<decltype(call())>) {
        call();
        return true;
      } else {
        return call();
      }
    });
  }
};

// One consistent, committed version of the whole store. It is cheap to take and to keep, but its
// objects stay in memory for as long as it is kept.
class SWARM_EXPORT View : public Reader {
 public:
  ~View() override;
  // Index of the last log entry that the version contains.
  virtual Index index() const noexcept = 0;
};
using ViewPtr = std::shared_ptr<const View>;

// One atomic change in the making. It is valid only during the callback that receives it, on the
// store's loop.
//
// Create and Update never change an object that the caller still holds: the store copies it. Move
// the last pointer in (`tx.Update(std::move(object))`) and the store keeps the object itself,
// without a copy. Either way the store sets the version and the times in its own object only; read
// that one with Get or GetTask if you need them.
//
// Errors have SwarmKit's texts and the code Unknown, and reach clients like that unless the caller
// replaces them. store_errors.h tells them apart.
class SWARM_EXPORT Transaction : public Reader {
 public:
  ~Transaction() override;
  // The id must be set. A write that fails leaves the transaction as it was.
  virtual Status CreateMessage(Table table,
                               std::shared_ptr<google::protobuf::Message> object) noexcept = 0;
  // Replaces the whole object. Fails with "update out of sequence" unless the object's version is
  // the stored one. Within one transaction an object may be updated repeatedly: the version that it
  // had before the transaction remains good, and one created in the transaction needs none.
  virtual Status UpdateMessage(Table table,
                               std::shared_ptr<google::protobuf::Message> object) noexcept = 0;
  virtual Status CreateTask(std::shared_ptr<Task> task) noexcept = 0;
  virtual Status UpdateTask(std::shared_ptr<Task> task) noexcept = 0;
  virtual Status Delete(Table table, std::string_view id) noexcept = 0;

  template <class M>
  Status Create(std::shared_ptr<M> object) {
    return CreateMessage(TableOf<M>::value, std::move(object));
  }
  template <class M>
  Status Update(std::shared_ptr<M> object) {
    return UpdateMessage(TableOf<M>::value, std::move(object));
  }
  template <class M>
  Status Remove(std::string_view id) {
    return Delete(TableOf<M>::value, id);
  }
};

enum class Change : unsigned char { kCreate, kUpdate, kRemove };

struct Event {
  Table table = Table::kCluster;
  Change change = Change::kCreate;
  MessagePtr object;      // null for tasks; kRemove: the object that was removed
  MessagePtr old_object;  // kUpdate: the object before, when known
  TaskPtr task;           // tasks only
  TaskPtr old_task;

  // These return `object` or `old_object`, or null if the event is about another table.
  template <class M>
  const M* As() const {
    return table == TableOf<M>::value ? static_cast<const M*>(object.get()) : nullptr;
  }
  template <class M>
  const M* OldAs() const {
    return table == TableOf<M>::value ? static_cast<const M*>(old_object.get()) : nullptr;
  }
  // The same, for a caller that keeps the object.
  template <class M>
  std::shared_ptr<const M> Shared() const {
    return table == TableOf<M>::value ? std::static_pointer_cast<const M>(object) : nullptr;
  }
  template <class M>
  std::shared_ptr<const M> OldShared() const {
    return table == TableOf<M>::value ? std::static_pointer_cast<const M>(old_object) : nullptr;
  }
};

// The changes of one transaction, in the order in which it made them. All watchers share it.
struct Commit {
  std::vector<Event> events;
  // Index of the log entry. Absent when the changes come from a restored snapshot.
  std::optional<Index> index;
};
using CommitPtr = std::shared_ptr<const Commit>;

// A watcher receives the transactions that changed one of these tables, each with all its events.
struct WatchOptions {
  std::vector<Table> tables;  // empty: all
};

// Destroy it to end the watch. When that is done on the watcher's loop, no callback runs
// afterwards.
class SWARM_EXPORT Subscription {
 public:
  virtual ~Subscription();
};

// Runs on the store's loop, so it must not read or write files, wait, or call other parts. It may
// run more than once, when a change that it was based on is refused: it must assign its results
// anew each time, not add to those of an earlier run. If it returns an error, none of its writes
// take effect, and the error becomes the outcome of the update.
using TransactionFn = Function<Status(Transaction&)>;
// Receives the index of the log entry that made the change durable, or, when nothing changed, the
// index of the state that the callback read.
using UpdateDone = Function<void(Result<Index>)>;

// Takes the next step of a batch; returns false when there are no more. Each step is atomic, but
// two steps may belong to different transactions, so every step must read its objects anew.
using BatchStep = Function<Result<bool>(Transaction&)>;

// Writes during one leadership epoch. Once it has ended, every call fails with Unavailable and the
// text store_errors::kLostLeader. Changes under way fail too, but may still take effect, as part of
// the next leader's log.
// Threading: [any]. `done` runs on the store's loop: post to your own loop before doing much.
class SWARM_EXPORT Writer {
 public:
  virtual ~Writer();
  virtual LeaderEpoch epoch() const noexcept = 0;
  // Runs `fn` as one transaction; many updates share one disk write. `done` is called once the
  // state that the outcome is based on is durable, also for errors and when nothing changed.
  virtual void Update(TransactionFn fn, UpdateDone done) noexcept = 0;
  // Changes many objects: calls `step` until it returns false or an error, and divides the writes
  // into transactions of about 200 changes or 1.1 MiB. After an error, transactions that are
  // already committed stay.
  virtual void Batch(BatchStep step, UpdateDone done) noexcept = 0;
};
using WriterPtr = std::shared_ptr<Writer>;

// Threading: [any] unless said otherwise.
class SWARM_EXPORT Store {
 public:
  // Role id and version, as descriptors name them.
  static constexpr const char* kRole = "store/1";

  virtual ~Store();

  virtual ViewPtr Read() const noexcept = 0;

  // Calls `fn` on `loop` for each transaction that is committed from now on, in order.
  virtual std::unique_ptr<Subscription> Watch(WatchOptions options, Loop& loop,
                                              Function<void(CommitPtr)> fn) noexcept = 0;
  // Like Watch, but also returns the view that the events continue from: the first one delivered is
  // the commit right after it.
  virtual std::pair<ViewPtr, std::unique_ptr<Subscription>> ReadAndWatch(
      WatchOptions options, Loop& loop, Function<void(CommitPtr)> fn) noexcept = 0;

  // The writer of the current leadership epoch. When this manager does not lead: an error with the
  // text store_errors::kLostLeader, as from a Writer, but with the code Unknown, which SwarmKit's
  // clients get to see. Recognise lost leadership by the text (store_errors::Is), not by the code.
  virtual Result<WriterPtr> CurrentWriter() noexcept = 0;

  // Calls `fn` on `loop` with the epoch each time this manager starts to lead, and with nullopt
  // each time it stops. The first call comes soon after this one and has the present state. Once
  // `fn` has an epoch, CurrentWriter returns its writer.
  virtual std::unique_ptr<Subscription> WatchLeadership(
      Loop& loop, Function<void(std::optional<LeaderEpoch>)> fn) noexcept = 0;
};

inline constexpr std::string_view kStoreRole = Store::kRole;

}  // namespace swarm
