// Serialises one version of the store as a StoreSnapshot, piece by piece.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "swarm/store.h"
#include "task_wire/writer.h"

namespace swarm::backup {

// Threading: one user at a time.
class StorePieces {
 public:
  static Result<StorePieces> Of(const View& view);

  std::size_t objects() const { return messages_.size() + tasks_.size(); }
  bool done() const { return next_ == objects(); }
  // Returns the next objects, about `size` bytes of them.
  std::string Next(std::size_t size);

 private:
  struct Message {
    int field;  // the field number in StoreSnapshot
    MessagePtr object;
  };

  std::vector<Message> messages_;
  std::vector<TaskPtr> tasks_;
  std::size_t next_ = 0;  // an index into `messages_`, followed by `tasks_`
  task_wire::TaskWriter writer_;
};

}  // namespace swarm::backup
