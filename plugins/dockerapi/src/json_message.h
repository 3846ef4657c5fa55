// Messages of the cluster as Docker's JSON, and back. Tables name each field once for both ways.
#pragma once

#include <google/protobuf/message.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "request.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

using Json = nlohmann::json;
using google::protobuf::Message;

struct Field;
class ObjectWriter;
class WireMessage;

// The fields of an object. The array must have static storage, because writers remember it.
class Shape {
 public:
  constexpr Shape() = default;
  template <std::size_t kCount>
  constexpr Shape(const Field (&fields)[kCount])  // NOLINT(google-explicit-constructor)
      : begin_(fields), end_(fields + kCount) {}
  constexpr const Field* begin() const { return begin_; }
  constexpr const Field* end() const { return end_; }
  constexpr bool empty() const { return begin_ == end_; }

 private:
  const Field* begin_ = nullptr;
  const Field* end_ = nullptr;
};

enum class Presence : unsigned char {
  kIfSet,   // left out when empty
  kAlways,  // written in any case
  kHidden,  // read, and never shown
};

enum class Form : unsigned char {
  kUsual,
  kJson,  // the string holds options of a mount as JSON
  kText,  // the bytes are text, not base64
};

// A field without `message` and `shape` always has the text `missing`.
struct Field {
  // The name in JSON. Empty: the fields of `shape` stand in the object around them.
  std::string_view json;
  // The name in the message. Empty: `shape` is about this message itself.
  std::string_view message;
  Presence presence = Presence::kIfSet;
  Shape shape = {};  // of messages
  // The word for one that is missing or empty. Empty: the first one.
  std::string_view missing = "";
  Form form = Form::kUsual;
  // If it is set, it writes the field of the enclosing message, with its key or not at all.
  void (*write)(const WireMessage& message, ObjectWriter& out) = nullptr;
};

// Appends one JSON object to a text. The destructor closes it.
class ObjectWriter {
 public:
  explicit ObjectWriter(std::string& out) : out_(out) { out_ += '{'; }
  ~ObjectWriter() { out_ += '}'; }
  ObjectWriter(const ObjectWriter&) = delete;
  ObjectWriter& operator=(const ObjectWriter&) = delete;

  void Fields(const Message& message, const Shape& shape);
  void Fields(const WireMessage& message, const google::protobuf::Descriptor& type,
              const Shape& shape);
  // These return the text, to which the caller appends the value. `key` has quotes and a colon.
  std::string& Key(std::string_view name);
  std::string& QuotedKey(std::string_view key) {
    if (!std::exchange(first_, false)) out_ += ',';
    return out_ += key;
  }
  void Text(std::string_view name, std::string_view value);
  void Number(std::string_view name, std::uint64_t value);
  void Bool(std::string_view name, bool value);
  template <class Map>
  void Texts(std::string_view name, const Map& map) {
    ObjectWriter values(Key(name));
    for (const auto& [key, value] : map) values.Text(key, value);
  }

 private:
  std::string& out_;
  bool first_ = true;
};

// Appends one JSON array to a text. The destructor closes it.
class ArrayWriter {
 public:
  explicit ArrayWriter(std::string& out) : out_(out) { out_ += '['; }
  ~ArrayWriter() { out_ += ']'; }
  ArrayWriter(const ArrayWriter&) = delete;
  ArrayWriter& operator=(const ArrayWriter&) = delete;

  // Returns the text, to which the caller appends the next element.
  std::string& Next() { return std::exchange(first_, false) ? out_ : out_ += ','; }

 private:
  std::string& out_;
  bool first_ = true;
};

void Append(const Message& message, const Shape& shape, std::string& out);

// Parses the body of a request, which must be an object. An empty body is an empty object.
Result<Json> BodyOf(const Request& request);

// Names may differ in case, as some clients write them. Null if there is no such field, or null.
const Json* FindField(const Json& object, std::string_view name);
// Empty if there is no such field, or it is no text.
std::string TextIn(const Json& object, std::string_view name);
// Zero if there is no such field, or it is no number. The nearest one if it does not fit.
std::int64_t NumberIn(const Json& object, std::string_view name);
// The same between zero and `most`, for sizes and counts that are added up.
inline constexpr std::int64_t kLargestAmount = std::int64_t{1} << 50;
std::int64_t AmountIn(const Json& object, std::string_view name,
                      std::int64_t most = kLargestAmount);
// InvalidArgument names the field. Unknown fields are ignored, and names may differ in case.
Status Read(const Json& json, const Shape& shape, Message* out);

// Whether it is a type such as UInt64Value, which JSON shows as its only field.
bool IsWrapper(const google::protobuf::Descriptor& type);

// The word for a value of an enum: "start-first".
std::string WordOf(const google::protobuf::EnumValueDescriptor& value);
// Null if there is none.
const google::protobuf::EnumValueDescriptor* ValueOf(const google::protobuf::EnumDescriptor& type,
                                                     std::string_view word);

}  // namespace swarm::dockerapi
