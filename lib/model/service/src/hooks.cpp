#include "model/hooks.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "model/lifecycle.h"
#include "model/options.h"

namespace swarm::model {
namespace {

const option::Option<std::uint64_t>& HookOptionOf(HookTime time) {
  return time == HookTime::kPostStart ? option::kPostStart : option::kPreStop;
}

// Reads one hook from the variables whose names begin with `prefix`.
Hook ReadHook(const std::map<std::string_view, std::string_view>& variables,
              const std::string& prefix) {
  const auto value = [&](const std::string& name) {
    const auto found = variables.find(prefix + name);
    return found == variables.end() ? std::nullopt : std::optional(std::string(found->second));
  };
  Hook hook{.user = value("user").value_or(""),
            .working_dir = value("dir").value_or(""),
            .privileged = value("privileged") == "true"};
  while (auto word = value(fmt::format("command.{}", hook.command.size() + 1)))
    hook.command.push_back(*std::move(word));
  const std::string env = prefix + "env.";
  for (auto at = variables.lower_bound(env); at != variables.end() && at->first.starts_with(env);
       ++at) {
    hook.env.push_back(fmt::format("{}={}", at->first.substr(env.size()), at->second));
  }
  return hook;
}

}  // namespace

std::string_view ComposeKeyOf(HookTime time) { return HookOptionOf(time).derived.compose_key; }

void SetHooks(HookTime time, const std::vector<Hook>& hooks, pb::ContainerSpec* container) {
  const option::Declaration& label = HookOptionOf(time);
  std::size_t number = 0;
  for (const Hook& hook : hooks) {
    const std::string prefix = fmt::format("{}.{}.", label.key, ++number);
    for (std::size_t i = 0; i < hook.command.size(); ++i)
      container->add_env(fmt::format("{}command.{}={}", prefix, i + 1, hook.command[i]));
    for (const std::string& variable : hook.env)
      container->add_env(fmt::format("{}env.{}", prefix, variable));
    if (!hook.user.empty()) container->add_env(prefix + "user=" + hook.user);
    if (!hook.working_dir.empty()) container->add_env(prefix + "dir=" + hook.working_dir);
    if (!hook.privileged) continue;
    container->add_env(prefix + "privileged=true");
    option::kPrivilegedHooks.Set(container->mutable_labels(), "true");
  }
  if (number > 0) label.Set(container->mutable_labels(), std::to_string(number));
}

bool HasHooks(HookTime time, const pb::ContainerSpec& container) {
  return HookOptionOf(time).TextIn(container.labels()) != nullptr;
}

Result<std::vector<Hook>> HooksOf(HookTime time, const pb::ContainerSpec& container) {
  std::vector<Hook> hooks;
  const auto& label = HookOptionOf(time);
  const std::string* text = label.TextIn(container.labels());
  if (text == nullptr) return hooks;
  const auto invalid = [&label](const std::string& why) {
    return Status(Code::kInvalidArgument,
                  fmt::format("label {}: {}; write the hooks under {} in a Compose file", label.key,
                              why, label.derived.compose_key));
  };
  const auto count = label.Parse(*text);
  if (!count) return invalid(label.WhyInvalid(*text));
  std::map<std::string_view, std::string_view> variables;
  for (const std::string_view variable : container.env()) {
    if (const std::size_t equals = variable.find('='); equals != variable.npos)
      variables[variable.substr(0, equals)] = variable.substr(equals + 1);
  }
  const std::string* allowed = option::kPrivilegedHooks.TextIn(container.labels());
  for (std::uint64_t number = 1; number <= *count; ++number) {
    Hook hook = ReadHook(variables, fmt::format("{}.{}.", label.key, number));
    if (hook.command.empty()) return invalid(fmt::format("hook {} has no command", number));
    // Admission sees only the label.
    if (hook.privileged && (allowed == nullptr || *allowed != "true")) {
      return invalid(fmt::format("hook {} is privileged without the label {}", number,
                                 option::kPrivilegedHooks.key));
    }
    hooks.push_back(std::move(hook));
  }
  return hooks;
}

std::optional<HookTime> HookTimeOf(std::string_view variable) {
  for (const HookTime time : {HookTime::kPostStart, HookTime::kPreStop}) {
    const std::string_view key = HookOptionOf(time).key;
    if (variable.starts_with(key) && variable.substr(key.size()).starts_with('.')) return time;
  }
  return std::nullopt;
}

void RemoveHookVariables(pb::ContainerSpec* container) {
  auto& env = *container->mutable_env();
  const auto is_of_hook = [](const std::string& one) { return HookTimeOf(one).has_value(); };
  env.erase(std::remove_if(env.begin(), env.end(), is_of_hook), env.end());
}

Duration PreStopTimeOf(const pb::ContainerSpec& container) {
  if (!HasHooks(HookTime::kPreStop, container)) return Duration::zero();
  // The upper bound keeps sums of times from overflowing.
  return std::clamp<Duration>(GraceOf(container), kLeastPreStopTime, std::chrono::hours(24));
}

}  // namespace swarm::model
