#include "lexer.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "gotext/gotext.h"
#include "gotext/runes.h"
#include "letters.h"
#include "numbers.h"

namespace swarm::templates {
namespace {

using Kind = Token::Kind;

bool IsSpace(char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; }
bool IsDecimalDigit(char c) { return c >= '0' && c <= '9'; }

std::string CodePoint(std::string_view rune) {
  return CodePointText(gotext::DecodeRune(rune), 4, true);
}

Kind KindOfWord(std::string_view word) {
  constexpr std::pair<std::string_view, Kind> kWords[] = {{"block", Kind::kBlock},
                                                          {"break", Kind::kBreak},
                                                          {"continue", Kind::kContinue},
                                                          {"define", Kind::kDefine},
                                                          {"else", Kind::kElse},
                                                          {"end", Kind::kEndWord},
                                                          {"if", Kind::kIf},
                                                          {"nil", Kind::kNil},
                                                          {"range", Kind::kRange},
                                                          {"with", Kind::kWith},
                                                          {"template", Kind::kTemplate},
                                                          {"true", Kind::kTrueOrFalse},
                                                          {"false", Kind::kTrueOrFalse}};
  for (const auto& [known, kind] : kWords) {
    if (known == word) return kind;
  }
  return Kind::kName;
}

}  // namespace

std::string Describe(const Token& token) {
  constexpr std::size_t kMaxQuotedRunes = 10;
  if (token.kind == Kind::kEnd) return "EOF";
  if (token.kind == Kind::kError) return token.text;
  if (token.kind > Kind::kKeyword) return '<' + token.text + '>';
  if (token.text.size() <= kMaxQuotedRunes) return gotext::Quote(token.text);
  return gotext::Quote(gotext::FirstRunes(token.text, kMaxQuotedRunes)) + "...";
}

Token Lexer::Make(Kind kind) const {
  return {kind, start_, std::string(text_.substr(start_, at_ - start_))};
}

Token Lexer::Fail(std::string what) {
  failed_ = true;
  return {Kind::kError, start_, std::move(what)};
}

Token Lexer::Next() {
  start_ = at_;
  if (failed_) return inside_ ? Fail("unclosed action") : Token{Kind::kEnd, at_, ""};
  return inside_ ? Inside() : Outside();
}

Token Lexer::Outside() {
  while (true) {
    start_ = at_;
    const std::size_t open = std::min(text_.find("{{", at_), text_.size());
    const std::size_t inner = std::min(open + 2, text_.size());
    const bool trims = inner + 1 < text_.size() && text_[inner] == '-' && IsSpace(text_[inner + 1]);
    std::string_view plain = text_.substr(at_, open - at_);
    while (trims && !plain.empty() && IsSpace(plain.back())) plain.remove_suffix(1);
    at_ = open;
    if (!plain.empty()) return {Kind::kText, start_, std::string(plain)};
    start_ = at_;
    if (done()) return {Kind::kEnd, at_, ""};
    at_ = inner + (trims ? 2 : 0);
    if (text_.substr(at_, 2) != "/*") {
      inside_ = true;
      parentheses_ = 0;
      return {Kind::kOpen, start_, "{{"};
    }
    start_ = at_;
    const std::size_t end = text_.find("*/", at_ + 2);
    if (end == text_.npos) return Fail("unclosed comment");
    at_ = end + 2;
    const std::size_t closing = ClosingLength();
    if (closing == 0) return Fail("comment ends before closing delimiter");
    Close(closing);
  }
}

std::size_t Lexer::ClosingLength() const {
  if (IsSpace(At()) && text_.substr(at_ + 1, 3) == "-}}") return 4;
  return text_.substr(at_, 2) == "}}" ? 2 : 0;
}

Token Lexer::Close(std::size_t length) {
  at_ += length;
  Token token{Kind::kClose, at_ - 2, "}}"};
  inside_ = false;
  while (length > 2 && IsSpace(At())) ++at_;
  return token;
}

Token Lexer::Inside() {
  if (const std::size_t closing = ClosingLength()) {
    return parentheses_ == 0 ? Close(closing) : Fail("unclosed left paren");
  }
  if (done()) return Fail("unclosed action");
  const char c = At();
  if (IsSpace(c)) return Spaces();
  if (IsDecimalDigit(c) || c == '+' || c == '-') return Number();
  // As in Go, a dot at the very end of the text is read as a number.
  if (c == '.' && (IsDecimalDigit(At(1)) || at_ + 1 == text_.size())) return Number();
  const std::string_view rune = gotext::FirstRune(text_.substr(at_));
  if (IsLetterOrDigit(rune)) return Word();
  at_ += rune.size();
  switch (c) {
    case '=':
      return Make(Kind::kAssign);
    case ':':
      if (At() != '=') return Fail("expected :=");
      ++at_;
      return Make(Kind::kDeclare);
    case '|':
      return Make(Kind::kPipe);
    case '"':
    case '\'':
      return Quoted(c);
    case '`':
      return Raw();
    case '$':
      return FieldOrVariable(Kind::kVariable);
    case '.':
      return FieldOrVariable(Kind::kField);
    case '(':
      ++parentheses_;
      return Make(Kind::kLeftParen);
    case ')':
      return --parentheses_ < 0 ? Fail("unexpected right paren") : Make(Kind::kRightParen);
    default:
      if (c > ' ' && c < '\x7f') return Make(Kind::kOther);
      return Fail("unrecognized character in action: " + CodePoint(rune));
  }
}

Token Lexer::Spaces() {
  while (IsSpace(At())) ++at_;
  // The last space may belong to " -}}".
  if (text_.substr(at_, 3) == "-}}") --at_;
  return Make(Kind::kSpace);
}

Token Lexer::Quoted(char quote) {
  const bool text = quote == '"';
  for (; At() != quote; ++at_) {
    if (At() == '\\') ++at_;
    if (done() || At() == '\n') {
      return Fail(text ? "unterminated quoted string" : "unterminated character constant");
    }
  }
  ++at_;
  return Make(text ? Kind::kQuoted : Kind::kCharacter);
}

Token Lexer::Raw() {
  const std::size_t end = text_.find('`', at_);
  if (end == text_.npos) return Fail("unterminated raw quoted string");
  at_ = end + 1;
  return Make(Kind::kRaw);
}

bool Lexer::AtEndOfName() const {
  constexpr std::string_view kEnds = ".,|:)(";
  return done() || IsSpace(At()) || kEnds.find(At()) != kEnds.npos || text_.substr(at_, 2) == "}}";
}

void Lexer::TakeLetters() {
  while (!done()) {
    const std::string_view rune = gotext::FirstRune(text_.substr(at_));
    if (!IsLetterOrDigit(rune)) return;
    at_ += rune.size();
  }
}

Token Lexer::Word() {
  TakeLetters();
  if (!AtEndOfName()) {
    return Fail("bad character " + CodePoint(gotext::FirstRune(text_.substr(at_))));
  }
  return Make(KindOfWord(text_.substr(start_, at_ - start_)));
}

Token Lexer::FieldOrVariable(Kind kind) {
  if (AtEndOfName()) return Make(kind == Kind::kField ? Kind::kDot : kind);
  TakeLetters();
  if (!AtEndOfName()) {
    return Fail("bad character " + CodePoint(gotext::FirstRune(text_.substr(at_))));
  }
  return Make(kind);
}

bool Lexer::TakeOneOf(std::string_view characters) {
  if (done() || characters.find(At()) == characters.npos) return false;
  ++at_;
  return true;
}

void Lexer::TakeAllOf(std::string_view characters) {
  while (TakeOneOf(characters)) {
  }
}

bool Lexer::TakeNumber() {
  constexpr std::string_view kDecimal = "0123456789_";
  std::string_view digits = kDecimal;
  std::string_view exponent = "eE";
  TakeOneOf("+-");
  if (TakeOneOf("0")) {
    if (TakeOneOf("xX")) {
      digits = "0123456789abcdefABCDEF_";
      exponent = "pP";
    } else if (TakeOneOf("oO")) {
      digits = "01234567_";
      exponent = "";
    } else if (TakeOneOf("bB")) {
      digits = "01_";
      exponent = "";
    }
  }
  TakeAllOf(digits);
  if (TakeOneOf(".")) TakeAllOf(digits);
  if (TakeOneOf(exponent)) {
    TakeOneOf("+-");
    TakeAllOf(kDecimal);
  }
  TakeOneOf("i");
  const std::string_view next = gotext::FirstRune(text_.substr(at_));
  if (!IsLetterOrDigit(next)) return true;
  at_ += next.size();
  return false;
}

Token Lexer::Number() {
  bool good = TakeNumber();
  const bool sum = good && (At() == '+' || At() == '-');
  if (sum) good = TakeNumber() && text_[at_ - 1] == 'i';
  if (good) return Make(sum ? Kind::kComplex : Kind::kNumber);
  return Fail("bad number syntax: " + gotext::Quote(text_.substr(start_, at_ - start_)));
}

}  // namespace swarm::templates
