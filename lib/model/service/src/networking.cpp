#include "model/networking.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/ip_address.h"

namespace swarm::model {
namespace {

// Returns why several tasks would need a fixed address at once, or "".
std::string_view WhySeveralTasks(const Service& service) {
  const pb::ServiceSpec& spec = service.spec();
  if (service.IsGlobal()) return "it has a task on each node; remove the address, or the mode";
  const pb::ReplicatedJob& job = spec.replicated_job();
  if (std::max({spec.replicated().replicas(), service.Value(option::kAutoscaleMax),
                std::min(job.max_concurrent(), job.total_completions())}) > 1)
    return "it has several replicas; remove the address, and reach the service by its name";
  if (spec.update().order() == pb::UpdateConfig::START_FIRST ||
      spec.rollback().order() == pb::UpdateConfig::START_FIRST)
    return "the order start-first runs two tasks at once; use stop-first";
  return "";
}

}  // namespace

bool HasFixedAddress(const Workload& service) {
  return std::ranges::any_of(service.task().networks(),
                             [](const auto& use) { return !use.addresses().empty(); });
}

Status CheckFixedAddresses(const Service& service) {
  for (const pb::NetworkAttachmentConfig& use : service.task().networks()) {
    for (const std::string& text : use.addresses()) {
      const auto address = base::IpAddress::Parse(text);
      const std::string_view why = !address || address->ipv6() ? "that is not an IPv4 address"
                                   : use.addresses_size() > 1
                                       ? "a task has only one address on a network"
                                       : WhySeveralTasks(service);
      if (why.empty()) continue;
      return {Code::kInvalidArgument, fmt::format("service {} cannot have the fixed address {}: {}",
                                                  service.name(), text, why)};
    }
  }
  return {};
}

const std::string& NameInStack(const pb::NetworkSpec& network) {
  const std::string& name = network.annotations().name();
  const std::string* plain = option::kNetworkOf.TextIn(network.annotations().labels());
  const bool is_version =
      plain != nullptr && !StackOf(network).empty() && name.starts_with(*plain + "-");
  return is_version ? *plain : name;
}

std::string LineageOf(const pb::NetworkSpec& network) {
  return NameInStack(network) + "/" + StackOf(network);
}

void KeepNetworkVersions(const pb::TaskSpec& now,
                         const std::function<std::string(const std::string&)>& lineage_of,
                         pb::TaskSpec* earlier) {
  for (pb::NetworkAttachmentConfig& use : *earlier->mutable_networks()) {
    if (std::ranges::contains(now.networks(), use.target(), &pb::NetworkAttachmentConfig::target))
      continue;
    const std::string lineage = lineage_of(use.target());
    for (const pb::NetworkAttachmentConfig& present : now.networks()) {
      if (!lineage.empty() && lineage_of(present.target()) == lineage)
        use.set_target(present.target());
    }
  }
}

}  // namespace swarm::model
