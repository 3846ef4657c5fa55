#include "functions.h"

#include <cstdint>
#include <string>

#include "bad.h"
#include "compare.h"
#include "escape.h"
#include "format.h"
#include "printf.h"

namespace swarm::templates {
namespace {

using Arguments = std::vector<Value>;

// A position in a text that is `size` long.
Result<std::size_t> Position(const Value& value, std::size_t size) {
  if (value.is_nil()) return Bad("cannot index slice/array with nil");
  const std::int64_t* number = value.number();
  if (!number && !value.byte()) return Bad("cannot index slice/array with type " + value.Type());
  const std::int64_t position = number ? *number : *value.byte();
  if (position < 0 || static_cast<std::uint64_t>(position) > size) {
    return Bad("index out of range: " + std::to_string(position));
  }
  return static_cast<std::size_t>(position);
}

Result<Value> Element(const Value& value, const Value& index) {
  if (const std::string* text = value.text()) {
    SWARM_ASSIGN_OR_RETURN(const std::size_t position, Position(index, text->size()));
    if (position == text->size()) return Bad("reflect: string index out of range");
    return Value{static_cast<Value::Byte>((*text)[position])};
  }
  const Members* members = value.members();
  if (members && members->is_list) {
    SWARM_ASSIGN_OR_RETURN(const std::size_t position, Position(index, members->entries.size()));
    if (position < members->entries.size()) return members->entries[position].second;
    return Bad("reflect: slice index out of range");
  }
  if (!members || !members->is_map)
    return Bad("can't index item of type " + value.Pointee().Type());
  if (index.is_nil()) return Bad("value is nil; should be of type string");
  if (!index.text()) return Bad("value has type " + index.Type() + "; should be string");
  const Value* found = members->Find(*index.text());
  // An absent key gives the zero value, unlike a field.
  return found ? *found : MakeText("");
}

Result<Value> Index(const Arguments& arguments) {
  Value value = arguments[0];
  if (value.is_nil()) return Bad("index of untyped nil");
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    SWARM_ASSIGN_OR_RETURN(value, Element(value, arguments[i]));
  }
  return value;
}

Result<Value> Length(const Arguments& arguments) {
  const Value& value = arguments[0];
  if (value.is_nil()) return Bad("reflect: call of reflect.Value.Type on zero Value");
  if (value.text()) return Value{static_cast<std::int64_t>(value.text()->size())};
  const Members* members = value.members();
  if (!members || !(members->is_map || members->is_list)) {
    return Bad("len of type " + value.Pointee().Type());
  }
  return Value{static_cast<std::int64_t>(members->entries.size())};
}

// slice x 1 2: x[1:2]
Result<Value> Slice(const Arguments& arguments) {
  if (arguments[0].is_nil()) return Bad("slice of untyped nil");
  const std::size_t count = arguments.size() - 1;
  if (count > 3) return Bad("too many slice indexes: " + std::to_string(count));
  const std::string* text = arguments[0].text();
  if (!text) return Bad("can't slice item of type " + arguments[0].Type());
  if (count == 3) return Bad("cannot 3-index slice a string");
  std::size_t ends[] = {0, text->size()};
  for (std::size_t i = 0; i < count; ++i) {
    SWARM_ASSIGN_OR_RETURN(ends[i], Position(arguments[i + 1], text->size()));
  }
  if (ends[0] > ends[1]) {
    return Bad("invalid slice index: " + std::to_string(ends[0]) + " > " + std::to_string(ends[1]));
  }
  return MakeText(text->substr(ends[0], ends[1] - ends[0]));
}

Result<std::string> Print(const Arguments& arguments, bool line) {
  Formatter out(kMaxText);
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const bool texts = arguments[i].text() || (i > 0 && arguments[i - 1].text());
    if (i > 0 && (line || !texts)) out.Write(" ");
    out.Show(arguments[i], "v");
  }
  if (line) out.Write("\n");
  return out.Take();
}

template <bool line>
Result<Value> Printed(const Arguments& arguments) {
  SWARM_ASSIGN_OR_RETURN(std::string out, Print(arguments, line));
  return MakeText(std::move(out));
}

// The functions that escape show pointers and nil as {{print}} does not.
template <std::string (*escape)(std::string_view)>
Result<Value> Escaped(const Arguments& arguments) {
  Arguments shown;
  for (const Value& value : arguments) {
    shown.push_back(value.is_nil() ? MakeText("<no value>") : value.Pointee());
  }
  SWARM_ASSIGN_OR_RETURN(const std::string plain, Print(shown, false));
  return MakeText(escape(plain));
}

Result<Value> Format(const Arguments& arguments) {
  SWARM_ASSIGN_OR_RETURN(std::string out, Printf(arguments, kMaxText));
  return MakeText(std::move(out));
}

Result<Value> Not(const Arguments& arguments) { return Value{!arguments[0].Truth()}; }

Result<Value> Join(const Arguments& arguments) {
  if (arguments.empty()) return Bad("runtime error: slice bounds out of range [1:0]");
  Formatter out(kMaxText);
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    if (i > 1) out.Write(*arguments[0].text());
    out.Write(*arguments[i].text());
  }
  SWARM_ASSIGN_OR_RETURN(std::string joined, out.Take());
  return MakeText(std::move(joined));
}

using Texts = Function::Texts;

constexpr Function kFunctions[] = {
    {"and", 1, true, Texts::kNone, nullptr},
    {"call", 1, true, Texts::kNone, nullptr},
    {"config", 1, false, Texts::kAll, nullptr},
    {"env", 1, false, Texts::kAll, nullptr},
    {"eq", 1, true, Texts::kNone, Equal},
    {"ge", 2, false, Texts::kNone, GreaterOrEqual},
    {"gt", 2, false, Texts::kNone, Greater},
    {"html", 0, true, Texts::kNone, Escaped<EscapeHtml>},
    {"index", 1, true, Texts::kNone, Index},
    {"join", 0, true, Texts::kAll, Join},
    {"js", 0, true, Texts::kNone, Escaped<EscapeJavaScript>},
    {"le", 2, false, Texts::kNone, LessOrEqual},
    {"len", 1, false, Texts::kNone, Length},
    {"lt", 2, false, Texts::kNone, Less},
    {"ne", 2, false, Texts::kNone, NotEqual},
    {"not", 1, false, Texts::kNone, Not},
    {"or", 1, true, Texts::kNone, nullptr},
    {"print", 0, true, Texts::kNone, Printed<false>},
    {"printf", 1, true, Texts::kFirst, Format},
    {"println", 0, true, Texts::kNone, Printed<true>},
    {"secret", 1, false, Texts::kAll, nullptr},
    {"slice", 1, true, Texts::kNone, Slice},
    {"urlquery", 0, true, Texts::kNone, Escaped<EscapeQuery>},
};

}  // namespace

const Function* FindFunction(std::string_view name) {
  for (const Function& function : kFunctions) {
    if (function.name == name) return &function;
  }
  return nullptr;
}

}  // namespace swarm::templates
