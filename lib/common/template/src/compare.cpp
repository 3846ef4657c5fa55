#include "compare.h"

#include <cstdint>
#include <optional>
#include <string>

#include "bad.h"
#include "format.h"

namespace swarm::templates {
namespace {

Status Incompatible() { return Bad("incompatible types for comparison"); }

bool IsBasic(const Value& value) { return !value.is_nil() && !value.members(); }

std::optional<std::int64_t> WholeNumber(const Value& value) {
  if (value.number()) return *value.number();
  if (value.byte()) return *value.byte();
  return std::nullopt;
}

bool IsNil(const Value& value) {
  const Members* members = value.members();
  return value.is_nil() ||
         (members && (members->is_map || members->is_list) && members->entries.empty());
}

bool HasMap(const Members& members) {
  if (members.is_map || members.is_list) return true;
  for (const auto& [name, field] : members.entries) {
    if (field.members() && HasMap(*field.members())) return true;
  }
  return false;
}

// Compares two values of the same kind that are neither nil nor have members.
bool SameBasic(const Value& a, const Value& b) {
  return a.text() && b.text() ? *a.text() == *b.text() : a.of == b.of;
}

// Compares two structs that contain no maps.
bool Same(const Members& a, const Members& b) {
  if (a.type != b.type) return false;
  for (std::size_t i = 0; i < a.entries.size(); ++i) {
    const Value& left = a.entries[i].second;
    const Value& right = b.entries[i].second;
    const bool same =
        left.members() ? Same(*left.members(), *right.members()) : SameBasic(left, right);
    if (!same) return false;
  }
  return true;
}

// Compares two values, each of which is nil, a struct, a map or a list.
Result<bool> EqualMembers(const Value& a, const Value& b) {
  const auto kind = [](const Value& value) {
    return value.is_pointer ? 3 : value.members()->is_list ? 2 : value.members()->is_map ? 1 : 0;
  };
  if (!a.is_nil() && !b.is_nil() && kind(a) != kind(b)) {
    return Bad("non-comparable types " + TextOf(a, "s") + ": " + a.Type() + ", " + b.Type() + ": " +
               TextOf(b, "s"));
  }
  if (IsNil(a) || IsNil(b)) return IsNil(a) == IsNil(b);
  if (a.is_pointer) return a.members() == b.members();
  if (HasMap(*b.members())) return Bad("non-comparable type " + TextOf(b, "s") + ": " + b.Type());
  return Same(*a.members(), *b.members());
}

Result<bool> AreEqual(const Value& a, const Value& b) {
  const auto left = WholeNumber(a);
  const auto right = WholeNumber(b);
  if (left && right) return *left == *right;
  if (!IsBasic(a) && !IsBasic(b)) return EqualMembers(a, b);
  if (a.is_nil() || b.is_nil()) return false;
  if (a.of.index() != b.of.index()) return Incompatible();
  return SameBasic(a, b);
}

Result<bool> IsLess(const Value& a, const Value& b) {
  if (!IsBasic(a) || !IsBasic(b)) return Bad("invalid type for comparison");
  const auto left = WholeNumber(a);
  const auto right = WholeNumber(b);
  if (left && right) return *left < *right;
  if (a.of.index() != b.of.index()) return Incompatible();
  if (a.text()) return *a.text() < *b.text();
  const double* real = std::get_if<double>(&a.of);
  if (!real) return Bad("invalid type for comparison");
  return *real < std::get<double>(b.of);
}

Result<bool> IsLessOrEqual(const Value& a, const Value& b) {
  SWARM_ASSIGN_OR_RETURN(const bool less, IsLess(a, b));
  return less ? Result<bool>(true) : AreEqual(a, b);
}

using Comparison = Result<bool> (*)(const Value&, const Value&);

Result<Value> Compare(Comparison compare, const std::vector<Value>& arguments, bool wanted) {
  SWARM_ASSIGN_OR_RETURN(const bool holds, compare(arguments[0], arguments[1]));
  return Value{holds == wanted};
}

}  // namespace

Result<Value> Equal(const std::vector<Value>& arguments) {
  if (arguments.size() < 2) return Bad("missing argument for comparison");
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    SWARM_ASSIGN_OR_RETURN(const bool equal, AreEqual(arguments[0], arguments[i]));
    if (equal) return Value{true};
  }
  return Value{false};
}

Result<Value> NotEqual(const std::vector<Value>& arguments) {
  return Compare(AreEqual, arguments, false);
}
Result<Value> Less(const std::vector<Value>& arguments) { return Compare(IsLess, arguments, true); }
Result<Value> LessOrEqual(const std::vector<Value>& arguments) {
  return Compare(IsLessOrEqual, arguments, true);
}
Result<Value> Greater(const std::vector<Value>& arguments) {
  return Compare(IsLessOrEqual, arguments, false);
}
Result<Value> GreaterOrEqual(const std::vector<Value>& arguments) {
  return Compare(IsLess, arguments, false);
}

}  // namespace swarm::templates
