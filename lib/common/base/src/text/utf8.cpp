#include "text/utf8.h"

#include "gotext/runes.h"

namespace swarm::text {

std::string Repaired(std::string_view text) {
  std::string out;
  for (bool is_first = true; !text.empty(); is_first = false) {
    const std::size_t valid = gotext::ValidUtf8Length(text);
    out += text.substr(0, valid);
    if (valid == text.size()) break;
    if (valid > 0 || is_first) out += gotext::EncodeRune(gotext::kReplacement);
    text.remove_prefix(valid + 1);
  }
  return out;
}

}  // namespace swarm::text
