// Cuts the text of a Go template into tokens. An action is a part in {{ }}.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace swarm::templates {

struct Token {
  enum class Kind {
    kError,  // its text says what is wrong
    kEnd,    // the end of the template
    kText,   // text outside of actions
    kOpen,   // {{
    kClose,  // }}
    kSpace,
    kAssign,   // =
    kDeclare,  // :=
    kPipe,     // |
    kLeftParen,
    kRightParen,
    kField,     // .Name
    kVariable,  // $name
    kName,
    kTrueOrFalse,
    kNumber,
    kComplex,    // 1+2i
    kCharacter,  // 'a'
    kQuoted,
    kRaw,      // a string in backquotes
    kOther,    // any other character that can be printed
    kKeyword,  // only a marker: all later kinds are keywords, or the dot
    kDot,
    kBlock,
    kBreak,
    kContinue,
    kDefine,
    kElse,
    kEndWord,
    kIf,
    kNil,
    kRange,
    kTemplate,
    kWith,
  };
  Kind kind = Kind::kEnd;
  std::size_t offset = 0;
  std::string text;
};

// Returns the token as error messages show it.
std::string Describe(const Token& token);

class Lexer {
 public:
  explicit Lexer(std::string_view text) : text_(text) {}
  // Returns the next token. After an error, it returns only kError or kEnd.
  Token Next();

 private:
  // These read the next token outside and inside of {{ }}.
  Token Outside();
  Token Inside();
  Token Close(std::size_t length);
  Token Spaces();
  Token Quoted(char quote);
  Token Raw();
  Token Word();
  Token FieldOrVariable(Token::Kind kind);
  Token Number();

  // Consumes a number. Returns false if it is directly followed by a character that cannot belong
  // to it.
  bool TakeNumber();
  bool TakeOneOf(std::string_view characters);
  void TakeAllOf(std::string_view characters);
  void TakeLetters();
  // Length of "}}" or " -}}" here, else 0.
  std::size_t ClosingLength() const;
  // Whether a name may end here.
  bool AtEndOfName() const;

  Token Make(Token::Kind kind) const;
  Token Fail(std::string what);
  char At(std::size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }
  bool done() const { return at_ >= text_.size(); }

  std::string_view text_;
  std::size_t start_ = 0;  // where the current token begins
  std::size_t at_ = 0;
  int parentheses_ = 0;
  bool inside_ = false;  // inside an action
  bool failed_ = false;
};

}  // namespace swarm::templates
