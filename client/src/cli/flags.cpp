#include "cli/flags.h"

#include <algorithm>
#include <utility>

#include "cli/errors.h"
#include "cli/pairs.h"
#include "gotext/gotext.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

Result<bool> ParseBool(std::string_view text) {
  for (const char* yes : {"1", "t", "T", "TRUE", "true", "True"}) {
    if (text == yes) return true;
  }
  for (const char* no : {"0", "f", "F", "FALSE", "false", "False"}) {
    if (text == no) return false;
  }
  return Bad("strconv.ParseBool: parsing " + gotext::Quote(text) + ": invalid syntax");
}

std::string TypeWord(FlagKind kind) {
  switch (kind) {
    case FlagKind::kBool:
      return "";
    case FlagKind::kString:
    case FlagKind::kRepeated:
      return " string";
    case FlagKind::kStrings:
    case FlagKind::kTexts:
    case FlagKind::kPairs:
      return " strings";
    case FlagKind::kInt:
      return " int";
    case FlagKind::kUint:
      return " uint";
    case FlagKind::kDuration:
      return " duration";
  }
  return "";
}

std::string Spellings(const FlagSpec& spec) {
  return spec.shorthand ? std::string("-") + spec.shorthand + ", --" + spec.name : "--" + spec.name;
}

std::string DefaultNote(const FlagSpec& spec) {
  if (spec.default_text.empty()) return "";
  return " (default " +
         (spec.kind == FlagKind::kString ? gotext::Quote(spec.default_text) : spec.default_text) +
         ")";
}

constexpr const char* kDurationHint =
    "\nhint: a duration is written like 500ms, 30s, 10m or 1h30m; a day is 24h";
constexpr const char* kListHint =
    "\nhint: put a list item that contains a comma or a quote in double quotes, and double the "
    "quotes inside it: '\"say \"\"hi\"\"\"'";

// One occurrence of a flag that takes a list.
Result<std::vector<std::string>> ParseList(FlagKind kind, const std::string& text) {
  if (kind == FlagKind::kRepeated) return std::vector<std::string>{text};
  auto out = kind == FlagKind::kPairs ? ParsePairs(text) : ParseCsv(text);
  if (!out.ok()) return Bad(out.status().message() + kListHint);
  if (kind == FlagKind::kStrings) {
    for (std::string& word : *out) word = Trim(word);
  }
  return out;
}

// `list`: the entries of `text`, if the flag takes several.
Status CheckValueNotBlank(const FlagSpec& spec, const std::string& text,
                          const std::vector<std::string>& list) {
  if (spec.kind == FlagKind::kTexts) return Status::Ok();
  const bool pairs = spec.kind == FlagKind::kPairs;
  if (text.empty() && (spec.may_be_empty || pairs)) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the value", text));
  for (const std::string& entry : list) {
    SWARM_RETURN_IF_ERROR(pairs ? CheckNotBlank("a name", entry.substr(0, entry.find('=')))
                                : CheckNotBlank("an entry", entry));
  }
  return Status::Ok();
}

// Looks at the argument `at` from `offset` on, or at the next argument if nothing is left there.
bool CountFollows(const std::vector<std::string>& arguments, std::size_t at, std::size_t offset) {
  std::string_view value = std::string_view(arguments[at]).substr(offset);
  if (value.empty() && at + 1 < arguments.size()) value = arguments[at + 1];
  if (value.starts_with('=')) value.remove_prefix(1);
  return value == "all" || (!value.empty() && value.find_first_not_of("0123456789") == value.npos);
}

const std::string& KeyOf(const FlagSpec& spec) { return spec.key.empty() ? spec.name : spec.key; }

}  // namespace

void AllowEmpty(std::initializer_list<std::string_view> names, std::vector<FlagSpec>* specs) {
  for (FlagSpec& spec : *specs) {
    if (std::ranges::find(names, spec.name) != names.end()) spec.may_be_empty = true;
  }
}

Status CheckNotBlank(const std::string& what, std::string_view text) {
  if (!IsBlank(text)) return Status::Ok();
  return Bad(what +
             " is empty or blank; if it comes from a variable, check that the variable is set");
}

Status CheckText(const std::string& text) {
  if (gotext::IsUtf8(text)) return Status::Ok();
  return Bad(gotext::Quote(text) + " is not UTF-8 text; the cluster stores only UTF-8");
}

