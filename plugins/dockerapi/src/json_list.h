// Writes the messages of a long list as Docker's JSON.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "json_message.h"

namespace swarm::dockerapi {

// The messages of a list often share the value of one large field, such as a task's spec. This
// writer caches the JSON of that field's values, in bounded memory. Threading: one user at a time.
class ListItemWriter {
 public:
  // `shared_field` is the number of the cached field. It must be a message that `shape` always
  // writes, under a key of its own.
  ListItemWriter(const google::protobuf::Descriptor& type, const Shape& shape, int shared_field)
      : type_(type), shape_(shape), shared_field_(shared_field) {}

  // Appends the message as ObjectWriter::Fields would write it.
  void Append(const WireMessage& message, std::string& out);

 private:
  const google::protobuf::Descriptor& type_;
  const Shape shape_;
  const int shared_field_;
  std::map<std::string, std::string, std::less<>> cached_json_;  // JSON, by the encoded value
  std::size_t cached_bytes_ = 0;
};

}  // namespace swarm::dockerapi
