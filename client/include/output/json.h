// Objects as protobuf's JSON: fields named as in the .proto files and always present, map entries
// in order of their keys, 64-bit numbers and bytes as strings. Registry logins are hidden.
#pragma once

#include <google/protobuf/message.h>

#include <map>
#include <string>

namespace swarm::ctl {

// Writes what protobuf's own printer does, which would take a second for every 10,000 tasks.
// Threading: one thread.
class JsonWriter {
 public:
  JsonWriter();
  ~JsonWriter();
  // Indented, without a newline at the end. Text that is no UTF-8 is repaired: engines report
  // errors in whichever encoding.
  void Append(const google::protobuf::Message& message, std::string& out);

 private:
  struct Shape;
  class Object;

  const Shape* ShapeOf(const google::protobuf::Descriptor* type);

  std::map<const google::protobuf::Descriptor*, Shape> shapes_;
};

std::string ToJson(const google::protobuf::Message& message);

}  // namespace swarm::ctl
