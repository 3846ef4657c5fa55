// Reads the tokens and pipelines inside a Go template's actions, which are the parts in {{ }}.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "lexer.h"
#include "swarm/status.h"
#include "tree.h"

namespace swarm::templates {

// Whether there is a function of this name.
using KnowsFunction = std::function<bool(std::string_view name)>;

// The variables that are in scope at one position in the template.
class Variables {
 public:
  std::size_t size() const { return names_.size(); }
  bool Has(std::string_view name) const { return counts_.count(name) > 0; }
  void Add(std::string_view name) {
    names_.push_back(name);
    ++counts_[name];
  }
  void Shrink(std::size_t size) {
    for (; names_.size() > size; names_.pop_back()) {
      const auto found = counts_.find(names_.back());
      if (--found->second == 0) counts_.erase(found);
    }
  }

 private:
  std::vector<std::string_view> names_;
  std::unordered_map<std::string_view, std::size_t> counts_;
};

class PipelineReader {
 public:
  // The limit for the nesting of blocks and parentheses, counted together.
  static constexpr int kMaxDepth = 100;

  // The state that a {{define}} block does not share with the text around it.
  struct Scope {
    Variables variables;
    int ranges = 0;
    std::optional<std::size_t> action;  // where the action being read begins
  };

  PipelineReader(std::string_view text, const KnowsFunction& knows)
      : text_(text), knows_(knows), lexer_(text) {}

  Token Take();
  // Pushes a token back, so that it is the next token again.
  void PushBack(Token token) { pushed_back_.push_back(std::move(token)); }
  const Token& Peek();
  // Like Peek and Take, but these skip spaces, which only separate operands.
  const Token& PeekNonSpace();
  Token TakeNonSpace();
  Status Expect(Token::Kind kind, std::string_view where);

  // Reads up to and including `end`. `where` is used in error messages.
  Result<Pipeline> ReadPipeline(std::string_view where, Token::Kind end);

  Status Error(const std::string& what) const;
  Status Unexpected(const Token& token, std::string_view where) const;

  std::string_view text() const { return text_; }
  Scope& scope() { return scope_; }
  int& depth() { return depth_; }

 private:
  Status Declarations(std::string_view where, Pipeline* out);
  Result<Command> ReadCommand();
  Result<Operand> ReadOperand();
  Result<Operand> Term();

  const std::string_view text_;
  const KnowsFunction& knows_;
  Lexer lexer_;
  std::vector<Token> pushed_back_;     // tokens that were pushed back; the last is taken first
  std::size_t last_token_offset_ = 0;  // where the last token of the lexer begins
  Scope scope_;
  int depth_ = 0;
};

}  // namespace swarm::templates
