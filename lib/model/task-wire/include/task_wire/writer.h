// Encodes tasks in protobuf's wire format, without building a message for each task first.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>

#include "swarm/task.h"

namespace swarm::task_wire {

// Caches the encoded parts that tasks share. The cache is bounded, and holds only weak references.
// Threading: one user at a time.
class TaskWriter {
 public:
  // Appends `task` as the field with this number. The bytes are those of TaskToProto(task) in
  // protobuf's deterministic serialisation.
  void Append(int field, const Task& task, std::string& out);

 private:
  struct CachedPart {
    std::weak_ptr<const void> part;  // if expired, another part may have the same address by now
    std::string bytes;               // the encoded field, including its tag and length
  };

  template <class M>
  void AppendShared(int field, const std::shared_ptr<const M>& part, std::string& out);

  std::unordered_map<const void*, CachedPart> cache_;
  std::size_t cache_bytes_ = 0;
};

}  // namespace swarm::task_wire
