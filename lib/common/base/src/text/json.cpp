#include "text/json.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>

#include "gotext/runes.h"
#include "text/utf8.h"

namespace swarm::text {
namespace {

constexpr std::int32_t kNanosPerSecond = 1'000'000'000;

// Whether each byte is written unescaped. A table is used, because this test dominates the time for
// writing long lists.
constexpr auto kPlain = [] {
  std::array<bool, 256> plain{};
  for (std::size_t c = ' '; c < 0x7f; ++c) plain[c] = c != '"' && c != '\\' && c != '<' && c != '>';
  return plain;
}();

// Removes and returns the leading run of plain bytes, or of other bytes if `plain` is false.
std::string_view TakeRun(std::string_view& text, bool plain) {
  std::size_t size = 0;
  while (size < text.size() && kPlain[static_cast<unsigned char>(text[size])] == plain) ++size;
  const std::string_view run = text.substr(0, size);
  text.remove_prefix(size);
  return run;
}

// Returns whether the character is invisible, or controls how the text around it is shown.
bool IsHidden(char32_t c) {
  struct Range {
    char32_t first, last;
  };
  constexpr Range kRanges[] = {{0x7f, 0x9f},     {0xad, 0xad},     {0x600, 0x603},
                               {0x6dd, 0x6dd},   {0x70f, 0x70f},   {0x17b4, 0x17b5},
                               {0x200b, 0x200f}, {0x2028, 0x202e}, {0x2060, 0x2064},
                               {0x206a, 0x206f}, {0xfeff, 0xfeff}, {0xfff9, 0xfffb}};
  return std::ranges::any_of(kRanges, [c](const Range& r) { return c >= r.first && c <= r.last; });
}

void AppendRune(std::string_view rune, std::string& out) {
  const char32_t c = gotext::DecodeRune(rune);
  switch (c) {
    case '"':
      out += "\\\"";
      return;
    case '\\':
      out += "\\\\";
      return;
    case '\b':
      out += "\\b";
      return;
    case '\f':
      out += "\\f";
      return;
    case '\n':
      out += "\\n";
      return;
    case '\r':
      out += "\\r";
      return;
    case '\t':
      out += "\\t";
      return;
    default:
      break;
  }
  if (c >= ' ' && c != '<' && c != '>' && !IsHidden(c)) {
    out += rune;
    return;
  }
  char text[11];
  std::snprintf(text, sizeof text, "\\u%04x", static_cast<unsigned>(c));
  out += text;
}

void AppendDigits(std::uint64_t number, int digits, std::string& out) {
  char text[20];
  for (int i = digits; i > 0; --i, number /= 10) text[i - 1] = static_cast<char>('0' + number % 10);
  out.append(text, static_cast<std::size_t>(digits));
}

void AppendFraction(std::int32_t nanos, std::string& out) {
  if (nanos == 0) return;
  out += '.';
  const auto number = static_cast<std::uint64_t>(nanos);
  if (nanos % 1'000'000 == 0) return AppendDigits(number / 1'000'000, 3, out);
  if (nanos % 1'000 == 0) return AppendDigits(number / 1'000, 6, out);
  AppendDigits(number, 9, out);
}

}  // namespace

void AppendString(std::string_view text, std::string& out) {
  out += '"';
  for (out += TakeRun(text, true); !text.empty(); out += TakeRun(text, true)) {
    const std::string repaired = Repaired(TakeRun(text, false));
    for (std::string_view rest = repaired; !rest.empty();) {
      const std::string_view rune = gotext::FirstRune(rest);
      AppendRune(rune, out);
      rest.remove_prefix(rune.size());
    }
  }
  out += '"';
}

bool AppendTime(std::int64_t seconds, std::int32_t nanos, std::string& out) {
  using namespace std::chrono;
  constexpr std::int64_t kFirst = -62'135'596'800;  // 0001-01-01
  constexpr std::int64_t kLast = 253'402'300'799;   // 9999-12-31
  if (seconds < kFirst || seconds > kLast || nanos < 0 || nanos >= kNanosPerSecond) return false;
  const auto time = sys_seconds(std::chrono::seconds(seconds));
  const auto day = floor<days>(time);
  const year_month_day date(day);
  const hh_mm_ss clock(time - day);
  out += '"';
  AppendDigits(static_cast<std::uint64_t>(static_cast<int>(date.year())), 4, out);
  out += '-';
  AppendDigits(static_cast<unsigned>(date.month()), 2, out);
  out += '-';
  AppendDigits(static_cast<unsigned>(date.day()), 2, out);
  out += 'T';
  AppendDigits(static_cast<std::uint64_t>(clock.hours().count()), 2, out);
  out += ':';
  AppendDigits(static_cast<std::uint64_t>(clock.minutes().count()), 2, out);
  out += ':';
  AppendDigits(static_cast<std::uint64_t>(clock.seconds().count()), 2, out);
  AppendFraction(nanos, out);
  out += "Z\"";
  return true;
}

bool AppendDuration(std::int64_t seconds, std::int32_t nanos, std::string& out) {
  constexpr std::int64_t kMost = 315'576'000'000;  // 10,000 years
  const bool mixed = (seconds < 0 && nanos > 0) || (seconds > 0 && nanos < 0);
  if (seconds < -kMost || seconds > kMost || mixed) return false;
  if (nanos <= -kNanosPerSecond || nanos >= kNanosPerSecond) return false;
  out += '"';
  if (seconds < 0 || nanos < 0) out += '-';
  out += std::to_string(std::max(seconds, -seconds));
  AppendFraction(std::max(nanos, -nanos), out);
  out += "s\"";
  return true;
}

}  // namespace swarm::text
