// Changes as bytes: what consensus keeps in its log, and peers read.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "object.h"
#include "swarm/store.h"
#include "task_wire/reader.h"
#include "task_wire/writer.h"
#include "transaction.h"

namespace swarm::store {

// Appends the object as the field with this number. Same object, same bytes.
void AppendObject(int field, Table table, const void* object, task_wire::TaskWriter& tasks,
                  std::string& out);
// Null if `bytes` are no object of the table.
ObjectPtr ReadObject(Table table, std::string_view bytes, task_wire::TaskReader& tasks);

// The changes as a serialised InternalRaftRequest without id, in their order, each once.
std::string EncodeChanges(const std::vector<Event>& events, task_wire::TaskWriter& tasks);
// Adds one change to such bytes.
void AppendChange(const Event& event, task_wire::TaskWriter& tasks, std::string& out);

// Makes the changes in `data`. The error names the object; the transaction is then to be dropped.
Status ApplyChanges(std::string_view data, task_wire::TaskReader& tasks, StoreTransaction& tx);

}  // namespace swarm::store