Flags::Flags(std::vector<FlagSpec> specs) : specs_(std::move(specs)) {}

void Flags::Shadow(const std::vector<FlagSpec>& specs) {
  specs_.insert_range(specs_.begin(), specs);
}

void Flags::Inherit(const Flags& other, const std::vector<FlagSpec>& specs) {
  for (const FlagSpec& spec : specs) {
    const auto found = other.given_.find(KeyOf(spec));
    if (found == other.given_.end()) continue;
    given_.insert(*found);
    if (other.implied_.contains(found->first)) implied_.insert(found->first);
  }
}

const FlagSpec* Flags::Find(std::string_view name) const {
  const auto found = std::find_if(specs_.begin(), specs_.end(), [name](const FlagSpec& s) {
    return s.name == name || std::find(s.aliases.begin(), s.aliases.end(), name) != s.aliases.end();
  });
  return found == specs_.end() ? nullptr : &*found;
}

const FlagSpec* Flags::Find(char shorthand) const {
  const auto found = std::find_if(specs_.begin(), specs_.end(), [shorthand](const FlagSpec& s) {
    return s.shorthand == shorthand;
  });
  return found == specs_.end() ? nullptr : &*found;
}

Status Flags::Set(const FlagSpec& spec, const std::string& text) {
  // The names of files are theirs.
  if (spec.completes != Completes::kFiles) SWARM_RETURN_IF_ERROR(CheckText(text));
  Value value;
  value.text = text;
  Status status;
  const auto number = [&](auto parsed) {
    status = parsed.status();
    if (parsed.ok()) value.number = static_cast<std::int64_t>(*parsed);
  };
  switch (spec.kind) {
    case FlagKind::kString:
      status = CheckValueNotBlank(spec, text, {});
      break;
    case FlagKind::kBool:
      number(ParseBool(text));
      break;
    case FlagKind::kInt:
      number(ParseInt(text, 0, 64));
      break;
    case FlagKind::kUint:
      number(ParseUint(text, 0, 64));
      break;
    case FlagKind::kDuration: {
      const auto parsed = gotext::ParseDuration(text);
      status = parsed.ok() ? Status::Ok() : Bad(parsed.status().message() + kDurationHint);
      if (parsed.ok() && *parsed < Duration(0)) status = Bad("a duration cannot be negative");
      if (parsed.ok()) value.number = parsed->count();
      break;
    }
    case FlagKind::kRepeated:
    case FlagKind::kStrings:
    case FlagKind::kTexts:
    case FlagKind::kPairs: {
      const auto parsed = ParseList(spec.kind, text);
      status = parsed.ok() ? CheckValueNotBlank(spec, text, *parsed) : parsed.status();
      if (status.ok()) {
        value.list = std::move(given_[KeyOf(spec)].list);
        value.list.insert(value.list.end(), parsed->begin(), parsed->end());
      }
      break;
    }
  }
  if (!status.ok()) {
    return Bad("invalid argument " + gotext::Quote(text) + " for " +
               gotext::Quote(Spellings(spec)) + " flag: " + status.message());
  }
  given_[KeyOf(spec)] = std::move(value);
  return Status::Ok();
}

Status Flags::Parse(std::vector<std::string>& arguments, std::size_t words) {
  // The words gather at the front, so that thousands of flags need one erasure.
  std::size_t kept = 0;
  std::size_t at = 0;
  Status status;
  for (bool ended = false; !ended && at < arguments.size(); ++at) {
    const std::string& argument = arguments[at];
    if (argument.size() < 2 || argument[0] != '-') {
      ended = kept == words;
      arguments[kept++] = argument;
    } else if (argument == "--") {
      ended = true;
    } else {
      status = argument[1] == '-' ? ParseLong(arguments, at) : ParseShort(arguments, at);
      if (!status.ok()) break;
    }
  }
  arguments.erase(arguments.begin() + static_cast<std::ptrdiff_t>(kept),
                  arguments.begin() + static_cast<std::ptrdiff_t>(at));
  return status;
}

