// The parts of Evaluator that call functions.
#include "evaluator.h"

namespace swarm::templates {
namespace {

constexpr Function kExpand = {"Expand", 1, false, Function::Texts::kAll, nullptr};

std::string WrongCount(const Function& function, std::size_t count, std::size_t piped) {
  const std::string begin = "wrong number of args for " + std::string(function.name) + ": want ";
  const std::string least = std::to_string(function.least) + " got ";
  return function.open ? begin + "at least " + least + std::to_string(count)
                       : begin + least + std::to_string(count + piped);
}

}  // namespace

Result<Value> Evaluator::Call(const Operand& operand, const Value& dot, const Arguments& arguments,
                              const Command* call) {
  const Function& function = *expander_.FunctionOf(operand.text);
  const bool is_and_or = function.name == "and" || function.name == "or";
  if (is_and_or && arguments.any()) return EvaluateAndOr(dot, arguments, function.name == "or");
  SWARM_ASSIGN_OR_RETURN(const std::vector<Value> values,
                         EvaluateArguments(function, dot, arguments));
  auto result = Invoke(function, arguments, values);
  if (result.ok()) return result;
  if (call) {
    At(*call);
  } else {
    At(operand);
  }
  const bool too_much = result.status().code() == Code::kResourceExhausted;
  return Error("error calling " + std::string(function.name) + ": " + result.status().message(),
               too_much ? Code::kResourceExhausted : Code::kInvalidArgument);
}

Result<Value> Evaluator::Expand(const Operand& operand, const Value& context, const Value& dot,
                                const Arguments& arguments) {
  SWARM_ASSIGN_OR_RETURN(const std::vector<Value> values,
                         EvaluateArguments(kExpand, dot, arguments));
  if (!expander_.Enter()) return Error("the expansion is nested too deeply");
  auto text =
      expander_.ExpandInner(*values.front().text(), context.members()->type == kPayloadType);
  expander_.Leave();
  if (text.ok()) return MakeText(std::move(*text));
  At(operand);
  return Error("error calling Expand: " + text.status().message(), text.status().code());
}

Result<std::vector<Value>> Evaluator::EvaluateArguments(const Function& function, const Value& dot,
                                                        const Arguments& arguments) {
  const std::size_t piped = arguments.piped ? 1 : 0;
  const std::size_t count = arguments.count + piped;
  if (count < function.least || (!function.open && count > function.least)) {
    return Error(WrongCount(function, arguments.count, piped));
  }
  std::vector<Value> out;
  std::size_t bytes = 0;
  const auto wants_text = [&function, &out] {
    return function.texts == Function::Texts::kAll ||
           (function.texts == Function::Texts::kFirst && out.empty());
  };
  for (std::size_t i = 0; i < arguments.count; ++i) {
    SWARM_ASSIGN_OR_RETURN(Value value, Argument(arguments.first[i], dot, wants_text()));
    if (value.text()) bytes += value.text()->size();
    out.push_back(std::move(value));
  }
  if (arguments.piped) {
    if (wants_text()) SWARM_RETURN_IF_ERROR(CheckText(*arguments.piped));
    out.push_back(*arguments.piped);
  }
  SWARM_RETURN_IF_ERROR(Spend(bytes));
  return out;
}

Result<Value> Evaluator::Argument(const Operand& operand, const Value& dot, bool text) {
  At(operand);
  if (operand.kind == Operand::Kind::kNil) {
    return text ? Result<Value>(Error("cannot assign nil to string")) : Value();
  }
  if (text && operand.kind == Operand::Kind::kConstant &&
      !(operand.value && operand.value->text())) {
    return Error("expected string; found " + Source(operand));
  }
  SWARM_ASSIGN_OR_RETURN(Value value, Evaluate(operand, dot));
  if (text) SWARM_RETURN_IF_ERROR(CheckText(value));
  return value;
}

Status Evaluator::CheckText(const Value& value) {
  if (value.text()) return {};
  if (value.is_nil()) return Error("invalid value; expected string");
  return Error("wrong type for value; expected string; got " + value.Type());
}

Result<Value> Evaluator::EvaluateAndOr(const Value& dot, const Arguments& arguments, bool wanted) {
  for (std::size_t i = 0; i < arguments.count; ++i) {
    SWARM_ASSIGN_OR_RETURN(Value value, Argument(arguments.first[i], dot, false));
    const bool last = i + 1 == arguments.count && !arguments.piped;
    if (last || value.Truth() == wanted) return value;
  }
  return *arguments.piped;
}

Result<Value> Evaluator::Invoke(const Function& function, const Arguments& arguments,
                                const std::vector<Value>& values) {
  if (function.run) return function.run(values);
  if (const Context::Lookup* lookup = expander_.Find(function.name)) {
    SWARM_ASSIGN_OR_RETURN(std::string found, (*lookup)(*values.front().text()));
    SWARM_RETURN_IF_ERROR(Spend(found.size()));
    return MakeText(std::move(found));
  }
  // Only the function "call" remains. It always fails, because no value is a function.
  const Value& value = values.front();
  if (value.is_nil()) return Status(Code::kInvalidArgument, "call of nil");
  const std::string name = arguments.count > 0 ? Source(*arguments.first)
                           : value.text()      ? *value.text()
                                               : '<' + value.Type() + " Value>";
  return Status(Code::kInvalidArgument, "non-function " + name + " of type " + value.Type());
}

}  // namespace swarm::templates
