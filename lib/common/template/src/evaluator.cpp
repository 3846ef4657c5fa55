#include "evaluator.h"

#include "format.h"
#include "gotext/gotext.h"
#include "gotext/runes.h"

namespace swarm::templates {
namespace {

// Truncates a long text for an error message, because such messages are stored and sent to other
// nodes.
std::string Shortened(std::string text) {
  constexpr std::size_t kLongest = 1000;
  if (text.size() <= kLongest) return text;
  return std::string(gotext::FirstRunes(std::string_view(text).substr(0, kLongest), kLongest)) +
         "...";
}

}  // namespace

Result<std::string> Evaluator::Run(const Value& dot) {
  variables_.emplace_back("$", dot);
  const auto& root = definitions_.find(kRootName)->second;
  SWARM_RETURN_IF_ERROR(Walk(root, dot));
  return std::move(out_);
}

void Evaluator::At(const Operand& operand) {
  if (operand.kind == Operand::Kind::kPipeline) {
    at_ = operand.inner.get();
  } else {
    at_ = &operand;
  }
}

Status Evaluator::Error(const std::string& what, Code code) const {
  if (std::visit([](const auto* node) { return node == nullptr; }, at_)) {
    return {code, "template: " + std::string(name_) + ": " + Shortened(what)};
  }
  const std::size_t offset = std::visit([](const auto* node) { return node->offset; }, at_);
  const std::string source = std::visit([](const auto* node) { return Source(*node); }, at_);
  return {code, "template: " + PlaceOf(text_, offset) + ": executing " + gotext::Quote(name_) +
                    " at <" + Shortened(source) + ">: " + Shortened(what)};
}

Status Evaluator::Spend(std::size_t bytes) {
  if (expander_.Spend(bytes)) return {};
  return Error("the expansion takes too long; make the template simpler", Code::kResourceExhausted);
}

Status Evaluator::Write(const Value& value) {
  if (value.is_nil()) return Append("<no value>");
  if (value.text()) return Append(*value.text());
  // The limit is one byte above kMaxText, so that Append refuses a truncated text.
  return Append(TextOf(value.Pointee(), "v", kMaxText + 1));
}

Status Evaluator::Append(std::string_view text) {
  if (out_.size() + text.size() > kMaxText) {
    return Error("the expanded text is longer than " + std::to_string(kMaxText) + " bytes",
                 Code::kResourceExhausted);
  }
  out_ += text;
  return Spend(text.size());
}

Status Evaluator::Walk(const std::vector<Action>& actions, const Value& dot) {
  if (!expander_.Enter()) {
    return Error("exceeded maximum template depth (" + std::to_string(Expander::kMaxDepth) + ")");
  }
  for (const Action& action : actions) {
    SWARM_RETURN_IF_ERROR(Step(action, dot));
    if (jump_ != Jump::kNone) break;
  }
  expander_.Leave();
  return {};
}

Status Evaluator::Step(const Action& action, const Value& dot) {
  switch (action.kind) {
    case Action::Kind::kText:
      At(action);
      return Append(action.text);
    case Action::Kind::kOutput: {
      SWARM_ASSIGN_OR_RETURN(const Value value, Evaluate(*action.pipeline, dot));
      return action.pipeline->variables.empty() ? Write(value) : Status();
    }
    case Action::Kind::kIf:
    case Action::Kind::kWith:
      return Branch(action, dot);
    case Action::Kind::kRange:
      return Range(action, dot);
    case Action::Kind::kBreak:
      jump_ = Jump::kBreak;
      return {};
    case Action::Kind::kContinue:
      jump_ = Jump::kContinue;
      return {};
    case Action::Kind::kTemplate:
      return RunTemplate(action, dot);
  }
  return {};
}

Status Evaluator::Branch(const Action& action, const Value& dot) {
  const std::size_t scope = variables_.size();
  const std::vector<Action>* body = &action.otherwise;
  Value inner = dot;
  for (const Action::Branch& branch : action.branches) {
    SWARM_ASSIGN_OR_RETURN(Value value, Evaluate(branch.pipeline, dot));
    if (!value.Truth()) continue;
    body = &branch.body;
    if (action.kind == Action::Kind::kWith) inner = std::move(value);
    break;
  }
  SWARM_RETURN_IF_ERROR(Walk(*body, inner));
  variables_.resize(scope);
  return {};
}

Status Evaluator::Range(const Action& action, const Value& dot) {
  const std::size_t scope = variables_.size();
  const Pipeline& pipeline = action.branches.front().pipeline;
  SWARM_ASSIGN_OR_RETURN(const Value over, Evaluate(pipeline, dot));
  const Members* members = over.is_pointer ? nullptr : over.members();
  bool any = false;
  if (over.number() || over.byte()) {
    if (pipeline.variables.size() > 1) {
      const std::string shown = TextOf(over);
      return Error("can't use " + shown + " to iterate over more than one variable");
    }
    const std::int64_t end = over.number() ? *over.number() : *over.byte();
    for (std::int64_t i = 0; i < end && jump_ != Jump::kBreak; ++i) {
      any = true;
      const Value value = over.number() ? Value{i} : Value{static_cast<Value::Byte>(i)};
      SWARM_RETURN_IF_ERROR(Iterate(action, {}, value));
    }
  } else if (members && (members->is_map || members->is_list)) {
    std::int64_t place = 0;
    for (const auto& [name, value] : members->entries) {
      any = true;
      const Value key = members->is_list ? Value{place++} : MakeText(name);
      SWARM_RETURN_IF_ERROR(Iterate(action, key, value));
      if (jump_ == Jump::kBreak) break;
    }
  } else if (!over.is_nil()) {
    return Error("range can't iterate over " + TextOf(over.Pointee()));
  }
  jump_ = Jump::kNone;
  if (!any) SWARM_RETURN_IF_ERROR(Walk(action.otherwise, dot));
  variables_.resize(scope);
  return {};
}

// Runs one iteration of a range: assigns `key` and `value` to the variables of the range's
// pipeline, and then runs the body.
Status Evaluator::Iterate(const Action& action, const Value& key, const Value& value) {
  const Action::Branch& branch = action.branches.front();
  const std::size_t scope = variables_.size();
  const std::size_t count = branch.pipeline.variables.size();
  SWARM_RETURN_IF_ERROR(Spend(0));
  for (std::size_t i = 0; i < count; ++i) {
    const Value& given = i + 1 == count ? value : key;
    if (branch.pipeline.declares) {
      variables_[scope - count + i].second = given;
    } else {
      SWARM_RETURN_IF_ERROR(Assign(branch.pipeline.variables[i], given, false));
    }
  }
  jump_ = Jump::kNone;
  SWARM_RETURN_IF_ERROR(Walk(branch.body, value));
  variables_.resize(scope);
  return {};
}

// The called template sees only its argument, and none of the caller's variables.
Status Evaluator::RunTemplate(const Action& action, const Value& dot) {
  At(action);
  const auto found = definitions_.find(action.name);
  if (found == definitions_.end()) {
    return Error("template " + gotext::Quote(action.name) + " not defined");
  }
  Value given;
  if (action.pipeline) {
    SWARM_ASSIGN_OR_RETURN(given, Evaluate(*action.pipeline, dot));
  }
  SWARM_RETURN_IF_ERROR(Spend(0));
  std::vector<std::pair<std::string_view, Value>> own;
  own.emplace_back("$", given);
  variables_.swap(own);
  const std::string_view name = std::exchange(name_, found->first);
  SWARM_RETURN_IF_ERROR(Walk(found->second, given));
  name_ = name;
  variables_.swap(own);
  return {};
}

Status Evaluator::Assign(std::string_view name, const Value& value, bool declares) {
  if (declares) {
    variables_.emplace_back(name, value);
    return {};
  }
  for (auto found = variables_.rbegin(); found != variables_.rend(); ++found) {
    if (found->first != name) continue;
    found->second = value;
    return Spend(static_cast<std::size_t>(found - variables_.rbegin()));
  }
  return Error("undefined variable: " + std::string(name));
}

}  // namespace swarm::templates
