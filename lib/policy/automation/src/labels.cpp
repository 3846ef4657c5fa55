#include "automation/labels.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <system_error>

#include "gotext/gotext.h"

namespace swarm::automation {
namespace {

constexpr std::size_t kMaxQuotedBytes = 80;

template <class Number>
std::optional<Number> Read(const std::string& text) {
  Number value{};
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stopped != end) return std::nullopt;
  return value;
}

template <class Names>
std::string List(const Names& names) {
  std::string out;
  std::size_t left = names.size();
  for (const auto& name : names) {
    out += name;
    --left;
    if (left > 0) out += left == 1 ? " or " : ", ";
  }
  return out;
}

}  // namespace

Labels::Labels(const pb::ServiceSpec& spec, std::string_view prefix)
    : spec_(spec), prefix_(prefix) {
  const auto& labels = spec.annotations().labels();
  any_ = std::any_of(labels.begin(), labels.end(), [this](const auto& label) {
    return label.first == prefix_ || label.first.starts_with(prefix_ + ".");
  });
}

std::string Labels::NameOf(std::string_view name) const {
  std::string out = "label " + prefix_;
  if (!name.empty()) out.append(".").append(name);
  return out;
}

const std::string* Labels::Find(std::string_view name) {
  std::string key = prefix_;
  if (!name.empty()) key.append(".").append(name);
  const auto& labels = spec_.annotations().labels();
  const auto found = labels.find(key);
  known_.insert(std::move(key));
  return found == labels.end() ? nullptr : &found->second;
}

void Labels::Refuse(std::string_view name, std::string_view why) {
  if (!error_.ok()) return;
  const std::string* value = Find(name);
  const std::string shown = value == nullptr ? "" : value->substr(0, kMaxQuotedBytes);
  error_ =
      Status(Code::kInvalidArgument, NameOf(name) + " of service " + spec_.annotations().name() +
                                         " is " + gotext::Quote(shown) + "; " + std::string(why));
}

std::optional<std::string> Labels::Text(std::string_view name) {
  const std::string* value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (!value->empty()) return *value;
  Refuse(name, "give it a value or remove it");
  return std::nullopt;
}

std::optional<std::string> Labels::Choice(std::string_view name,
                                          std::initializer_list<std::string_view> choices) {
  const std::string* value = Find(name);
  if (value == nullptr) return std::nullopt;
  if (std::find(choices.begin(), choices.end(), *value) != choices.end()) return *value;
  Refuse(name, "use " + List(choices));
  return std::nullopt;
}

std::optional<bool> Labels::Flag(std::string_view name) {
  const auto value = Choice(name, {"true", "false"});
  if (!value) return std::nullopt;
  return *value == "true";
}

std::optional<std::uint64_t> Labels::Count(std::string_view name, std::uint64_t least,
                                           std::uint64_t most) {
  const std::string* value = Find(name);
  if (value == nullptr) return std::nullopt;
  const auto count = Read<std::uint64_t>(*value);
  if (count && *count >= least && *count <= most) return count;
  Refuse(name, "use a number from " + std::to_string(least) + " to " + std::to_string(most));
  return std::nullopt;
}

std::optional<Duration> Labels::Time(std::string_view name, Duration most) {
  const std::string* value = Find(name);
  if (value == nullptr) return std::nullopt;
  const auto time = gotext::ParseDuration(*value);
  if (time.ok() && *time >= Duration::zero() && *time <= most) return *time;
  Refuse(name, "use a time such as 90s or 5m, at most " + gotext::FormatDuration(most));
  return std::nullopt;
}

std::optional<double> Labels::Number(std::string_view name) {
  const std::string* value = Find(name);
  if (value == nullptr) return std::nullopt;
  const auto number = Read<double>(*value);
  if (number && std::isfinite(*number) && *number > 0) return number;
  Refuse(name, "use a number above 0, such as 2.5");
  return std::nullopt;
}

Status Labels::Finish() const {
  if (!error_.ok()) return error_;
  for (const auto& [key, value] : spec_.annotations().labels()) {
    const bool ours = key == prefix_ || key.starts_with(prefix_ + ".");
    if (!ours || known_.contains(key)) continue;
    return {Code::kInvalidArgument, "label " + gotext::Quote(key.substr(0, kMaxQuotedBytes)) +
                                        " of service " + spec_.annotations().name() +
                                        " is unknown; use " + List(known_)};
  }
  return Status::Ok();
}

}  // namespace swarm::automation
