// Writes the many messages of a list as Docker's JSON.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "json_message.h"

namespace swarm::dockerapi {

// Many of the messages have the same value in one large field, so it remembers the text of those
// values, in bounded memory. Threading: one user at a time.
class ListItemWriter {
 public:
  // `shared_field` is the number of that field: a message that `shape` always shows under a name.
  ListItemWriter(const google::protobuf::Descriptor& type, const Shape& shape, int shared_field)
      : type_(type), shape_(shape), shared_field_(shared_field) {}

  // Appends what ObjectWriter::Fields makes of the message.
  void Append(const WireMessage& message, std::string& out);

 private:
  const google::protobuf::Descriptor& type_;
  const Shape shape_;
  const int shared_field_;
  std::map<std::string, std::string, std::less<>> texts_;  // by the bytes of the value
  std::size_t remembered_bytes_ = 0;
};

}  // namespace swarm::dockerapi
