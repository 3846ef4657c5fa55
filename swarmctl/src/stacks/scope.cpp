#include "stacks/scope.h"

#include <algorithm>
#include <ranges>
#include <string_view>
#include <utility>

#include "output/output.h"

namespace swarm::ctl {
namespace {

Status SetReplicas(const std::string& key, std::uint64_t replicas, convert::StackService* service) {
  const auto refuse = [&key](const char* why) {
    return Status(Code::kInvalidArgument,
                  "service " + Escaped(key) + " cannot be scaled, because " + why);
  };
  if (!service->spec.has_replicated()) return refuse("it is a job, or runs on every node");
  if (replicas > 1 && service->key_places.contains("container_name"))
    return refuse("each container needs a name of its own; remove its container_name");
  service->spec.mutable_replicated()->set_replicas(replicas);
  service->key_places.emplace("scale", service->place);
  return Status::Ok();
}

}  // namespace

Status CheckServiceKeys(const convert::Stack& stack, const std::vector<std::string>& keys) {
  for (const std::string& key : keys) {
    if (!std::ranges::contains(stack.services | std::views::keys, key))
      return {Code::kNotFound, "no such service: " + Escaped(key)};
  }
  return Status::Ok();
}

std::set<std::string> KeysWithNeeds(const convert::Stack& stack,
                                    const std::vector<std::string>& keys, bool with_dependencies) {
  std::set<std::string> out(keys.begin(), keys.end());
  // A service comes after its steps and dependencies.
  for (const auto& [key, service] : stack.services | std::views::reverse) {
    if (out.contains(service.pre_start_of)) out.insert(key);
    if (with_dependencies && out.contains(key)) out.insert_range(service.needs | std::views::keys);
  }
  return out;
}

std::set<std::string> KeysWithBaseImages(const convert::Stack& stack, std::set<std::string> keys) {
  constexpr std::string_view kPrefix = "service:";
  for (std::size_t count = 0; count != keys.size();) {
    count = keys.size();
    for (const auto& [key, service] : stack.services) {
      if (!service.build || !keys.contains(key)) continue;
      for (const std::string& context : service.build->additional_contexts | std::views::values) {
        if (context.starts_with(kPrefix)) keys.insert(context.substr(kPrefix.size()));
      }
    }
  }
  return keys;
}

void DropUnusedObjects(convert::Stack* stack) {
  std::set<std::string> networks;
  std::set<std::string> secrets;
  std::set<std::string> configs;
  for (const convert::StackService& service : stack->services | std::views::values) {
    const pb::TaskSpec& task = service.spec.task();
    for (const auto& use : task.networks()) networks.insert(use.target());
    for (const auto& use : task.container().secrets()) secrets.insert(use.secret_name());
    for (const auto& use : task.container().configs()) configs.insert(use.config_name());
  }
  std::erase_if(stack->networks, [&networks](const auto& network) {
    return !networks.contains(network.second.spec.annotations().name());
  });
  for (auto& [key, file] : stack->secrets) file.skipped = !secrets.contains(key);
  for (auto& [key, file] : stack->configs) file.skipped = !configs.contains(key);
}

Status ApplyScope(const DeployScope& scope, convert::Stack* stack) {
  std::vector<std::string> named;
  if (scope.services) {
    named = *scope.services;
  } else {
    named.append_range(stack->services | std::views::keys);
  }
  SWARM_RETURN_IF_ERROR(CheckServiceKeys(*stack, named));
  for (const std::string& key : scope.replicas | std::views::keys)
    SWARM_RETURN_IF_ERROR(CheckServiceKeys(*stack, {key}));
  const std::set<std::string> covered = KeysWithNeeds(*stack, named, scope.with_dependencies);
  std::set<std::string> images;
  for (const auto& [key, service] : stack->services) {
    if (covered.contains(key) && !service.build)
      images.insert(service.spec.task().container().image());
  }
  // A covered service may run the image that another one builds, or build on top of it.
  std::set<std::string> lenders = covered;
  for (const auto& [key, service] : stack->services) {
    if (service.build && images.contains(service.spec.task().container().image()))
      lenders.insert(key);
  }
  lenders = KeysWithBaseImages(*stack, std::move(lenders));
  const auto is_left_out = [&covered](const auto& one) { return !covered.contains(one.first); };
  for (auto& [key, service] : stack->services) {
    if (!covered.contains(key)) {
      stack->left_out.insert(service.spec.annotations().name());
      if (lenders.contains(key)) stack->image_lenders.emplace_back(key, service);
      continue;
    }
    const bool is_named =
        std::ranges::contains(named, key) || std::ranges::contains(named, service.pre_start_of);
    service.recreation = is_named ? scope.of_named : scope.of_dependencies;
    std::erase_if(service.needs, is_left_out);
    if (const auto replicas = scope.replicas.find(key); replicas != scope.replicas.end())
      SWARM_RETURN_IF_ERROR(SetReplicas(key, replicas->second, &service));
  }
  if (std::erase_if(stack->services, is_left_out) > 0) DropUnusedObjects(stack);
  stack->starts = scope.starts;
  return Status::Ok();
}

}  // namespace swarm::ctl
