#include "printf.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "format.h"
#include "gotext/runes.h"

namespace swarm::templates {
namespace {

constexpr std::int64_t kLargest = 1'000'000;  // the limit for a width, precision or index

bool TooLarge(std::int64_t number) { return number > kLargest || number < -kLargest; }

class Printer {
 public:
  Printer(const std::vector<Value>& arguments, std::size_t limit)
      : format_(*arguments.front().text()), arguments_(arguments), out_(limit) {}

  Result<std::string> Run() {
    while (at_ < format_.size() && out_.ok()) {
      const std::size_t percent = std::min(format_.find('%', at_), format_.size());
      out_.Write(format_.substr(at_, percent - at_));
      at_ = percent + 1;
      if (percent == format_.size()) break;
      if (!Directive()) break;
    }
    if (!reordered_ && next_ < arguments_.size()) WriteUnusedArguments();
    return out_.Take();
  }

 private:
  char At(std::size_t index) const { return index < format_.size() ? format_[index] : '\0'; }

  // Processes the directive after a "%". Returns false if the format ends before the verb.
  bool Directive() {
    Flags& flags = out_.flags = {};
    index_is_valid_ = true;
    while (Flag(At(at_))) ++at_;
    bool indexed = ReadArgumentIndex();
    if (At(at_) == '*') {
      ++at_;
      flags.width = FromArgument();
      if (!flags.width) out_.Write("%!(BADWIDTH)");
      if (flags.width.value_or(0) < 0) {
        flags.width = -*flags.width;
        flags.minus = true;
        flags.zero = false;
      }
      indexed = false;
    } else {
      flags.width = Number(format_.size());
      if (indexed && flags.width) index_is_valid_ = false;
    }
    if (At(at_) == '.') indexed = Precision(indexed);
    if (!indexed) ReadArgumentIndex();
    if (at_ >= format_.size()) {
      out_.Write("%!(NOVERB)");
      return false;
    }
    const std::string_view verb = gotext::FirstRune(format_.substr(at_));
    at_ += verb.size();
    Verb(verb);
    return true;
  }
  bool Flag(char c) {
    Flags& flags = out_.flags;
    switch (c) {
      case '#':
        return flags.sharp = true;
      case '0':
        return flags.zero = true;
      case '+':
        return flags.plus = true;
      case '-':
        return flags.minus = true;
      case ' ':
        return flags.space = true;
      default:
        return false;
    }
  }
  // Reads the precision that follows the width. Returns whether an argument index was the last
  // thing read.
  bool Precision(bool indexed) {
    ++at_;
    if (indexed) index_is_valid_ = false;
    indexed = ReadArgumentIndex();
    if (At(at_) != '*') {
      out_.flags.precision = Number(format_.size()).value_or(0);
      return indexed;
    }
    ++at_;
    std::optional<std::int64_t>& precision = out_.flags.precision = FromArgument();
    if (precision.value_or(0) < 0) precision.reset();
    if (!precision) out_.Write("%!(BADPREC)");
    return false;
  }
  // Reads the digits before `end`. A number that is too large consumes everything up to `end`.
  std::optional<std::int64_t> Number(std::size_t end) {
    std::optional<std::int64_t> number;
    for (; at_ < end && At(at_) >= '0' && At(at_) <= '9'; ++at_) {
      if (TooLarge(number.value_or(0))) {
        at_ = end;
        return std::nullopt;
      }
      number = number.value_or(0) * 10 + (At(at_) - '0');
    }
    return number;
  }
  std::optional<std::int64_t> FromArgument() {
    if (next_ >= arguments_.size()) return std::nullopt;
    const Value& value = arguments_[next_++];
    if (value.byte()) return *value.byte();
    if (!value.number() || TooLarge(*value.number())) return std::nullopt;
    return *value.number();
  }
  // Reads an index such as "[2]", which selects the next argument, counted from 1 after the format.
  bool ReadArgumentIndex() {
    if (At(at_) != '[') return false;
    reordered_ = true;
    const std::size_t close = format_.size() - at_ < 3 ? format_.npos : format_.find(']', at_);
    if (close == format_.npos) {
      ++at_;
      index_is_valid_ = false;
      return false;
    }
    ++at_;
    const std::optional<std::int64_t> number = Number(close);
    const bool whole = number && at_ == close;
    at_ = close + 1;
    if (whole && *number >= 1 && static_cast<std::size_t>(*number) < arguments_.size()) {
      next_ = static_cast<std::size_t>(*number);
      return true;
    }
    index_is_valid_ = false;
    return whole;
  }

  void Verb(std::string_view verb) {
    const std::string complaint = "%!" + std::string(verb);
    if (verb == "%") return out_.Write("%");
    if (!index_is_valid_) return out_.Write(complaint + "(BADINDEX)");
    if (next_ >= arguments_.size()) return out_.Write(complaint + "(MISSING)");
    if (verb == "v") {
      out_.flags.syntax = std::exchange(out_.flags.sharp, false);
      out_.flags.names = std::exchange(out_.flags.plus, false);
    }
    out_.Show(arguments_[next_++], verb);
  }
  void WriteUnusedArguments() {
    out_.flags = {};
    out_.Write("%!(EXTRA ");
    for (std::size_t i = next_; i < arguments_.size(); ++i) {
      if (i > next_) out_.Write(", ");
      out_.Describe(arguments_[i]);
    }
    out_.Write(")");
  }

  const std::string_view format_;
  const std::vector<Value>& arguments_;
  Formatter out_;
  std::size_t at_ = 0;
  std::size_t next_ = 1;  // the index of the next argument
  bool index_is_valid_ = true;
  bool reordered_ = false;
};

}  // namespace

Result<std::string> Printf(const std::vector<Value>& arguments, std::size_t limit) {
  return Printer(arguments, limit).Run();
}

}  // namespace swarm::templates
