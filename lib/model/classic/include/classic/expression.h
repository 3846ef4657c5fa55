// Expressions of the classic Docker Swarm, such as "image==nginx*" and "zone!=/^eu-[12]$/".
//
//   key       two or more letters, digits, "-", "_" and "."
//   operator  == or !=
//   value     a text in which "*" stands for any characters, or a regular expression between
//             slashes. A leading "~" makes the expression a preference (a "wish")
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "swarm/status.h"

namespace re2 {
class RE2;
}

namespace swarm::classic {

// Threading: [any].
class Pattern {
 public:
  // Fails with InvalidArgument if a regular expression is invalid or needs too much memory.
  static Result<Pattern> Parse(std::string_view text);
  bool Matches(std::string_view text) const;

 private:
  std::string exact_;  // used only if `expression_` is null
  std::shared_ptr<const re2::RE2> expression_;
};

struct Expression {
  std::string text;  // as it was written
  std::string key;
  bool equal = true;  // true for the operator ==, false for !=
  bool wish = false;  // only a preference: it is ignored if no node satisfies it
  Pattern value;
};

// Errors are InvalidArgument, and begin with the same text as in classic Swarm.
Result<Expression> ParseExpression(std::string_view text);

}  // namespace swarm::classic
