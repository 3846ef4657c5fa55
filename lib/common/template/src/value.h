// What an expression of a template evaluates to, with Go's types: results and errors name them.
#pragma once

#include <complex>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace swarm::templates {

struct Value;

// The fields of a struct, the entries of a map from texts, sorted by key, or the items of a list,
// which have no names.
struct Members {
  bool is_map = false;
  std::string type;
  std::vector<std::pair<std::string, Value>> entries;
  bool is_list = false;

  const Value* Find(std::string_view name) const;
};

struct Value {
  using Nil = std::monostate;
  using Byte = std::uint8_t;  // of a text, as "index" gives it
  using Complex = std::complex<double>;
  using Text = std::shared_ptr<const std::string>;  // shared, so that copies cost nothing
  std::variant<Nil, bool, std::int64_t, Byte, double, Complex, Text, std::shared_ptr<const Members>>
      of;
  bool is_pointer = false;  // to the members

  bool is_nil() const { return std::holds_alternative<Nil>(of); }
  const std::string* text() const {
    auto* found = std::get_if<Text>(&of);
    return found ? found->get() : nullptr;
  }
  const std::int64_t* number() const { return std::get_if<std::int64_t>(&of); }
  const Byte* byte() const { return std::get_if<Byte>(&of); }
  const Members* members() const {
    auto* found = std::get_if<std::shared_ptr<const Members>>(&of);
    return found ? found->get() : nullptr;
  }
  // What a pointer points to; other values as they are.
  Value Pointee() const;
  // Whether {{if}} takes the branch: neither nil, false, 0 nor empty.
  bool Truth() const;
  // "string", "map[string]string"; empty for nil.
  std::string Type() const;
};

Value MakeText(std::string text);
// `type` is the name of the struct; without one it is made of its fields.
Value MakeStruct(std::vector<std::pair<std::string, Value>> fields, std::string type = {});

}  // namespace swarm::templates
