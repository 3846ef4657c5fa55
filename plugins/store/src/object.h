// What objects of all tables have in common, whatever their type.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "ref.h"
#include "swarm/store.h"

namespace swarm::store {

inline constexpr Table kTables[] = {
    Table::kCluster,  Table::kConfig, Table::kExtension, Table::kNetwork, Table::kNode,
    Table::kResource, Table::kSecret, Table::kService,   Table::kTask,    Table::kVolume};

// A stored object: in the task table a Task, elsewhere the table's message (as Message).
using ObjectPtr = std::shared_ptr<const void>;

inline ObjectPtr ToObject(TaskPtr task) { return std::static_pointer_cast<const void>(task); }
inline ObjectPtr ToObject(MessagePtr message) {
  return std::static_pointer_cast<const void>(message);
}
inline TaskPtr ToTask(const ObjectPtr& object) {
  return std::static_pointer_cast<const Task>(object);
}
inline MessagePtr ToMessage(const ObjectPtr& object) {
  return std::static_pointer_cast<const google::protobuf::Message>(object);
}
inline const Task& AsTask(const void* object) { return *static_cast<const Task*>(object); }
inline const google::protobuf::Message& AsMessage(const void* object) {
  return *static_cast<const google::protobuf::Message*>(object);
}
template <class M>
const M& As(const void* object) {
  return static_cast<const M&>(AsMessage(object));
}

// The version and the time that a transaction gives to the objects it writes.
struct Stamp {
  std::uint64_t version = 0;
  TaskTime now;
};

std::string_view IdOf(Table table, const void* object);
std::uint64_t VersionOf(Table table, const void* object);
const pb::Annotations& AnnotationsOf(Table table, const void* object);
// Sets the version and the times. An object that has a creation time keeps it.
void SetMeta(Table table, void* object, const Stamp& stamp);

// Whether the table refuses two objects of one name.
bool HasUniqueNames(Table table);
// The lower-cased name; empty and false for a node that has not described itself.
bool NameKey(Table table, const void* object, std::string& out);
Ref<Anchor> MakeAnchor(Table table, const void* object);
// Whether `object` is what `anchor` says. `before`: an object that is.
bool FitsAnchor(Table table, const void* object, const void* before, const Anchor& anchor);

// Number of the table's field in a StoreAction.
int ActionField(Table table);

}  // namespace swarm::store
