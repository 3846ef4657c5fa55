#include "expander.h"

#include <memory>
#include <utility>

#include "evaluator.h"
#include "functions.h"
#include "parser.h"

namespace swarm::templates {
namespace {

// The budget of an Expander. It is far more than a real template needs, and stops nested ranges,
// which multiply the work.
constexpr std::size_t kStepBudget = 100'000;
constexpr std::size_t kBytesPerStep = 256;
constexpr std::size_t kParsingCostFactor = 16;  // parsing costs this many times as much as copying

Value MakeMap(const std::map<std::string, std::string>& from) {
  auto members = std::make_shared<Members>();
  members->is_map = true;
  members->type = "map[string]string";
  for (const auto& [key, value] : from) members->entries.emplace_back(key, MakeText(value));
  return Value{std::shared_ptr<const Members>(std::move(members))};
}

Value MakeContext(const Context& c) {
  const Value service = MakeStruct({{"ID", MakeText(c.service.id)},
                                    {"Name", MakeText(c.service.name)},
                                    {"Labels", MakeMap(c.service.labels)}});
  const Value platform =
      MakeStruct({{"Architecture", MakeText(c.node.architecture)}, {"OS", MakeText(c.node.os)}},
                 "template.Platform");
  const Value node = MakeStruct({{"ID", MakeText(c.node.id)},
                                 {"Hostname", MakeText(c.node.hostname)},
                                 {"Platform", platform}});
  const Value task = MakeStruct({{"ID", MakeText(c.task.id)},
                                 {"Name", MakeText(c.task.name)},
                                 {"Slot", MakeText(c.task.slot)}});
  return MakeStruct({{"Service", service}, {"Node", node}, {"Task", task}},
                    std::string(kContextType));
}

const Context& NoContext() {
  static const Context none;
  return none;
}

Value PointerTo(Value value) {
  value.is_pointer = true;
  return value;
}

}  // namespace

Expander::Expander(const Context& context)
    : context_(context),
      has_functions_(context.secret || context.config || context.env),
      plain_(MakeContext(context)),
      payload_(MakeStruct({{"Context", plain_}}, std::string(kPayloadType))),
      steps_left_(kStepBudget) {}

Expander::Expander(Value data)
    : context_(NoContext()),
      for_output_(true),
      has_functions_(false),
      plain_(std::move(data)),
      steps_left_(kStepBudget) {}

const Context::Lookup* Expander::Find(std::string_view name) const {
  const Context::Lookup* found = name == "secret"   ? &context_.secret
                                 : name == "config" ? &context_.config
                                 : name == "env"    ? &context_.env
                                                    : nullptr;
  return found && *found ? found : nullptr;
}

bool Expander::Spend(std::size_t bytes) {
  const std::size_t cost = 1 + bytes / kBytesPerStep;
  if (cost > steps_left_) {
    steps_left_ = 0;
    return false;
  }
  steps_left_ -= cost;
  return true;
}

Result<std::string> Expander::Expand(std::string_view text) {
  // A longer text gets a larger budget.
  steps_left_ += text.size();
  return Run(text, has_functions_);
}

Result<std::string> Expander::ExpandInner(std::string_view text, bool with_functions) {
  if (Spend(text.size() * kParsingCostFactor)) return Run(text, with_functions);
  return Status(Code::kResourceExhausted, "the expansion takes too long");
}

Result<std::string> Expander::Run(std::string_view text, bool with_functions) {
  if (text.find("{{") == text.npos) return std::string(text);
  const auto knows = [this, with_functions](std::string_view name) {
    const Function* function = FunctionOf(name);
    const bool of_payloads = name == "secret" || name == "config" || name == "env";
    return function && (!of_payloads || (with_functions && Find(name)));
  };
  SWARM_ASSIGN_OR_RETURN(const Definitions parsed, Parse(text, knows));
  const Value& root = with_functions ? payload_ : plain_;
  return Evaluator(text, parsed, *this).Run(for_output_ ? root : PointerTo(root));
}

}  // namespace swarm::templates
