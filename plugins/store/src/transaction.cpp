#include "transaction.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/strings.h"
#include "swarm/store_errors.h"

namespace swarm::store {
namespace {

using google::protobuf::Message;
using store_errors::Make;

Status NotForTasks(Table table) {
  if (table != Table::kTask) return Status::Ok();
  return {Code::kInvalidArgument, "tasks are written with CreateTask and UpdateTask"};
}

Status NeedsId(Table table, const void* object) {
  if (!IdOf(table, object).empty()) return Status::Ok();
  return {Code::kInvalidArgument, "a " + std::string(TableName(table)) + " needs an id"};
}

Status CheckKind(const Root& root, const void* resource) {
  const auto kind = base::ToLower(As<pb::Resource>(resource).kind());
  if (!root.table(Table::kExtension).OwnerOfName(kind).empty()) return Status::Ok();
  return Make(store_errors::kNoKind);
}

Status CheckIndexed(Table table, const void* object) {
  if (table != Table::kVolume || As<pb::Volume>(object).spec().has_driver()) return Status::Ok();
  return Make("missing value for index 'driver'");
}

// Returns an object that nobody but the store has: `object` itself if the caller gave it away.
std::shared_ptr<Message> Own(std::shared_ptr<Message> object) {
  if (object.use_count() == 1) return object;
  std::shared_ptr<Message> copy(object->New());
  copy->CopyFrom(*object);
  return copy;
}

std::shared_ptr<Task> Own(std::shared_ptr<Task> task) {
  if (task.use_count() > 1) task = std::make_shared<Task>(*task);
  // A stored task is never without these.
  if (!task->spec) task->spec = std::make_shared<const pb::TaskSpec>();
  if (!task->service_annotations) {
    task->service_annotations = std::make_shared<const pb::Annotations>();
  }
  return task;
}

ObjectPtr ObjectOf(const Event& event) {
  return event.table == Table::kTask ? ToObject(event.task) : ToObject(event.object);
}

ObjectPtr OldObjectOf(const Event& event) {
  return event.table == Table::kTask ? ToObject(event.old_task) : ToObject(event.old_object);
}

}  // namespace

StoreTransaction::StoreTransaction(Draft& draft, std::optional<Stamp> stamp)
    : RootReader(draft.root()), draft_(draft), stamp_(stamp) {}

Status StoreTransaction::CheckCreate(Table table, const void* object) const {
  SWARM_RETURN_IF_ERROR(NeedsId(table, object));
  if (table == Table::kResource) SWARM_RETURN_IF_ERROR(CheckKind(root_, object));
  if (HasUniqueNames(table)) {
    std::string name;
    NameKey(table, object, name);
    if (!root_.table(table).OwnerOfName(name).empty()) return Make(store_errors::kNameConflict);
  }
  if (table == Table::kExtension) {
    const std::string& name = As<pb::Extension>(object).annotations().name();
    if (std::ranges::any_of(kTables, [&](Table t) { return TableName(t) == name; })) {
      return Make(store_errors::kNameConflict);
    }
  }
  if (root_.table(table).Peek(IdOf(table, object))) return Make(store_errors::kExist);
  return CheckIndexed(table, object);
}

bool StoreTransaction::IsUpToDate(Table table, std::uint64_t version, const void* stored) const {
  if (VersionOf(table, stored) == version) return true;
  if (!stamp_ || VersionOf(table, stored) != stamp_->version) return false;
  // This transaction has written `stored`: the version from before it is good too.
  for (const Event& event : events_ | std::views::reverse) {
    const void* written = event.object.get();
    if (table == Table::kTask) written = event.task.get();
    if (written != stored) continue;
    stored = OldObjectOf(event).get();
    // Created here: nobody else can have changed it.
    if (stored == nullptr || VersionOf(table, stored) == version) return true;
  }
  return false;
}

Status StoreTransaction::CheckUpdate(Table table, const void* object,
                                     std::optional<std::uint64_t> version) const {
  if (table == Table::kExtension) return Make(store_errors::kExtensionImmutable);
  if (table == Table::kResource) {
    SWARM_RETURN_IF_ERROR(CheckKind(root_, object));
  } else if (HasUniqueNames(table)) {
    std::string name;
    NameKey(table, object, name);
    const std::string_view owner = root_.table(table).OwnerOfName(name);
    if (!owner.empty() && owner != IdOf(table, object)) return Make(store_errors::kNameConflict);
  }
  const ObjectPtr* stored = root_.table(table).Peek(IdOf(table, object));
  if (!stored) return Make(store_errors::kNotExist);
  if (version && !IsUpToDate(table, *version, stored->get())) {
    return Make(store_errors::kSequenceConflict);
  }
  return CheckIndexed(table, object);
}

Status StoreTransaction::CheckDelete(Table table, const void* object) const {
  if (table != Table::kExtension) return Status::Ok();
  const std::string& name = As<pb::Extension>(object).annotations().name();
  if (!root_.table(Table::kResource).HasValue(IndexId::kKind, name)) return Status::Ok();
  return Make("cannot delete extension because objects of this type exist in the data store");
}

ObjectPtr StoreTransaction::Stamped(Table table, std::shared_ptr<void> object) const {
  if (stamp_) SetMeta(table, object.get(), *stamp_);
  return object;
}

std::vector<Event> StoreTransaction::RollBack(std::size_t kept) {
  std::vector<Event> undone(events_.begin() + static_cast<std::ptrdiff_t>(kept), events_.end());
  events_.resize(kept);
  for (const Event& event : undone | std::views::reverse) {
    ObjectPtr before = event.change == Change::kRemove ? ObjectOf(event) : OldObjectOf(event);
    if (before) {
      draft_.Put(event.table, std::move(before));
    } else {
      draft_.Erase(event.table, IdOf(event.table, ObjectOf(event).get()));
    }
  }
  return undone;
}

void StoreTransaction::Redo(const std::vector<Event>& events) {
  // Own copies the objects, because the events still have them.
  for (const Event& event : events) {
    if (event.change == Change::kRemove) {
      Discard(event.table, IdOf(event.table, ObjectOf(event).get()));
    } else if (event.table == Table::kTask) {
      Restore(event.table, Stamped(event.table, Own(std::const_pointer_cast<Task>(event.task))));
    } else {
      Restore(event.table,
              Stamped(event.table, Own(std::const_pointer_cast<Message>(event.object))));
    }
  }
}

void StoreTransaction::Record(Table table, Change change, const ObjectPtr& object,
                              const ObjectPtr& before) {
  Event event;
  event.table = table;
  event.change = change;
  if (table == Table::kTask) {
    event.task = ToTask(object);
    event.old_task = ToTask(before);
  } else {
    event.object = ToMessage(object);
    event.old_object = ToMessage(before);
  }
  events_.push_back(std::move(event));
}

Status StoreTransaction::ApplyCreate(Table table, ObjectPtr object) {
  SWARM_RETURN_IF_ERROR(CheckCreate(table, object.get()));
  Record(table, Change::kCreate, object, nullptr);
  draft_.Put(table, std::move(object));
  return Status::Ok();
}

Status StoreTransaction::ApplyUpdate(Table table, ObjectPtr object,
                                     std::optional<std::uint64_t> version) {
  SWARM_RETURN_IF_ERROR(CheckUpdate(table, object.get(), version));
  Record(table, Change::kUpdate, object, root_.table(table).Get(IdOf(table, object.get())));
  draft_.Put(table, std::move(object));
  return Status::Ok();
}

Status StoreTransaction::CreateMessage(Table table, std::shared_ptr<Message> object) noexcept {
  SWARM_RETURN_IF_ERROR(NotForTasks(table));
  return ApplyCreate(table, Stamped(table, Own(std::move(object))));
}

Status StoreTransaction::UpdateMessage(Table table, std::shared_ptr<Message> object) noexcept {
  SWARM_RETURN_IF_ERROR(NotForTasks(table));
  const std::uint64_t version = VersionOf(table, object.get());
  return ApplyUpdate(table, Stamped(table, Own(std::move(object))), version);
}

Status StoreTransaction::CreateTask(std::shared_ptr<Task> task) noexcept {
  return ApplyCreate(Table::kTask, Stamped(Table::kTask, Own(std::move(task))));
}

Status StoreTransaction::UpdateTask(std::shared_ptr<Task> task) noexcept {
  const std::uint64_t version = task->version;
  return ApplyUpdate(Table::kTask, Stamped(Table::kTask, Own(std::move(task))), version);
}

Status StoreTransaction::Delete(Table table, std::string_view id) noexcept {
  const ObjectPtr object = root_.table(table).Get(id);
  if (!object) return Make(store_errors::kNotExist);
  SWARM_RETURN_IF_ERROR(CheckDelete(table, object.get()));
  Discard(table, id);
  return Status::Ok();
}

void StoreTransaction::Restore(Table table, ObjectPtr object) {
  const ObjectPtr before = root_.table(table).Get(IdOf(table, object.get()));
  Record(table, before ? Change::kUpdate : Change::kCreate, object, before);
  draft_.Put(table, std::move(object));
}

void StoreTransaction::Replace(Table table, const std::vector<ObjectPtr>& objects) {
  const TableData old = root_.table(table);
  draft_.Replace(table, objects);
  const TableData& now = root_.table(table);
  const bool repeats = now.size() < objects.size();
  for (const ObjectPtr& object : objects) {
    const std::string_view id = IdOf(table, object.get());
    if (repeats && now.Get(id) != object) continue;
    const ObjectPtr before = old.Get(id);
    Record(table, before ? Change::kUpdate : Change::kCreate, object, before);
  }
  old.VisitFrom("", [&](const ObjectPtr& object) {
    if (now.Peek(IdOf(table, object.get())) == nullptr)
      Record(table, Change::kRemove, object, nullptr);
    return true;
  });
}

void StoreTransaction::Discard(Table table, std::string_view id) {
  const ObjectPtr object = root_.table(table).Get(id);
  Record(table, Change::kRemove, object, nullptr);
  draft_.Erase(table, id);
}

void Repeat(const std::vector<Event>& events, Draft& draft) {
  for (const Event& event : events) {
    ObjectPtr object = ObjectOf(event);
    if (event.change == Change::kRemove) {
      draft.Erase(event.table, IdOf(event.table, object.get()));
    } else {
      draft.Put(event.table, std::move(object));
    }
  }
}

}  // namespace swarm::store
