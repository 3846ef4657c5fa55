#include "wire.h"

#include <algorithm>
#include <cstdint>
#include <memory>

#include "swarm/store_errors.h"
#include "swarmkit/v1/raft.pb.h"
#include "task_wire/field_writer.h"
#include "wal/wire.h"

namespace swarm::store {
namespace {

using task_wire::FieldWriter;
using task_wire::TaskReader;
using task_wire::TaskWriter;

pb::StoreActionKind KindOf(Change change) {
  switch (change) {
    case Change::kCreate:
      return pb::STORE_ACTION_CREATE;
    case Change::kUpdate:
      return pb::STORE_ACTION_UPDATE;
    case Change::kRemove:
      break;
  }
  return pb::STORE_ACTION_REMOVE;
}

template <class M>
ObjectPtr ReadMessage(std::string_view bytes) {
  auto message = std::make_shared<M>();
  if (!message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return nullptr;
  return ToObject(MessagePtr(std::move(message)));
}

Status NoChange() { return {Code::kDataLoss, "the log entry is not a store change"}; }
Status UnknownAction() { return store_errors::Make("unrecognized action type"); }

Status Apply(std::uint64_t kind, Table table, const ObjectPtr& object, StoreTransaction& tx) {
  switch (kind) {
    case pb::STORE_ACTION_CREATE:
      return tx.ApplyCreate(table, object);
    case pb::STORE_ACTION_UPDATE:
      return tx.ApplyUpdate(table, object);
    case pb::STORE_ACTION_REMOVE:
      return tx.Delete(table, IdOf(table, object.get()));
    default:
      return UnknownAction();
  }
}

Status ApplyAction(std::string_view action, TaskReader& tasks, StoreTransaction& tx) {
  std::uint64_t kind = 0;
  Table table{};
  ObjectPtr object;
  wal::FieldReader reader(action);
  while (reader.Next()) {
    if (reader.IsNumber(pb::StoreAction::kActionFieldNumber)) kind = reader.number();
    const auto* named = std::ranges::find_if(kTables, [&reader](Table each) {
      return reader.IsBytes(static_cast<std::uint32_t>(ActionField(each)));
    });
    if (named == std::end(kTables)) continue;
    table = *named;
    object = ReadObject(table, reader.bytes(), tasks);
    if (!object) return NoChange();
  }
  if (!reader.ok()) return NoChange();
  if (!object) return UnknownAction();
  const Status status = Apply(kind, table, object, tx);
  if (status.ok()) return Status::Ok();
  return status.WithContext(std::string(TableName(table)) + " " +
                            std::string(IdOf(table, object.get())));
}

}  // namespace

void AppendObject(int field, Table table, const void* object, TaskWriter& tasks, std::string& out) {
  if (table == Table::kTask) return tasks.Append(field, AsTask(object), out);
  FieldWriter(out).Message(field, AsMessage(object));
}

ObjectPtr ReadObject(Table table, std::string_view bytes, TaskReader& tasks) {
  switch (table) {
    case Table::kCluster:
      return ReadMessage<pb::Cluster>(bytes);
    case Table::kConfig:
      return ReadMessage<pb::Config>(bytes);
    case Table::kExtension:
      return ReadMessage<pb::Extension>(bytes);
    case Table::kNetwork:
      return ReadMessage<pb::Network>(bytes);
    case Table::kNode:
      return ReadMessage<pb::Node>(bytes);
    case Table::kResource:
      return ReadMessage<pb::Resource>(bytes);
    case Table::kSecret:
      return ReadMessage<pb::Secret>(bytes);
    case Table::kService:
      return ReadMessage<pb::Service>(bytes);
    case Table::kVolume:
      return ReadMessage<pb::Volume>(bytes);
    case Table::kTask:
      break;
  }
  return ToObject(tasks.Read(bytes));
}

void AppendChange(const Event& event, TaskWriter& tasks, std::string& out) {
  const void* object = event.object.get();
  if (event.table == Table::kTask) object = event.task.get();
  FieldWriter fields(out);
  fields.Nested(pb::InternalRaftRequest::kActionFieldNumber, [&] {
    fields.Signed(pb::StoreAction::kActionFieldNumber, KindOf(event.change));
    AppendObject(ActionField(event.table), event.table, object, tasks, out);
  });
}

std::string EncodeChanges(const std::vector<Event>& events, TaskWriter& tasks) {
  // Enough for a small object, so that the text seldom grows.
  constexpr std::size_t kUsualBytes = 384;
  std::string out;
  out.reserve(events.size() * kUsualBytes);
  for (const Event& event : events) AppendChange(event, tasks, out);
  return out;
}

Status ApplyChanges(std::string_view data, TaskReader& tasks, StoreTransaction& tx) {
  wal::FieldReader reader(data);
  while (reader.Next()) {
    if (!reader.IsBytes(pb::InternalRaftRequest::kActionFieldNumber)) continue;
    SWARM_RETURN_IF_ERROR(ApplyAction(reader.bytes(), tasks, tx));
  }
  return reader.ok() ? Status::Ok() : NoChange();
}

}  // namespace swarm::store
