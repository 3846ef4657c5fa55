#include "cli/pairs.h"

#include <algorithm>
#include <utility>

#include "gotext/gotext.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

bool IsLetterOrDigit(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

// Returns whether `text` begins with the name of a variable, label or option, followed by "=".
// `-Dkey=1` and `http://host?key=1` do not.
bool BeginsWithName(const std::string& text) {
  const auto equal = text.find('=');
  if (equal == std::string::npos || equal == 0) return false;
  if (!IsLetterOrDigit(text[0]) && text[0] != '_') return false;
  return std::all_of(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(equal), [](char c) {
    return IsLetterOrDigit(c) || std::string_view("._-/").find(c) != std::string_view::npos;
  });
}

}  // namespace

Result<std::vector<std::string>> ParsePairs(std::string_view text) {
  auto fields = gotext::ParseCsv(text);
  if (!fields.ok()) {
    if (text.starts_with('"')) return fields.status();
    fields = Split(text, ',');
  }
  std::vector<std::string> out;
  for (std::string& field : *fields) {
    const std::string trimmed = Trim(field);
    if (out.empty()) {
      out.push_back(std::move(field));
    } else if (BeginsWithName(trimmed)) {
      // Drop only the space after the comma. Trailing space may be part of the value.
      out.push_back(field.substr(field.find(trimmed[0])));
    } else {
      out.back() += "," + field;
    }
  }
  return out;
}

}  // namespace swarm::ctl
