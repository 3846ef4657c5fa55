#include "base/strings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <numeric>

#include "absl_view.h"

namespace swarm::base {

std::string ToLower(std::string_view text) { return absl::AsciiStrToLower(AbslView(text)); }

std::string ToUpper(std::string_view text) { return absl::AsciiStrToUpper(AbslView(text)); }

bool EqualsIgnoreCase(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase(AbslView(a), AbslView(b));
}

std::string_view Trim(std::string_view text) {
  const absl::string_view trimmed = absl::StripAsciiWhitespace(AbslView(text));
  return {trimmed.data(), trimmed.size()};
}

std::vector<std::string> Split(std::string_view text, char separator) {
  // Abseil returns no parts at all for a view with a null pointer.
  if (text.empty()) return {""};
  return absl::StrSplit(AbslView(text), separator);
}

std::vector<std::string> SplitNonEmpty(std::string_view text, std::string_view separators) {
  return absl::StrSplit(AbslView(text), absl::ByAnyChar(AbslView(separators)), absl::SkipEmpty());
}

std::size_t EditDistance(std::string_view a, std::string_view b) {
  // Row i of the dynamic-programming table compares a[0, i) with every prefix of b.
  std::vector<std::size_t> before;
  std::vector<std::size_t> above(b.size() + 1);
  std::iota(above.begin(), above.end(), 0);
  for (std::size_t i = 1; i <= a.size(); ++i) {
    std::vector<std::size_t> row(b.size() + 1, i);
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t change = above[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      row[j] = std::min({change, above[j] + 1, row[j - 1] + 1});
      const bool swapped = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
      if (swapped) row[j] = std::min(row[j], before[j - 2] + 1);
    }
    before = std::move(above);
    above = std::move(row);
  }
  return above[b.size()];
}

}  // namespace swarm::base
