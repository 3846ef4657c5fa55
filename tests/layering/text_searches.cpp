#include "text_searches.h"

#include <algorithm>
#include <initializer_list>
#include <regex>
#include <string_view>

namespace swarm::layering {
namespace {

bool HasAny(std::string_view code, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [code](auto part) { return code.find(part) != code.npos; });
}

// Matches an expression that reads an error's text, such as `status.message()` or
// `task.status.err`.
const std::string kField =
    R"((?:\.|->)(?:(?:message|err|error|warning|reason|error_message|debug_error_string)\(\)|)"
    R"(warnings\(\w+\)|(?:err|engine_message|status\.message)\b(?!\()))";
// Matches a variable whose name says that it holds an error's text.
const std::string kNamed = R"(\b(?:message|\w*errors?(?:_output)?|err|reason|why|warning|said))";
const std::string kMethod = R"(\.(?:r?find|starts_with|ends_with|contains|compare)\( ?)";
const std::string kFunction =
    R"(\b(?:(?:Str)?Contains\w*|(?:Starts|Ends)With\w*|Consume(?:Pre|Suf)fix|regex_\w+|)"
    R"((?:Partial|Full)Match|strstr|[Hh]as|Mentions|\w*[Ss]ays)\( ?)";
// Excludes searches for a message's layout, which are allowed: for one character, for ": ", or for
// the line on which the hint begins.
const std::string kNoLayout = R"((?! ?'| ?"\\nhint: "| ?": "))";
const std::string kFixed = R"((?:"[^"]|(?:\w+::)*k[A-Z]|std::strerror))";
// A literal with two English words in a row.
const std::string kPhrase = R"("[^"]*\b[A-Za-z][a-z]+ [a-z]{2,}\b[^"]*")";

bool Searches(const std::string& code) {
  static const std::regex kSearch(
      kField + kMethod + kNoLayout + "|" + kNamed + kMethod + kNoLayout + kFixed + "|" +  //
      "(?:" + kMethod + "|" + kFunction + R"((?:[^"()]*(?:\(\))?, )?|[=!]= ))" + kPhrase + "|" +
      kFunction + R"([\w.>()-]*)" + kField + R"((?![^;]*Phrase::)|)" +  //
      kField + " [=!]= " + kFixed + "|" + R"("[^"]+" [=!]= [\w.>()-]*)" + kField);
  // The expression is slow, and few statements can match.
  const bool searches =
      HasAny(code, {"find(", "_with(", "ontains", "compare(", "With", "Consume", "regex_", "Match(",
                    "strstr(", "as(", "Mentions(", "ays(", "== \"", "!= \"", "\" ==", "\" !="});
  const bool compares =
      HasAny(code, {"==", "!="}) && HasAny(code, {"message", "err", "warning", "reason"});
  return (searches || compares) && std::regex_search(code, kSearch);
}

// Returns the name of a variable that the statement sets to an error's text, or "".
std::string AliasIn(const std::string& code) {
  static const std::regex kAlias(R"((\w+) (?:= (?:\w+\()?[\w.>()-]*)" + kField +
                                 R"(\)?;|: [\w.>()-]*warnings\(\)\)))");
  std::smatch match;
  const bool possible =
      HasAny(code, {"string", "auto"}) && HasAny(code, {"message", "err", "warning", "reason"});
  return possible && std::regex_search(code, match, kAlias) ? match.str(1) : "";
}

bool SearchesAlias(const std::string& code, const std::string& name) {
  return HasAny(code, {name}) &&
         std::regex_search(
             code, std::regex("\\b" + name + "(?:" + kMethod + kNoLayout + "| [=!]= " + kFixed +
                              ")|" + kFunction + name + "\\b(?![^;]*Phrase::)"));
}

}  // namespace

std::vector<std::string> TextSearchesIn(const std::vector<std::string>& lines) {
  std::vector<std::string> out;
  std::vector<std::string> aliases;
  std::string code;
  for (std::size_t number = 1; number <= lines.size(); ++number) {
    const std::string& line = lines[number - 1];
    if (line.starts_with('}')) aliases.clear();
    const std::size_t begin = line.find_first_not_of(' ');
    if (begin == line.npos || line.compare(begin, 2, "//") == 0 || line[0] == '#') continue;
    if (!code.empty() && line[begin] != '.') code += ' ';
    code += line.substr(begin, line.find("  //", begin) - begin);
    if (!code.ends_with(';') && !code.ends_with('{') && !code.ends_with('}') &&
        !code.ends_with("},"))
      continue;
    if (std::string name = AliasIn(code); !name.empty()) aliases.push_back(std::move(name));
    const auto searches = [&code](const std::string& name) { return SearchesAlias(code, name); };
    if (Searches(code) || std::ranges::any_of(aliases, searches))
      out.push_back(std::to_string(number) + ": " + code);
    code.clear();
  }
  return out;
}

}  // namespace swarm::layering
