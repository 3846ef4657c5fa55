#include "pipeline_reader.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "constants.h"
#include "gotext/gotext.h"

namespace swarm::templates {
namespace {

using Kind = Token::Kind;

bool BeginsOperand(Kind kind) {
  switch (kind) {
    case Kind::kTrueOrFalse:
    case Kind::kCharacter:
    case Kind::kComplex:
    case Kind::kDot:
    case Kind::kField:
    case Kind::kName:
    case Kind::kNumber:
    case Kind::kNil:
    case Kind::kRaw:
    case Kind::kQuoted:
    case Kind::kVariable:
    case Kind::kLeftParen:
      return true;
    default:
      return false;
  }
}

Result<std::optional<Value>> Constant(const Token& token) {
  switch (token.kind) {
    case Kind::kTrueOrFalse:
      return std::optional(Value{token.text == "true"});
    case Kind::kNumber:
      return ReadNumber(token.text);
    case Kind::kComplex: {
      SWARM_ASSIGN_OR_RETURN(Value value, ReadComplex(token.text));
      return std::optional(std::move(value));
    }
    case Kind::kCharacter: {
      SWARM_ASSIGN_OR_RETURN(Value value, ReadCharacter(token.text));
      return std::optional(std::move(value));
    }
    default: {
      SWARM_ASSIGN_OR_RETURN(std::string text, ReadQuoted(token.text));
      return std::optional(MakeText(std::move(text)));
    }
  }
}

}  // namespace

Token PipelineReader::Take() {
  if (pushed_back_.empty()) {
    Token token = lexer_.Next();
    last_token_offset_ = token.offset;
    return token;
  }
  Token token = std::move(pushed_back_.back());
  pushed_back_.pop_back();
  return token;
}

const Token& PipelineReader::Peek() {
  if (pushed_back_.empty()) PushBack(Take());
  return pushed_back_.back();
}

const Token& PipelineReader::PeekNonSpace() {
  while (Peek().kind == Kind::kSpace) Take();
  return Peek();
}

Token PipelineReader::TakeNonSpace() {
  PeekNonSpace();
  return Take();
}

Status PipelineReader::Error(const std::string& what) const {
  return {Code::kInvalidArgument, "template: " + LineOf(text_, last_token_offset_) + ": " + what};
}

Status PipelineReader::Unexpected(const Token& token, std::string_view where) const {
  if (token.kind != Kind::kError) {
    return Error("unexpected " + Describe(token) + " in " + std::string(where));
  }
  std::string begun;
  if (scope_.action && LineOf(text_, *scope_.action) != LineOf(text_, token.offset)) {
    begun = token.text.ends_with(" action") ? " started at " : " in action started at ";
    begun += LineOf(text_, *scope_.action);
  }
  return Error(token.text + begun);
}

Status PipelineReader::Expect(Kind kind, std::string_view where) {
  const Token token = TakeNonSpace();
  return token.kind == kind ? Status() : Unexpected(token, where);
}

Result<Pipeline> PipelineReader::ReadPipeline(std::string_view where, Kind end) {
  Pipeline out;
  out.offset = PeekNonSpace().offset;
  SWARM_RETURN_IF_ERROR(Declarations(where, &out));
  while (PeekNonSpace().kind != end) {
    if (!BeginsOperand(Peek().kind)) return Unexpected(Take(), where);
    SWARM_ASSIGN_OR_RETURN(Command command, ReadCommand());
    out.commands.push_back(std::move(command));
  }
  Take();
  if (out.commands.empty()) return Error("missing value for " + std::string(where));
  for (std::size_t i = 1; i < out.commands.size(); ++i) {
    const Operand::Kind first = out.commands[i].operands.front().kind;
    if (first == Operand::Kind::kConstant || first == Operand::Kind::kDot ||
        first == Operand::Kind::kNil) {
      return Error("non executable command in pipeline stage " + std::to_string(i + 1));
    }
  }
  return out;
}

// Reads the variables at the start of a pipeline: "$x :=", "$x =", or in a range "$x, $y :=".
Status PipelineReader::Declarations(std::string_view where, Pipeline* out) {
  while (PeekNonSpace().kind == Kind::kVariable) {
    Token variable = Take();
    const Token behind = Peek();
    const Token next = PeekNonSpace();
    const bool comma = next.kind == Kind::kOther && next.text == ",";
    if (next.kind != Kind::kAssign && next.kind != Kind::kDeclare && !comma) {
      // The variable is an operand, not a declaration.
      if (behind.kind == Kind::kSpace) PushBack(behind);
      PushBack(std::move(variable));
      return {};
    }
    Take();
    out->declares = next.kind != Kind::kAssign;
    out->variables.push_back(text_.substr(variable.offset, variable.text.size()));
    scope_.variables.Add(out->variables.back());
    if (!comma) return {};
    if (where != "range" || out->variables.size() > 1) {
      return Error("too many declarations in " + std::string(where));
    }
    const Kind second = PeekNonSpace().kind;
    if (second != Kind::kVariable && second != Kind::kClose && second != Kind::kRightParen) {
      return Error("range can only initialize variables");
    }
  }
  return {};
}

Result<Command> PipelineReader::ReadCommand() {
  Command out;
  out.offset = PeekNonSpace().offset;
  while (true) {
    if (BeginsOperand(PeekNonSpace().kind)) {
      SWARM_ASSIGN_OR_RETURN(Operand operand, ReadOperand());
      out.operands.push_back(std::move(operand));
    }
    Token token = Take();
    if (token.kind == Kind::kSpace) continue;
    if (token.kind == Kind::kClose || token.kind == Kind::kRightParen) {
      PushBack(std::move(token));
    } else if (token.kind != Kind::kPipe) {
      return Unexpected(token, "operand");
    }
    return out;
  }
}

Result<Operand> PipelineReader::ReadOperand() {
  SWARM_ASSIGN_OR_RETURN(Operand term, Term());
  if (Peek().kind != Kind::kField) return term;
  const std::size_t offset = Peek().offset;
  std::vector<std::string> fields;
  while (Peek().kind == Kind::kField) fields.push_back(Take().text.substr(1));
  switch (term.kind) {
    case Operand::Kind::kConstant:
    case Operand::Kind::kDot:
    case Operand::Kind::kNil:
      return Error("unexpected . after term " + gotext::Quote(Source(term)));
    case Operand::Kind::kField:
    case Operand::Kind::kVariable:
      term.offset = offset;
      std::move(fields.begin(), fields.end(), std::back_inserter(term.fields));
      return term;
    default:
      break;
  }
  Operand chain;
  chain.kind = Operand::Kind::kChain;
  chain.offset = offset;
  chain.fields = std::move(fields);
  chain.base = std::make_unique<Operand>(std::move(term));
  return chain;
}

Result<Operand> PipelineReader::Term() {
  const Token token = Take();
  Operand out;
  out.offset = token.offset;
  out.text = text_.substr(token.offset, token.text.size());
  switch (token.kind) {
    case Kind::kDot:
      out.kind = Operand::Kind::kDot;
      return out;
    case Kind::kNil:
      out.kind = Operand::Kind::kNil;
      return out;
    case Kind::kField:
      out.kind = Operand::Kind::kField;
      out.text = {};
      out.fields.push_back(token.text.substr(1));
      return out;
    case Kind::kVariable:
      out.kind = Operand::Kind::kVariable;
      if (scope_.variables.Has(out.text)) return out;
      return Error("undefined variable " + gotext::Quote(out.text));
    case Kind::kName:
      out.kind = Operand::Kind::kFunction;
      if (knows_(out.text)) return out;
      return Error("function " + gotext::Quote(out.text) + " not defined");
    case Kind::kLeftParen: {
      if (++depth_ > kMaxDepth) return Error("max expression depth exceeded");
      out.kind = Operand::Kind::kPipeline;
      SWARM_ASSIGN_OR_RETURN(Pipeline inner,
                             ReadPipeline("parenthesized pipeline", Kind::kRightParen));
      out.inner = std::make_unique<Pipeline>(std::move(inner));
      --depth_;
      return out;
    }
    default:
      break;
  }
  out.kind = Operand::Kind::kConstant;
  auto value = Constant(token);
  if (!value.ok()) return Error(value.status().message());
  out.value = std::move(*value);
  return out;
}

}  // namespace swarm::templates
