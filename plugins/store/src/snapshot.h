// The whole content as bytes, a StoreSnapshot: what consensus keeps in place of old entries.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "object.h"
#include "root.h"
#include "task_wire/reader.h"
#include "task_wire/writer.h"

namespace swarm::store {

// The objects of each table, at its Root::Place.
using SnapshotObjects = std::array<std::vector<ObjectPtr>, kTableCount>;

// DataLoss if `data` is no snapshot.
Result<SnapshotObjects> ReadSnapshot(std::string_view data, task_wire::TaskReader& tasks);

// Writes a snapshot of one version, some objects at a time.
class SnapshotWriter {
 public:
  explicit SnapshotWriter(Root root) : root_(std::move(root)) {}
  // Writes up to `count` more objects; whether there are more.
  bool Write(std::size_t count);
  std::string Take() { return std::move(out_); }
  const Root& root() const { return root_; }

 private:
  void ReserveForTasks(std::size_t sample_bytes, std::size_t sample_tasks);

  Root root_;
  std::size_t table_ = 0;  // position among the snapshot's fields
  std::string next_id_;    // of the first object of that table that is not written yet
  bool reserved_ = false;
  task_wire::TaskWriter tasks_;
  std::string out_;
};

}  // namespace swarm::store
