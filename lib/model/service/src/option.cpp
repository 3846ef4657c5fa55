#include "model/option.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <ranges>
#include <system_error>

#include "base/units.h"
#include "gotext/gotext.h"
#include "words.h"

namespace swarm::option {
namespace {

template <class Number>
std::optional<Number> WholeTextAs(std::string_view text) {
  Number value{};
  const auto [end, error] = std::from_chars(text.begin(), text.end(), value);
  return error == std::errc() && end == text.end() ? std::optional(value) : std::nullopt;
}

}  // namespace

namespace detail {

std::optional<std::uint64_t> ParseChoice(const Declaration& option, std::string_view text) {
  std::string_view rest = option.choices;
  for (std::uint64_t index = 0;; ++index) {
    const std::size_t end = rest.find(' ');
    if (rest.substr(0, end) == text) return index;
    if (end == std::string_view::npos) return std::nullopt;
    rest.remove_prefix(end + 1);
  }
}

std::optional<std::uint64_t> ParseCount(const Declaration& option, std::string_view text) {
  const auto count = WholeTextAs<std::uint64_t>(text);
  return count && *count >= option.least && *count <= option.most ? count : std::nullopt;
}

std::optional<Duration> ParseTime(const Declaration& option, std::string_view text) {
  const auto time = base::ParseDuration(text, base::DurationSyntax::kGo);
  const bool fits = time && *time >= Duration::zero() && *time <= std::chrono::seconds(option.most);
  return fits ? time : std::nullopt;
}

std::optional<double> ParseNumber(std::string_view text) {
  const auto number = WholeTextAs<double>(text);
  return number && std::isfinite(*number) && *number > 0 ? number : std::nullopt;
}

}  // namespace detail

bool Declaration::WorksWith(std::string_view executor) const {
  // The simulated executor stands for any other.
  if (executors.empty() || executors == "any" || executor == "sim") return true;
  return std::ranges::any_of(std::views::split(executors, ' '),
                             [executor](auto word) { return std::string_view(word) == executor; });
}

std::string Declaration::WhyInvalid(std::string_view value) const {
  switch (type) {
    case Type::kText:
      return value.empty() && !may_be_empty ? "give it a value or remove it" : "";
    case Type::kFlag:
    case Type::kChoice:
      if (detail::ParseChoice(*this, value)) return "";
      return "use " + Alternatives(base::Split(choices, ' '));
    case Type::kCount:
      if (detail::ParseCount(*this, value)) return "";
      return fmt::format("use a number from {} to {}", least, most);
    case Type::kTime:
      if (detail::ParseTime(*this, value)) return "";
      return "use a time such as 90s or 5m, at most " +
             gotext::FormatDuration(std::chrono::seconds(most));
    case Type::kNumber:
      return detail::ParseNumber(value) ? "" : "use a number above 0, such as 2.5";
  }
  return "";
}

const std::string* Declaration::TextIn(const Labels& labels) const {
  // A lookup by key would allocate, and most objects have few labels.
  constexpr std::size_t kFew = 16;
  if (labels.empty()) return nullptr;
  if (labels.size() > kFew) {
    const auto found = labels.find(std::string(key));
    return found != labels.end() ? &found->second : nullptr;
  }
  for (const auto& [label, value] : labels) {
    if (label == key) return &value;
  }
  return nullptr;
}

std::map<std::string, std::string> Declaration::MembersIn(const Labels& labels) const {
  std::map<std::string, std::string> members;
  for (const auto& [label, value] : labels) {
    if (Covers(label)) members.emplace(label.substr(key.size()), value);
  }
  return members;
}

void Declaration::Set(Labels* labels, std::string_view value, std::string_view member) const {
  (*labels)[std::string(key).append(member)] = value;
}

void Declaration::Erase(Labels* labels, std::string_view member) const {
  for (const auto& [name, value] : MembersIn(*labels)) {
    if (member.empty() || name == member) labels->erase(std::string(key) + name);
  }
}

}  // namespace swarm::option
