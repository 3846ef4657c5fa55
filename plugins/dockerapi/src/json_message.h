// Converts between the cluster's messages and Docker's JSON. One table serves both directions.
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

// The fields of an object. The array must have static storage, because writers cache by its
// address.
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
  kAlways,  // written even when empty
  kHidden,  // accepted in requests, but never written
};

enum class Form : unsigned char {
  kUsual,
  kJson,  // the string holds options of a mount as JSON
  kText,  // the bytes are text, not base64
};

// Maps a JSON field to a message field. If `message` and `shape` are both empty, the JSON field
// always has the text in `missing`.
struct Field {
  // The name in JSON. If empty, the fields of `shape` are inlined in the enclosing object.
  std::string_view json;
  // The name in the message. If empty, `shape` describes the enclosing message itself.
  std::string_view message;
  Presence presence = Presence::kIfSet;
  Shape shape = {};  // for fields of message type
  // The word that is assumed when reading a missing or empty enum. If empty, the enum keeps its
  // first value.
  std::string_view missing = "";
  Form form = Form::kUsual;
  // If set, this function writes the field from the enclosing message. It writes the key too, and
  // may omit the field.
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
  // Key and QuotedKey write a key, and return the output for the caller to append the value. The
  // argument of QuotedKey already has its quotes and colon.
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

// Finds a field, ignoring case as Docker does. Returns null if the field is missing or JSON null.
const Json* FindField(const Json& object, std::string_view name);
// Returns the string field, or "" if it is missing or not a string.
std::string TextIn(const Json& object, std::string_view name);
// Returns the number field, clamped to the range of the result, or 0 if it is missing or not a
// number.
std::int64_t NumberIn(const Json& object, std::string_view name);
// AmountIn is NumberIn clamped to [0, most], for sizes and counts that are summed.
inline constexpr std::int64_t kLargestAmount = std::int64_t{1} << 50;
std::int64_t AmountIn(const Json& object, std::string_view name,
                      std::int64_t most = kLargestAmount);
// Reads JSON into a message, ignoring unknown fields and the case of names. InvalidArgument names
// the wrong field.
Status Read(const Json& json, const Shape& shape, Message* out);

// Returns whether the type is a wrapper such as UInt64Value, which JSON shows as its only field.
bool IsWrapper(const google::protobuf::Descriptor& type);

// Returns Docker's word for an enum value, such as "start-first".
std::string WordOf(const google::protobuf::EnumValueDescriptor& value);
// Returns the enum value for one of Docker's words, or null if the word is unknown.
const google::protobuf::EnumValueDescriptor* ValueOf(const google::protobuf::EnumDescriptor& type,
                                                     std::string_view word);

}  // namespace swarm::dockerapi
