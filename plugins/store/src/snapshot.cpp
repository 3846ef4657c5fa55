#include "snapshot.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "wal/wire.h"
#include "wire.h"

namespace swarm::store {
namespace {

// The tables in the order of StoreSnapshot's fields 1 to 10.
constexpr Table kSnapshotTables[] = {
    Table::kNode,   Table::kService,  Table::kNetwork,   Table::kTask,   Table::kCluster,
    Table::kSecret, Table::kResource, Table::kExtension, Table::kConfig, Table::kVolume};

Status NoSnapshot() { return {Code::kDataLoss, "the snapshot is not a store snapshot"}; }

// A task consists of several blocks of memory, which are rarely in the CPU cache. Prefetching lets
// the CPU load many tasks in parallel: first each task, then the data that it points to. g++
// considers this function free of side effects, and drops the call unless it is inlined.
[[gnu::always_inline]] inline void PrefetchTasksAfter(const std::vector<const void*>& tasks,
                                                      std::size_t at) {
  constexpr std::size_t kAhead = 4;
  if (at + 2 * kAhead >= tasks.size()) return;
  PrefetchBytes(tasks[at + 2 * kAhead], sizeof(Task));
  const Task& task = AsTask(tasks[at + kAhead]);
  for (const std::string* text :
       {&task.id, &task.service_id, &task.node_id, &task.status.message, &task.status.applied_by}) {
    __builtin_prefetch(text->data());
  }
  __builtin_prefetch(task.status.container.get());
}

}  // namespace

Result<SnapshotObjects> ReadSnapshot(std::string_view data, task_wire::TaskReader& tasks) {
  SnapshotObjects objects;
  wal::FieldReader reader(data);
  while (reader.Next()) {
    if (reader.type() != wal::FieldReader::Type::kBytes) continue;
    if (reader.field() > std::size(kSnapshotTables)) continue;
    const Table table = kSnapshotTables[reader.field() - 1];
    ObjectPtr object = ReadObject(table, reader.bytes(), tasks);
    if (!object) return NoSnapshot();
    objects[Root::Place(table)].push_back(std::move(object));
  }
  if (!reader.ok()) return NoSnapshot();
  return objects;
}

bool SnapshotWriter::Write(std::size_t count) {
  for (; table_ < std::size(kSnapshotTables); ++table_) {
    const Table table = kSnapshotTables[table_];
    const std::size_t bytes_before = out_.size();
    std::vector<const void*> objects;
    bool more = false;
    root_.table(table).VisitFrom(std::exchange(next_id_, {}), [&](const ObjectPtr& object) {
      more = objects.size() == count;
      if (more) {
        next_id_ = IdOf(table, object.get());
      } else {
        objects.push_back(object.get());
      }
      return !more;
    });
    for (std::size_t i = 0; i < objects.size(); ++i) {
      if (table == Table::kTask) PrefetchTasksAfter(objects, i);
      AppendObject(static_cast<int>(table_ + 1), table, objects[i], tasks_, out_);
    }
    count -= objects.size();
    if (!more) continue;
    if (table == Table::kTask) ReserveForTasks(out_.size() - bytes_before, objects.size());
    return true;
  }
  return false;
}

// Reserves the estimated size: a growing string is briefly in memory twice, whereas reserved pages
// cost nothing. IDs are random, so any run of tasks in ID order is a fair sample.
void SnapshotWriter::ReserveForTasks(std::size_t sample_bytes, std::size_t sample_tasks) {
  constexpr std::size_t kLeastSample = 256;
  constexpr std::size_t kMostReserved = std::size_t{2} << 30;
  if (sample_tasks < kLeastSample || std::exchange(reserved_, true)) return;
  const std::size_t expected = sample_bytes * root_.table(Table::kTask).size() / sample_tasks;
  out_.reserve(out_.size() + std::min(expected + expected / 4, kMostReserved));
}

}  // namespace swarm::store
