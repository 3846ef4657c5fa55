// The subset of msgpack that gossip members use. It follows the old specification, in which text
// and bytes share the type "raw". A struct is a map whose keys are the field names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace swarm::gossip {

// Appends values to a string.
class Packer {
 public:
  explicit Packer(std::string* out) : out_(*out) {}
  void Map(std::size_t fields);  // begins a map of at most 15 fields
  void Raw(std::string_view bytes);
  void Number(std::uint32_t value);
  void Bool(bool value);

 private:
  void BigEndian(std::uint64_t value, int bytes);
  std::string& out_;
};

// Reads from untrusted bytes, which must outlive it. Stop reading after the first error.
class Unpacker {
 public:
  explicit Unpacker(std::string_view bytes) : rest_(bytes) {}

  // Calls `field` with each field's name. `field` must read the value or Skip it.
  bool Struct(const std::function<bool(std::string_view name)>& field);
  bool Raw(std::string_view* out);  // nil gives an empty string
  bool Number(std::uint64_t* out);  // accepts any integer type, but no negative value
  bool Bool(bool* out);
  bool Skip() { return Skip(0); }

  std::string_view rest() const { return rest_; }
  // Reads `count` raw bytes that are not msgpack.
  bool Take(std::size_t count, std::string_view* out);

 private:
  bool Byte(std::uint8_t* out);
  bool BigEndian(int bytes, std::uint64_t* out);
  bool Length(std::uint8_t tag, std::size_t* out);
  bool Skip(int depth);
  bool SkipMany(std::uint64_t values, int depth);

  std::string_view rest_;
};

}  // namespace swarm::gossip
