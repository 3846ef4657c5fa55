#include "variables/interpolation.h"

#include <algorithm>
#include <utility>

#include "cli/errors.h"
#include "output/words.h"

namespace swarm::ctl::variables {
namespace {

constexpr std::size_t kNotFound = std::string_view::npos;

// Returns the name at the start of `text`. It is empty if there is none: no name begins with a
// digit.
std::string_view LeadingName(std::string_view text) {
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  if (text.empty() || digit(text.front())) return {};
  const auto end = std::find_if_not(text.begin(), text.end(), [&digit](char c) {
    return digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  });
  return {text.begin(), end};
}

// Finds the brace that closes the "${" at the start of `text`. With `pair_all`, braces without a $
// form pairs too, as in ${OPTIONS:-{"a": 1}}.
std::size_t FindClosingBrace(std::string_view text, bool pair_all) {
  std::size_t open = 0;
  for (std::size_t at = 1; at < text.size(); ++at) {
    if (text[at] == '{' && (pair_all || text[at - 1] == '$')) ++open;
    if (text[at] == '}' && --open == 0) return at;
  }
  return kNotFound;
}

Status Malformed(std::string_view expression, const std::string& why) {
  return Bad(Shortened(OneLine(std::string(expression)), 60) + " " + why +
             "; write $$ for a literal $");
}

class Interpolator {
 public:
  Interpolator(const Lookup& lookup, Expansion* expansion)
      : lookup_(lookup), expansion_(expansion) {}

  Status Append(std::string_view text, int depth, std::string* out) const {
    bool pair_all = true;
    for (std::size_t dollar = text.find('$'); dollar != kNotFound; dollar = text.find('$')) {
      out->append(text.substr(0, dollar));
      text.remove_prefix(dollar);
      if (text.starts_with("${")) {
        std::size_t end = FindClosingBrace(text, pair_all);
        if (end == kNotFound) {
          // Stop pairing for the rest of the text too, or each expression would be scanned to the
          // end.
          pair_all = false;
          end = FindClosingBrace(text, pair_all);
        }
        if (end == kNotFound) return Malformed(text, "has no closing }");
        SWARM_RETURN_IF_ERROR(AppendExpression(text.substr(0, end + 1), depth + 1, out));
        text.remove_prefix(end + 1);
      } else if (const std::string_view name = LeadingName(text.substr(1)); !name.empty()) {
        SWARM_RETURN_IF_ERROR(AppendValue(std::string(name), out));
        text.remove_prefix(1 + name.size());
      } else {
        out->push_back('$');
        text.remove_prefix(text.starts_with("$$") ? 2 : 1);
      }
    }
    out->append(text);
    return Status::Ok();
  }

 private:
  Status AppendValue(const std::string& name, std::string* out) const {
    SWARM_ASSIGN_OR_RETURN(const auto value, LookUp(name, lookup_, expansion_));
    if (value) {
      out->append(*value);
    } else {
      expansion_->unset.insert(name);
      expansion_->recent.unset.insert(name);
    }
    return Status::Ok();
  }

  // `expression` is ${...}. The text after its operator is read only if it is needed.
  Status AppendExpression(std::string_view expression, int depth, std::string* out) const {
    if (depth > kMaxNesting) {
      return Bad("variables are nested more than " + std::to_string(kMaxNesting) + " levels deep");
    }
    std::string_view rest = expression.substr(2, expression.size() - 3);
    const std::string name(LeadingName(rest));
    if (name.empty()) return Malformed(expression, "does not begin with the name of a variable");
    rest.remove_prefix(name.size());
    if (rest.empty()) return AppendValue(name, out);

    const bool empty_is_unset = rest.starts_with(':');
    if (empty_is_unset) rest.remove_prefix(1);
    if (rest.substr(0, 1).find_first_of("-+?") == kNotFound) {
      return Malformed(expression, "needs }, :-, -, :+, +, :? or ? after the name " + name);
    }
    const char operation = rest.front();
    rest.remove_prefix(1);

    const bool was_given = expansion_->recent.given.contains(name);
    const bool was_blank = expansion_->recent.blank.contains(name);
    SWARM_ASSIGN_OR_RETURN(const auto value, LookUp(name, lookup_, expansion_));
    if (operation == '-' && value == rest && !was_given) expansion_->recent.given.erase(name);
    const bool set = value && !(empty_is_unset && value->empty());
    if (operation == '+') return set ? Append(rest, depth, out) : Status::Ok();
    if (set) {
      out->append(*value);
      return Status::Ok();
    }
    if (operation == '-') {
      const std::size_t before = out->size();
      SWARM_RETURN_IF_ERROR(Append(rest, depth, out));
      if (out->size() > before && !was_blank) expansion_->recent.blank.erase(name);
      return Status::Ok();
    }
    std::string why;
    SWARM_RETURN_IF_ERROR(Append(rest, depth, &why));
    return Bad("variable " + name + (value ? " must not be empty" : " must be set") +
               (why.empty() ? "" : ": " + why));
  }

  const Lookup& lookup_;
  Expansion* expansion_;
};

}  // namespace

Result<std::string> Interpolate(std::string_view text, const Lookup& lookup, Expansion* expansion) {
  std::string out;
  SWARM_RETURN_IF_ERROR(Interpolator(lookup, expansion).Append(text, 0, &out));
  return out;
}

Result<std::optional<std::string>> LookUp(const std::string& name, const Lookup& lookup,
                                          Expansion* expansion) {
  std::optional<std::string> value = lookup(name);
  if (value) expansion->bytes += value->size();
  if (!value) {
    expansion->recent.lacking.insert(name);
    expansion->recent.blank.insert(name);
  }
  if (value && !value->empty()) expansion->recent.given.insert(name);
  if (expansion->bytes > kMaxExpandedBytes) {
    return Bad("with variable " + name + ", the variables of the project expand to more than " +
               IecBytes(kMaxExpandedBytes) + "; put large values into configs or secrets");
  }
  return value;
}

void AddMentions(std::string_view text, std::map<std::string, Mention>* mentions) {
  // An expression's end is looked for in this much text, so that the work stays linear.
  constexpr std::size_t kLongestExpression = 4096;
  for (std::size_t dollar = text.find('$'); dollar != kNotFound; dollar = text.find('$')) {
    text.remove_prefix(dollar);
    const bool has_brace = text.starts_with("${");
    const std::string_view name = LeadingName(text.substr(has_brace ? 2 : 1));
    const std::size_t end =
        has_brace ? FindClosingBrace(text.substr(0, kLongestExpression), false) : kNotFound;
    std::string_view rest = end == kNotFound ? "" : text.substr(2, end - 2).substr(name.size());
    text.remove_prefix(text.starts_with("$$") ? 2 : 1);
    if (name.empty()) continue;
    Mention& mention = (*mentions)[std::string(name)];
    if (rest.starts_with(':')) rest.remove_prefix(1);
    if (rest.starts_with('?')) mention.required = true;
    if (rest.starts_with('-')) mention.default_value = rest.substr(1);
    if (rest.starts_with('+')) mention.if_set = rest.substr(1);
  }
}

std::string EscapeDollars(std::string_view value) {
  std::string out;
  for (const char c : value) out.append(c == '$' ? 2 : 1, c);
  return out;
}

}  // namespace swarm::ctl::variables
