#include "compose/variables.h"

#include <algorithm>
#include <cctype>

#include "cli/errors.h"
#include "config/text.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

bool IsNameCharacter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

// Where the braces that were opened before `at` close; npos if they do not.
std::size_t ClosingBrace(std::string_view text, std::size_t at) {
  for (int open = 1; at < text.size(); ++at) {
    if (text.substr(at).starts_with("${")) ++open;
    if (text[at] == '}' && --open == 0) return at;
  }
  return text.npos;
}

class Substitution {
 public:
  Substitution(const Lookup& lookup, const std::function<void(const std::string&)>& missing)
      : lookup_(lookup), missing_(missing) {}

  Result<std::string> In(std::string_view text) const {
    std::string out;
    while (!text.empty()) {
      const std::size_t dollar = text.find('$');
      out += text.substr(0, dollar);
      if (dollar == text.npos) break;
      text.remove_prefix(dollar + 1);
      if (text.starts_with('$')) {
        out += '$';
        text.remove_prefix(1);
      } else if (text.starts_with('{')) {
        const std::size_t end = ClosingBrace(text, 1);
        if (end == text.npos) return Bad("${ without }; write $$ for a $");
        SWARM_ASSIGN_OR_RETURN(const std::string value, Braces(text.substr(1, end - 1)));
        out += value;
        text.remove_prefix(end + 1);
      } else {
        std::size_t size = 0;
        while (size < text.size() && IsNameCharacter(text[size])) ++size;
        if (size == 0) return Bad("$ without a variable's name; write $$ for a $");
        out += ValueOf(std::string(text.substr(0, size)));
        text.remove_prefix(size);
      }
    }
    return out;
  }

 private:
  std::string ValueOf(const std::string& name) const {
    auto value = lookup_(name);
    if (!value) missing_(name);
    return value.value_or("");
  }

  // What stands between ${ and }.
  Result<std::string> Braces(std::string_view text) const {
    std::size_t size = 0;
    while (size < text.size() && IsNameCharacter(text[size])) ++size;
    const std::string name(text.substr(0, size));
    std::string_view rest = text.substr(size);
    if (name.empty()) return Bad("${" + std::string(text) + "} names no variable");
    if (rest.empty()) return ValueOf(name);
    const auto value = lookup_(name);
    const bool colon = rest.starts_with(':');
    const bool there = value && !(colon && value->empty());
    if (colon) rest.remove_prefix(1);
    const char kind = rest.empty() ? '\0' : rest.front();
    if (kind != '\0') rest.remove_prefix(1);
    switch (kind) {
      case '-':
        return there ? *value : In(rest);
      case '+':
        return there ? In(rest) : std::string();
      case '?': {
        if (there) return *value;
        SWARM_ASSIGN_OR_RETURN(const std::string why, In(rest));
        return Bad("variable " + name + " must be set" + (why.empty() ? "" : ": " + why));
      }
      default:
        return Bad("${" + std::string(text) + "} is no form of ${" + name + "}");
    }
  }

  const Lookup& lookup_;
  const std::function<void(const std::string&)>& missing_;
};

// Reads the value that begins `text`, up to the end of its line, or of its quotes.
Result<std::string> TakeValue(std::string_view* text, const Lookup& lookup) {
  const auto silent = [](const std::string&) {};
  const std::function<void(const std::string&)> missing = silent;
  const char quote = text->empty() ? '\0' : text->front();
  if (quote != '"' && quote != '\'') {
    const std::string_view line = text->substr(0, text->find('\n'));
    const std::size_t comment = line.starts_with('#') ? 0 : line.find(" #");
    text->remove_prefix(line.size());
    return Substitution(lookup, missing).In(Trim(line.substr(0, comment)));
  }
  std::string out;
  for (std::size_t at = 1; at < text->size(); ++at) {
    char c = (*text)[at];
    if (c == quote) {
      text->remove_prefix(at + 1);
      const std::string_view rest = text->substr(0, text->find('\n'));
      const std::string after = Trim(rest);
      if (!after.empty() && after[0] != '#') return Bad("text after the closing quote: " + after);
      text->remove_prefix(rest.size());
      if (quote == '\'') return out;
      return Substitution(lookup, missing).In(out);
    }
    if (quote == '"' && c == '\\' && at + 1 < text->size()) {
      c = (*text)[++at];
      if (c == 'n') c = '\n';
      if (c == 'r') c = '\r';
      if (c == 't') c = '\t';
      if (c == '$') out += '$';
    }
    out += c;
  }
  return Bad("a quote that is never closed");
}

}  // namespace

Result<std::string> Substitute(std::string_view text, const Lookup& lookup,
                               const std::function<void(const std::string& name)>& missing) {
  return Substitution(lookup, missing).In(text);
}

Result<Variables> ReadVariables(std::string_view bytes, const std::string& file,
                                const Lookup& outside) {
  SWARM_ASSIGN_OR_RETURN(const std::string text, config::DecodeText(bytes, file));
  Variables out;
  const Lookup lookup = [&](const std::string& name) -> std::optional<std::string> {
    if (auto value = outside(name)) return value;
    const auto found = out.find(name);
    return found == out.end() ? std::nullopt : std::optional(found->second);
  };
  int line = 1;
  const auto wrong = [&](const std::string& why) {
    return Bad(file + ":" + std::to_string(line) + ": " + why);
  };
  for (std::string_view rest = text; !rest.empty(); ++line) {
    const std::string_view here = rest.substr(0, rest.find('\n'));
    const std::string trimmed = Trim(here);
    if (trimmed.empty() || trimmed[0] == '#') {
      rest.remove_prefix(std::min(rest.size(), here.size() + 1));
      continue;
    }
    const std::size_t equal = here.find('=');
    std::string name = Trim(here.substr(0, equal));
    if (name.starts_with("export ")) name = Trim(name.substr(7));
    if (name.empty() || name.find_first_of(" \t\"'") != name.npos) {
      return wrong("it is not of the form NAME=value: " + trimmed);
    }
    if (equal == here.npos) {
      // The name alone: the value from outside, if there is one.
      if (auto value = outside(name)) out[name] = *value;
      rest.remove_prefix(std::min(rest.size(), here.size() + 1));
      continue;
    }
    rest.remove_prefix(equal + 1);
    while (rest.starts_with(' ') || rest.starts_with('\t')) rest.remove_prefix(1);
    const std::string_view before = rest;
    auto value = TakeValue(&rest, lookup);
    if (!value.ok()) return wrong(value.status().message());
    out[name] = *std::move(value);
    const std::string_view taken = before.substr(0, before.size() - rest.size());
    line += static_cast<int>(std::count(taken.begin(), taken.end(), '\n'));
    if (!rest.empty()) rest.remove_prefix(1);
  }
  return out;
}

}  // namespace swarm::ctl::compose
