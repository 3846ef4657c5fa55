// The rules of changing the store: what is refused, what meta says, what events tell.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "root.h"
#include "swarm/store.h"

namespace swarm::store {

// [loop] One atomic change of a draft.
class StoreTransaction final : public RootReader<Transaction> {
 public:
  // With a stamp: a change of this leader, which fills meta and checks sequences. Without: changes
  // as the log tells them. One at a time on a draft.
  StoreTransaction(Draft& draft, std::optional<Stamp> stamp);

  Status CreateMessage(Table table,
                       std::shared_ptr<google::protobuf::Message> object) noexcept override;
  Status UpdateMessage(Table table,
                       std::shared_ptr<google::protobuf::Message> object) noexcept override;
  Status CreateTask(std::shared_ptr<Task> task) noexcept override;
  Status UpdateTask(std::shared_ptr<Task> task) noexcept override;
  Status Delete(Table table, std::string_view id) noexcept override;

  // Makes these objects the table's content without any check, as a snapshot does: each is created
  // or updated, then the others are removed.
  void Replace(Table table, const std::vector<ObjectPtr>& objects);

  // Keep `object` as it is. `version`: of the object that it was made from; without one, as in
  // changes of the log, it replaces any.
  Status ApplyCreate(Table table, ObjectPtr object);
  Status ApplyUpdate(Table table, ObjectPtr object, std::optional<std::uint64_t> version = {});

  const std::vector<Event>& events() const { return events_; }
  std::vector<Event> TakeEvents() { return std::move(events_); }
  // What it gave the objects as their version.
  std::uint64_t version() const { return stamp_ ? stamp_->version : 0; }
  // Undoes all changes but the first `kept`, and returns their events. The transaction may go on.
  std::vector<Event> RollBack(std::size_t kept = 0);
  // Makes the changes that another transaction has just rolled back, with the stamp of this one.
  void Redo(const std::vector<Event>& events);

 private:
  // These two check nothing.
  void Restore(Table table, ObjectPtr object);
  void Discard(Table table, std::string_view id);
  Status CheckCreate(Table table, const void* object) const;
  Status CheckUpdate(Table table, const void* object, std::optional<std::uint64_t> version) const;
  Status CheckDelete(Table table, const void* object) const;
  // Whether an object of `version` may replace `stored`.
  bool IsUpToDate(Table table, std::uint64_t version, const void* stored) const;
  ObjectPtr Stamped(Table table, std::shared_ptr<void> object) const;
  void Record(Table table, Change change, const ObjectPtr& object, const ObjectPtr& before);

  Draft& draft_;
  const std::optional<Stamp> stamp_;
  std::vector<Event> events_;
};

// Makes the changes that `events` tell of once more, in another draft of the same content.
void Repeat(const std::vector<Event>& events, Draft& draft);

}  // namespace swarm::store
