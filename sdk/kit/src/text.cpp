#include "kit/text.h"

#include <algorithm>

#include "base/time_text.h"
#include "gotext/runes.h"
#include "swarm/times.h"

namespace swarm::kit {

std::string PrintableLine(std::string_view text, std::size_t longest) {
  std::string out;
  for (std::size_t count = 0; !text.empty() && count < longest; ++count) {
    const std::string_view bytes = gotext::FirstRune(text);
    const char32_t rune = gotext::DecodeRune(bytes);
    out += gotext::IsPrintable(rune) ? gotext::EncodeRune(rune) : " ";
    text.remove_prefix(bytes.size());
  }
  return text.empty() ? out : out + "…";
}

std::string DateText(WallTime time) { return base::MinuteText(ToTaskTime(time).seconds); }

Status CheckName(std::string_view name, const std::string& whose) {
  constexpr std::size_t kLongestName = 40;
  const auto plain = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); };
  const auto fits = [&](char c) { return plain(c) || c == '-' || c == '_' || c == '.'; };
  if (!name.empty() && name.size() <= kLongestName && plain(name.front()) &&
      std::ranges::all_of(name, fits))
    return Status::Ok();
  return {Code::kInvalidArgument, whose +
                                      " name has up to 40 lower-case letters, digits and the "
                                      "characters - _ . and begins with a letter or a digit"};
}

}  // namespace swarm::kit
