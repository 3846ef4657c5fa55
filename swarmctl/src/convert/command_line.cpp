#include "convert/command_line.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/strings.h"

namespace swarm::ctl::convert {

Result<std::vector<std::string>> SplitCommand(const std::string& text) {
  const bool has_comments = base::Trim(text).contains('\n');
  std::vector<std::string> out;
  std::string word;
  bool in_word = false;
  char quote = '\0';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (has_comments && c == '#' && !in_word) {
      i = std::min(text.find('\n', i), text.size());
      continue;
    }
    if (quote == '\0' && std::isspace(static_cast<unsigned char>(c)) != 0) {
      if (in_word) out.push_back(std::exchange(word, ""));
      in_word = false;
      continue;
    }
    in_word = true;
    if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == quote) {
      quote = '\0';
    } else if (c == '\\' && quote != '\'' && i + 1 < text.size()) {
      word += text[++i];
    } else {
      word += c;
    }
  }
  if (quote != '\0') {
    return Status(Code::kInvalidArgument, "a quote is never closed in the command: " + text);
  }
  if (in_word) out.push_back(std::move(word));
  return out;
}

}  // namespace swarm::ctl::convert
