// Runs a parsed template in Go's template language. `dot` is the current value, written as {{.}}.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "expander.h"
#include "functions.h"
#include "tree.h"

namespace swarm::templates {

class Evaluator {
 public:
  Evaluator(std::string_view text, const Definitions& definitions, Expander& expander)
      : text_(text), definitions_(definitions), expander_(expander) {}

  Result<std::string> Run(const Value& dot);

 private:
  // Whether the innermost range goes on with the next entry, or ends.
  enum class Jump { kNone, kBreak, kContinue };

  // The arguments of a function. The value from the previous command of a pipeline is the last
  // argument.
  struct Arguments {
    const Operand* first = nullptr;
    std::size_t count = 0;
    const Value* piped = nullptr;

    bool any() const { return count > 0 || piped; }
  };

  // --- actions ---
  Status Walk(const std::vector<Action>& actions, const Value& dot);
  Status Step(const Action& action, const Value& dot);
  Status Branch(const Action& action, const Value& dot);
  Status Range(const Action& action, const Value& dot);
  Status Iterate(const Action& action, const Value& key, const Value& value);
  Status RunTemplate(const Action& action, const Value& dot);
  Status Write(const Value& value);
  Status Append(std::string_view text);

  // --- pipelines ---
  Result<Value> Evaluate(const Pipeline& pipeline, const Value& dot);
  Result<Value> Evaluate(const Command& command, const Value& dot, const Value* piped);
  // An operand that stands alone, such as an argument.
  Result<Value> Evaluate(const Operand& operand, const Value& dot);
  // Errors of a function are reported at the position of `call`.
  Result<Value> Evaluate(const Operand& operand, const Value& dot, const Arguments& arguments,
                         const Command* call);
  Result<Value> Fields(const Operand& operand, Value value, const Value& dot,
                       const Arguments& arguments);
  Result<Value> Field(const std::string& name, const Value& value, const Arguments& arguments);
  Status RefuseArguments(const Operand& operand, const Arguments& arguments);
  Status Assign(std::string_view name, const Value& value, bool declares);

  // --- functions (call.cpp) ---
  Result<Value> Call(const Operand& operand, const Value& dot, const Arguments& arguments,
                     const Command* call);
  // Implements the context's method Expand, which expands another template.
  Result<Value> Expand(const Operand& operand, const Value& context, const Value& dot,
                       const Arguments& arguments);
  // Evaluates the arguments, and checks their number and types.
  Result<std::vector<Value>> EvaluateArguments(const Function& function, const Value& dot,
                                               const Arguments& arguments);
  Result<Value> Argument(const Operand& operand, const Value& dot, bool text);
  Status CheckText(const Value& value);
  // Implements "and" and "or": returns the first argument whose truth is `wanted`, or else the
  // last. Later arguments are not evaluated.
  Result<Value> EvaluateAndOr(const Value& dot, const Arguments& arguments, bool wanted);
  Result<Value> Invoke(const Function& function, const Arguments& arguments,
                       const std::vector<Value>& values);

  // --- errors ---
  using Place = std::variant<const Action*, const Pipeline*, const Command*, const Operand*>;
  // The function At sets the position that the next Error reports.
  template <class Node>
  void At(const Node& node) {
    at_ = &node;
  }
  void At(const Operand& operand);
  Status Error(const std::string& what, Code code = Code::kInvalidArgument) const;
  // Charges the work to the budget of the Expander, and fails when that is used up.
  Status Spend(std::size_t bytes);

  std::string_view text_;
  const Definitions& definitions_;
  Expander& expander_;
  std::string_view name_ = kRootName;  // the name of the running template
  Place at_;
  std::vector<std::pair<std::string_view, Value>> variables_;
  Jump jump_ = Jump::kNone;
  std::string out_;
};

}  // namespace swarm::templates