// Both move `at` to the last argument that belongs to the flag.
Status Flags::ParseLong(const std::vector<std::string>& arguments, std::size_t& at) {
  const std::string& argument = arguments[at];
  const auto equal = argument.find('=');
  const std::string name = argument.substr(2, equal == std::string::npos ? equal : equal - 2);
  if (name.empty() || name[0] == '-') return Bad("bad flag syntax: " + argument);
  const FlagSpec* spec = Find(name);
  if (!spec) return Bad("unknown flag: --" + name + Nearest(name));
  if (equal != std::string::npos) return Set(*spec, argument.substr(equal + 1));
  if (spec->kind == FlagKind::kBool) return Set(*spec, "true");
  if (at + 1 >= arguments.size()) return Bad("flag needs an argument: --" + name);
  return Set(*spec, arguments[++at]);
}

Status Flags::ParseShort(const std::vector<std::string>& arguments, std::size_t& at) {
  const std::string& argument = arguments[at];
  const std::string letters = argument.substr(1);
  for (std::size_t i = 0; i < letters.size(); ++i) {
    const FlagSpec* spec = Find(letters[i]);
    if (spec && spec->shorthand_needs_count && !CountFollows(arguments, at, i + 2)) {
      const auto hidden = std::ranges::find(spec + 1, std::to_address(specs_.cend()), letters[i],
                                            &FlagSpec::shorthand);
      if (hidden != std::to_address(specs_.cend())) spec = hidden;
    }
    const std::string quoted = std::string("'") + letters[i] + "' in " + "-" + letters.substr(i);
    if (!spec) return Bad("unknown shorthand flag: " + quoted);
    if (i + 1 < letters.size() && letters[i + 1] == '=') return Set(*spec, letters.substr(i + 2));
    if (spec->kind == FlagKind::kBool) {
      SWARM_RETURN_IF_ERROR(Set(*spec, "true"));
      continue;
    }
    if (i + 1 < letters.size()) return Set(*spec, letters.substr(i + 1));
    if (at + 1 >= arguments.size()) return Bad("flag needs an argument: " + quoted);
    return Set(*spec, arguments[++at]);
  }
  return Status::Ok();
}

bool Flags::Given(std::string_view name) const { return given_.find(name) != given_.end(); }
bool Flags::Bool(std::string_view name) const { return Int(name) != 0; }

std::string Flags::String(std::string_view name) const {
  const auto found = given_.find(name);
  if (found != given_.end()) return found->second.text;
  const auto spec = std::ranges::find(specs_, name, KeyOf);
  return spec == specs_.end() ? std::string() : spec->default_text;
}

std::vector<std::string> Flags::Strings(std::string_view name) const {
  const auto found = given_.find(name);
  return found == given_.end() ? std::vector<std::string>() : found->second.list;
}

std::int64_t Flags::Int(std::string_view name) const {
  const auto found = given_.find(name);
  return found == given_.end() ? 0 : found->second.number;
}

std::uint64_t Flags::Uint(std::string_view name) const {
  return static_cast<std::uint64_t>(Int(name));
}

Duration Flags::Time(std::string_view name) const { return Duration(Int(name)); }

std::string Flags::Nearest(std::string_view name) const {
  std::vector<std::string> names;
  for (const FlagSpec& spec : specs_) names.push_back(spec.name);
  const auto near = NearWords(name, names);
  return near.empty() ? "" : "\ndid you mean --" + Join(near, " or --") + "?";
}

std::string FormatFlags(std::vector<FlagSpec> specs, const std::string& title) {
  const auto left = [](const FlagSpec& s) {
    return (s.shorthand ? "  " : "      ") + Spellings(s) + TypeWord(s.kind);
  };
  std::size_t width = 0;
  std::vector<std::string> groups{""};
  for (const FlagSpec& s : specs) {
    width = std::max(width, left(s).size());
    if (std::find(groups.begin(), groups.end(), s.group) == groups.end()) groups.push_back(s.group);
  }
  std::stable_sort(specs.begin(), specs.end(),
                   [](const FlagSpec& a, const FlagSpec& b) { return a.name < b.name; });
  std::string out;
  for (const std::string& group : groups) {
    std::string lines;
    for (const FlagSpec& s : specs) {
      if (s.group != group) continue;
      std::string line = left(s);
      line.resize(width + 3, ' ');
      lines += line + s.help + DefaultNote(s) + "\n";
    }
    if (!lines.empty()) out += "\n" + (group.empty() ? title : group) + ":\n" + lines;
  }
  return out;
}

}  // namespace swarm::ctl
