#include "output/words.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <cstring>

#include "base/time_text.h"
#include "gotext/gotext.h"
#include "gotext/runes.h"
#include "output/output.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

constexpr auto kDay = 24h;
constexpr auto kWeek = 7 * kDay;
constexpr auto kMonth = 30 * kDay;
constexpr auto kYear = 12 * kMonth;

struct Step {
  Duration below;
  const char* text;  // "%" stands for the number of units
  Duration unit;
};

constexpr Step kSteps[] = {
    {1s, "now", 1s},
    {2s, "1 second", 1s},
    {1min, "% seconds", 1s},
    {2min, "1 minute", 1s},
    {1h, "% minutes", 1min},
    {2h, "1 hour", 1h},
    {kDay, "% hours", 1h},
    {2 * kDay, "1 day", 1h},
    {kWeek, "% days", kDay},
    {2 * kWeek, "1 week", 1h},
    {kMonth, "% weeks", kWeek},
    {2 * kMonth, "1 month", 1h},
    {kYear, "% months", kMonth},
    {18 * kMonth, "1 year", 1h},
    {2 * kYear, "2 years", 1h},
    {37 * kYear, "% years", kYear},
};

}  // namespace

std::string RelativeTime(WallTime then, WallTime now) {
  const bool past = then <= now;
  const Duration distance = past ? now - then : then - now;
  const std::string tail = past ? " ago" : " from now";
  for (const Step& step : kSteps) {
    if (distance >= step.below) continue;
    std::string text = step.text;
    if (text == "now") return text;
    if (text[0] == '%') text = std::to_string(distance / step.unit) + text.substr(1);
    return text + tail;
  }
  return past ? "a long while ago" : "a long while from now";
}

WallTime ToWallTime(const google::protobuf::Timestamp& time) {
  return WallTime(std::chrono::seconds(time.seconds()) + std::chrono::nanoseconds(time.nanos()));
}

std::string RelativeTime(const google::protobuf::Timestamp& then, WallTime now) {
  return RelativeTime(ToWallTime(then), now);
}

std::string AbsoluteTime(const google::protobuf::Timestamp& time) {
  return base::TimeText(time.seconds(), time.nanos(), base::Fraction::kShortest);
}

std::string IecBytes(std::uint64_t bytes) {
  constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
  if (bytes < 10) return std::to_string(bytes) + " B";
  std::size_t unit = 0;
  double scale = 1;
  for (; unit + 1 < kUnits.size() && static_cast<double>(bytes) >= scale * 1024; ++unit) {
    scale *= 1024;
  }
  const double value = std::floor(static_cast<double>(bytes) / scale * 10 + 0.5) / 10;
  char text[32];
  std::snprintf(text, sizeof text, value < 10 ? "%.1f" : "%.0f", value);
  return std::string(text) + " " + kUnits[unit];
}

std::string DurationText(const google::protobuf::Duration& d) {
  return gotext::FormatDuration(std::chrono::seconds(d.seconds()) +
                                std::chrono::nanoseconds(d.nanos()));
}

void SetDuration(Duration duration, google::protobuf::Duration* out) {
  out->set_seconds(duration / 1s);
  out->set_nanos(static_cast<std::int32_t>((duration % 1s).count()));
}

bool IsBlank(std::string_view text) {
  while (!text.empty()) {
    const std::string_view rune = gotext::FirstRune(text);
    if (rune != " " && gotext::IsPrintable(gotext::DecodeRune(rune))) return false;
    text.remove_prefix(rune.size());
  }
  return true;
}

bool Precedes(const std::string& a, const std::string& b) {
  return strverscmp(a.c_str(), b.c_str()) < 0;
}

std::string Shortened(const std::string& text, std::size_t width) {
  if (gotext::CountRunes(text) <= width) return text;
  return std::string(gotext::FirstRunes(text, std::max<std::size_t>(width, 1) - 1)) + "\u2026";
}

std::string OneLine(const std::string& text) {
  std::string out;
  for (const char c : text) {
    const bool space = c == ' ' || c == '\t' || c == '\n' || c == '\r';
    if (!space) out += c;
    if (space && !out.empty() && out.back() != ' ') out += ' ';
  }
  return Escaped(Trim(out));
}

std::vector<std::string> NearWords(std::string_view text, const std::vector<std::string>& known) {
  constexpr std::size_t kNear = 2;
  constexpr std::size_t kLeastStart = 3;
  std::vector<std::pair<std::size_t, std::string>> near;
  for (const std::string& word : known) {
    const std::size_t distance = base::EditDistance(text, word);
    const bool start = text.size() >= kLeastStart && word.starts_with(text);
    if ((distance <= kNear && distance < text.size()) || start) near.emplace_back(distance, word);
  }
  std::stable_sort(near.begin(), near.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<std::string> out;
  for (auto& [distance, word] : near) out.push_back(std::move(word));
  return out;
}

}  // namespace swarm::ctl
