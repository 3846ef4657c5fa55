#include "convert/command_line.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/strings.h"

namespace swarm::ctl::convert {
namespace {

// Reads the words of one command. Each step advances `at_` past what it has read.
class CommandSplitter {
 public:
  explicit CommandSplitter(const std::string& text)
      : text_(text), has_comments_(base::Trim(text).contains('\n')) {}

  Result<CommandWords> Split() {
    while (at_ < text_.size() && !std::string_view(";&|<>").contains(text_[at_]))
      SWARM_RETURN_IF_ERROR(Step());
    // The 2 of "2>file" belongs to the redirection.
    if (word_ && text_[at_] == '>' && !word_->empty() &&
        word_->find_first_not_of("0123456789") == std::string::npos) {
      out_.dropped = *std::exchange(word_, std::nullopt);
    }
    EndWord();
    out_.dropped += base::Trim(std::string_view(text_).substr(at_));
    return std::move(out_);
  }

 private:
  Status Step() {
    const char c = text_[at_++];
    if (std::string_view(" \t\r\n").contains(c)) {
      EndWord();
    } else if (c == '#' && has_comments_ && !word_) {
      at_ = std::min(text_.find('\n', at_), text_.size());
    } else if (c == '\\') {
      return AppendEscaped();
    } else if (c == '"' || c == '\'') {
      return AppendQuoted(c);
    } else if (c == '`') {
      return AppendSubstitution(c, '`');
    } else if (c == '(' && word_ && word_->ends_with('$')) {
      return AppendSubstitution(c, ')');
    } else if (c == '(' || c == ')') {
      return Fault("a parenthesis needs quotes");
    } else {
      Word() += c;
    }
    return Status::Ok();
  }

  Status AppendEscaped() {
    if (at_ == text_.size()) return Fault("nothing follows the last backslash");
    const char c = text_[at_++];
    Word() += c == 't' ? '\t' : c == 'n' ? '\n' : c;
    return Status::Ok();
  }

  Status AppendQuoted(char quote) {
    std::string& word = Word();
    while (at_ < text_.size()) {
      const char c = text_[at_++];
      if (c == quote) return Status::Ok();
      if (c == '\\' && quote == '"') {
        SWARM_RETURN_IF_ERROR(AppendEscaped());
      } else {
        word += c;
      }
    }
    return Fault("a quote is never closed");
  }

  Status AppendSubstitution(char opening, char closing) {
    const std::size_t begin = at_ - 1;
    for (; at_ < text_.size() && text_[at_] != closing; ++at_) {
      if (text_[at_] == opening) return Fault("a parenthesis needs quotes");
      if (text_[at_] == '\\') ++at_;
    }
    if (at_ >= text_.size()) return Fault(fmt::format("a {} is never closed", opening));
    Word() += text_.substr(begin, ++at_ - begin);
    return Status::Ok();
  }

  std::string& Word() { return word_ ? *word_ : word_.emplace(); }
  void EndWord() {
    if (word_) out_.words.push_back(*std::exchange(word_, std::nullopt));
  }
  Status Fault(std::string_view why) const {
    return {Code::kInvalidArgument, fmt::format("{} in the command: {}", why, text_)};
  }

  const std::string& text_;
  const bool has_comments_;
  std::size_t at_ = 0;
  std::optional<std::string> word_;  // the word that has begun, which may be empty, as in ""
  CommandWords out_;
};

}  // namespace

Result<CommandWords> SplitCommand(const std::string& text) { return CommandSplitter(text).Split(); }

}  // namespace swarm::ctl::convert
