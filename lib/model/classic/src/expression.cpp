#include "classic/expression.h"

#include <re2/re2.h>

#include <algorithm>
#include <utility>

namespace swarm::classic {
namespace {

constexpr std::size_t kMaxExpressionLength = 1'000;
constexpr std::int64_t kMaxRegexBytes = 1 << 18;  // the memory limit of one regular expression

bool IsLetter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool IsDigit(char c) { return c >= '0' && c <= '9'; }

bool IsKey(std::string_view text) {
  if (text.size() < 2 || !(IsLetter(text[0]) || text[0] == '_')) return false;
  return std::all_of(text.begin(), text.end(), [](char c) {
    return IsLetter(c) || IsDigit(c) || c == '-' || c == '_' || c == '.';
  });
}

bool IsValue(std::string_view text) {
  // The characters that classic Swarm allows, plus "@" for images that are named by their digest.
  constexpr std::string_view kOthers = ":-_ \t\n\r\f.*/()?+[]\\^$|@";
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return IsLetter(c) || IsDigit(c) || kOthers.contains(c);
  });
}

Status Invalid(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

}  // namespace

Result<Pattern> Pattern::Parse(std::string_view text) {
  const bool regular = text.size() > 1 && text.front() == '/' && text.back() == '/';
  Pattern out;
  if (!regular && !text.contains('*')) {
    out.exact_ = text;
    return out;
  }
  std::string expression;
  if (regular) {
    expression = text.substr(1, text.size() - 2);
  } else {
    expression = "(?s)^";
    for (std::size_t at = 0; at <= text.size();) {
      const std::size_t star = std::min(text.find('*', at), text.size());
      expression += re2::RE2::QuoteMeta({text.data() + at, star - at});
      expression += star < text.size() ? ".*" : "$";
      at = star + 1;
    }
  }
  re2::RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kMaxRegexBytes);
  const auto compiled = std::make_shared<const re2::RE2>(expression, options);
  if (!compiled->ok()) return Invalid(compiled->error());
  out.expression_ = compiled;
  return out;
}

bool Pattern::Matches(std::string_view text) const {
  if (!expression_) return text == exact_;
  return re2::RE2::PartialMatch({text.data(), text.size()}, *expression_);
}

Result<Expression> ParseExpression(std::string_view text) {
  if (text.size() > kMaxExpressionLength) {
    return Invalid("an expression can have at most " + std::to_string(kMaxExpressionLength) +
                   " characters: " + std::string(text.substr(0, 50)) + "...");
  }
  Expression out;
  out.text = text;
  std::size_t at = text.find("==");
  if (at == std::string_view::npos) {
    at = text.find("!=");
    out.equal = false;
  }
  if (at == std::string_view::npos) {
    return Invalid("One of operator ==, != is expected: " + out.text);
  }
  out.key = text.substr(0, at);
  if (!IsKey(out.key)) return Invalid("Key '" + out.key + "' is invalid: " + out.text);
  std::string_view value = text.substr(at + 2);
  out.wish = value.starts_with('~');
  if (out.wish) value.remove_prefix(1);
  if (!IsValue(value)) {
    return Invalid("Value '" + std::string(value) + "' is invalid: " + out.text);
  }
  Result<Pattern> pattern = Pattern::Parse(value);
  if (!pattern.ok()) {
    return Invalid("Value '" + std::string(value) + "' is invalid: " + out.text + ": " +
                   pattern.status().message());
  }
  out.value = *std::move(pattern);
  return out;
}

}  // namespace swarm::classic
