// A compact encoding of plain structures, for programs that do without protobuf. Backups contain it
// (file_list.h), so it must never change.
//
// A number takes seven bits of each byte. A text or a list follows its length, and the value of a
// variant follows its index. A structure is the sequence of the members that its Fields() ties.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>

namespace swarm::volumes {

template <class Value>
void Encode(const Value& value, std::string* out) {
  if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
    auto left = static_cast<std::uint64_t>(value);
    for (; left >= 0x80; left >>= 7) out->push_back(static_cast<char>(left | 0x80));
    out->push_back(static_cast<char>(left));
  } else if constexpr (std::same_as<Value, std::string>) {
    Encode(value.size(), out);
    out->append(value);
  } else if constexpr (requires { value.Fields(); }) {
    std::apply([&](const auto&... field) { (Encode(field, out), ...); }, value.Fields());
  } else if constexpr (requires { value.index(); }) {
    Encode(value.index(), out);
    std::visit([out](const auto& held) { Encode(held, out); }, value);
  } else {
    Encode(value.size(), out);
    for (const auto& element : value) Encode(element, out);
  }
}

// Removes what it has read from `in`. Returns false if `in` ends too early.
template <class Value>
bool Decode(std::string_view* in, Value* value) {
  if constexpr (std::is_integral_v<Value> || std::is_enum_v<Value>) {
    std::uint64_t number = 0;
    for (int shift = 0; shift < 64 && !in->empty(); shift += 7) {
      const auto byte = static_cast<unsigned char>(in->front());
      in->remove_prefix(1);
      number |= std::uint64_t{byte & 0x7FU} << shift;
      *value = static_cast<Value>(number);
      if (byte < 0x80) return true;
    }
    return false;
  } else if constexpr (requires { value->Fields(); }) {
    return std::apply([&](auto&... field) { return (Decode(in, &field) && ...); }, value->Fields());
  } else if constexpr (requires { value->index(); }) {
    std::size_t index = 0;
    if (!Decode(in, &index)) return false;
    const auto is_next = [&index] { return index-- == 0; };
    return [&]<class... Held>(std::variant<Held...>* variant) {
      return ((is_next() && Decode(in, &variant->template emplace<Held>())) || ...);
    }(value);
  } else {
    std::size_t size = 0;
    if (!Decode(in, &size) || size > in->size()) return false;
    if constexpr (std::same_as<Value, std::string>) {
      value->assign(in->substr(0, size));
      in->remove_prefix(size);
    } else {
      value->resize(size);
      for (auto& element : *value) {
        if (!Decode(in, &element)) return false;
      }
    }
    return true;
  }
}

template <class Value>
std::string Encoded(const Value& value) {
  std::string out;
  Encode(value, &out);
  return out;
}

// Returns nothing unless `in` is exactly one value.
template <class Value>
std::optional<Value> Decoded(std::string_view in) {
  Value value;
  if (!Decode(&in, &value) || !in.empty()) return std::nullopt;
  return value;
}

}  // namespace swarm::volumes
