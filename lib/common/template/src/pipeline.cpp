// The parts of Evaluator that evaluate pipelines, commands and operands.
#include "evaluator.h"
#include "gotext/gotext.h"

namespace swarm::templates {

Result<Value> Evaluator::Evaluate(const Pipeline& pipeline, const Value& dot) {
  At(pipeline);
  Value value;
  const Value* piped = nullptr;
  for (const Command& command : pipeline.commands) {
    SWARM_ASSIGN_OR_RETURN(Value next, Evaluate(command, dot, piped));
    value = std::move(next);
    piped = &value;
  }
  for (const std::string_view name : pipeline.variables) {
    SWARM_RETURN_IF_ERROR(Assign(name, value, pipeline.declares));
  }
  return value;
}

Result<Value> Evaluator::Evaluate(const Command& command, const Value& dot, const Value* piped) {
  const Operand& first = command.operands.front();
  const Arguments arguments{&first + 1, command.operands.size() - 1, piped};
  return Evaluate(first, dot, arguments, &command);
}

Result<Value> Evaluator::Evaluate(const Operand& operand, const Value& dot) {
  return Evaluate(operand, dot, {}, nullptr);
}

Result<Value> Evaluator::Evaluate(const Operand& operand, const Value& dot,
                                  const Arguments& arguments, const Command* call) {
  // A pipeline in parentheses sets the error position itself.
  if (operand.kind != Operand::Kind::kPipeline) At(operand);
  SWARM_RETURN_IF_ERROR(Spend(0));
  switch (operand.kind) {
    case Operand::Kind::kField:
      return Fields(operand, dot, dot, arguments);
    case Operand::Kind::kFunction:
      return Call(operand, dot, arguments, call);
    case Operand::Kind::kChain: {
      SWARM_ASSIGN_OR_RETURN(Value base, Evaluate(*operand.base, dot));
      return Fields(operand, std::move(base), dot, arguments);
    }
    case Operand::Kind::kVariable:
      for (auto found = variables_.rbegin(); found != variables_.rend(); ++found) {
        if (found->first != operand.text) continue;
        SWARM_RETURN_IF_ERROR(Spend(static_cast<std::size_t>(found - variables_.rbegin())));
        if (!operand.fields.empty()) return Fields(operand, found->second, dot, arguments);
        SWARM_RETURN_IF_ERROR(RefuseArguments(operand, arguments));
        return found->second;
      }
      return Error("undefined variable: " + std::string(operand.text));
    case Operand::Kind::kPipeline:
      SWARM_RETURN_IF_ERROR(RefuseArguments(operand, arguments));
      return Evaluate(*operand.inner, dot);
    default:
      break;
  }
  SWARM_RETURN_IF_ERROR(RefuseArguments(operand, arguments));
  if (operand.kind == Operand::Kind::kDot) return dot;
  if (operand.kind == Operand::Kind::kNil) return Error("nil is not a command");
  if (!operand.value) return Error(std::string(operand.text) + " overflows int");
  return *operand.value;
}

Status Evaluator::RefuseArguments(const Operand& operand, const Arguments& arguments) {
  if (!arguments.any()) return {};
  return Error("can't give argument to non-function " + Source(operand));
}

Result<Value> Evaluator::Fields(const Operand& operand, Value value, const Value& dot,
                                const Arguments& arguments) {
  for (const std::string& name : operand.fields) {
    // Only the last field gets the arguments.
    const Arguments given = &name == &operand.fields.back() ? arguments : Arguments();
    const Members* members = value.members();
    const bool expands =
        members && (members->type == kContextType || members->type == kPayloadType);
    auto next = expands && name == "Expand" ? Expand(operand, value, dot, given)
                                            : Field(name, value, given);
    if (!next.ok()) return next;
    value = std::move(*next);
  }
  return value;
}

Result<Value> Evaluator::Field(const std::string& name, const Value& value,
                               const Arguments& arguments) {
  if (value.is_nil()) return Error("nil data; no entry for key " + gotext::Quote(name));
  const Members* members = value.members();
  const Value* found = members ? members->Find(name) : nullptr;
  if (!found && members && members->type == kDataType) found = members->Find(DataName(name));
  if (members && members->is_map) {
    if (arguments.any()) return Error(name + " is not a method but has arguments");
    if (!found) return Error("map has no entry for key " + gotext::Quote(name));
    return *found;
  }
  // The data for a payload (a secret or config) embeds the ordinary context, whose fields are
  // promoted as in Go.
  if (members && members->type == kPayloadType && !found) {
    found = members->entries.front().second.members()->Find(name);
  }
  if (!found) return Error("can't evaluate field " + name + " in type " + value.Type());
  if (arguments.any()) return Error(name + " has arguments but cannot be invoked as function");
  return *found;
}

}  // namespace swarm::templates
