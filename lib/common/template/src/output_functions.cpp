// The functions that Docker adds for --format.
#include <algorithm>
#include <cstdint>
#include <string>

#include "bad.h"
#include "base/json.h"
#include "base/strings.h"
#include "format.h"
#include "functions.h"
#include "gotext/runes.h"

namespace swarm::templates {
namespace {

using Arguments = std::vector<Value>;
using Json = nlohmann::json;

template <std::string (*change)(std::string_view)>
Result<Value> Changed(const Arguments& arguments) {
  return MakeText(change(*arguments[0].text()));
}

Result<Value> Title(const Arguments& arguments) {
  std::string text = *arguments[0].text();
  bool begins = true;
  for (char& c : text) {
    if (begins) c = base::ToUpper({&c, 1})[0];
    begins = c == ' ' || c == '\t' || c == '\n';
  }
  return MakeText(std::move(text));
}

// join LIST SEPARATOR
Result<Value> JoinList(const Arguments& arguments) {
  const Members* list = arguments[0].members();
  const std::string* separator = arguments[1].text();
  if (!list || !list->is_list || !separator) return Bad("join takes a list and a text");
  std::string out;
  for (const auto& [name, item] : list->entries) {
    if (&item != &list->entries.front().second) out += *separator;
    out += TextOf(item);
  }
  return MakeText(std::move(out));
}

// split TEXT SEPARATOR
Result<Value> Split(const Arguments& arguments) {
  const std::string& text = *arguments[0].text();
  const std::string& separator = *arguments[1].text();
  if (separator.empty()) return Bad("split takes a separator that is not empty");
  Members list{false, "[]string", {}, true};
  for (std::size_t from = 0;;) {
    const std::size_t to = text.find(separator, from);
    list.entries.emplace_back("", MakeText(text.substr(from, to - from)));
    if (to == text.npos) break;
    from = to + separator.size();
  }
  return Value{std::make_shared<const Members>(std::move(list))};
}

// truncate TEXT LENGTH
Result<Value> Truncate(const Arguments& arguments) {
  const std::string* text = arguments[0].text();
  const std::int64_t* length = arguments[1].number();
  if (!text || !length || *length < 0) return Bad("truncate takes a text and a length");
  return MakeText(std::string(gotext::FirstRunes(*text, static_cast<std::size_t>(*length))));
}

// pad TEXT BEFORE AFTER
Result<Value> Pad(const Arguments& arguments) {
  const std::string* text = arguments[0].text();
  const std::int64_t* before = arguments[1].number();
  const std::int64_t* after = arguments[2].number();
  if (!text || !before || !after) return Bad("pad takes a text and two numbers of spaces");
  if (text->empty()) return MakeText("");
  const auto spaces = [](std::int64_t count) {
    constexpr std::int64_t kMost = 1000;
    return std::string(static_cast<std::size_t>(std::clamp<std::int64_t>(count, 0, kMost)), ' ');
  };
  return MakeText(spaces(*before) + *text + spaces(*after));
}

Json JsonOf(const Value& value) {
  if (const bool* truth = std::get_if<bool>(&value.of)) return *truth;
  if (value.number()) return *value.number();
  if (const double* real = std::get_if<double>(&value.of)) return *real;
  if (value.text()) return *value.text();
  const Members* members = value.members();
  if (!members) return value.is_nil() ? Json() : Json(TextOf(value));
  Json out = members->is_list ? Json::array() : Json::object();
  for (const auto& [name, entry] : members->entries) {
    if (members->is_list) {
      out.push_back(JsonOf(entry));
    } else {
      out[name] = JsonOf(entry);
    }
  }
  return out;
}

Result<Value> ToJson(const Arguments& arguments) {
  return MakeText(base::WriteJson(JsonOf(arguments[0])));
}

using Texts = Function::Texts;

constexpr Function kOutputFunctions[] = {
    {"join", 2, false, Texts::kNone, JoinList},
    {"json", 1, false, Texts::kNone, ToJson},
    {"lower", 1, false, Texts::kAll, Changed<base::ToLower>},
    {"pad", 3, false, Texts::kNone, Pad},
    {"split", 2, false, Texts::kAll, Split},
    {"title", 1, false, Texts::kAll, Title},
    {"truncate", 2, false, Texts::kNone, Truncate},
    {"upper", 1, false, Texts::kAll, Changed<base::ToUpper>},
};

}  // namespace

const Function* FindOutputFunction(std::string_view name) {
  for (const Function& function : kOutputFunctions) {
    if (function.name == name) return &function;
  }
  return FindFunction(name);
}

}  // namespace swarm::templates
