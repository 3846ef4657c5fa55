// Decodes tasks from protobuf's wire format, without building a message for each task first.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "swarm/task.h"

namespace swarm::task_wire {

// Tasks whose spec, service annotations or endpoint have equal bytes share that part. The cache of
// parts is bounded, and holds only weak references.
// Threading: one user at a time.
class TaskReader {
 public:
  // Returns the same task as TaskFromProto would, or null if `bytes` are not a valid task message.
  TaskPtr Read(std::string_view bytes);

 private:
  template <class M>
  class PartCache {
   public:
    // Returns null if `bytes` are not a valid message of type M.
    std::shared_ptr<const M> Get(std::string_view bytes);

   private:
    struct Hash : std::hash<std::string_view> {
      using is_transparent = void;  // NOLINT(readability-identifier-naming)
    };

    void DropExpired();

    std::unordered_map<std::string, std::weak_ptr<const M>, Hash, std::equal_to<>> known_;
    std::size_t bytes_ = 0;
    std::size_t bytes_in_use_ = 0;  // `bytes_` after expired parts were last dropped
  };

  // ReadUsual is the fast path, and returns null for unusual input. ReadAny uses protobuf's parser.
  TaskPtr ReadUsual(std::string_view bytes);
  TaskPtr ReadAny(std::string_view bytes);

  PartCache<pb::TaskSpec> specs_;
  PartCache<pb::Annotations> annotations_;
  PartCache<pb::Endpoint> endpoints_;
};

}  // namespace swarm::task_wire
