// Encodes what a node reports in its engine labels.
#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "conditions/faults.h"
#include "conditions/node_report.h"
#include "conditions/reboot.h"
#include "label_table.h"

namespace swarm::conditions {
namespace {

LabelMap& EngineLabels(pb::NodeDescription* node) {
  return *node->mutable_engine()->mutable_labels();
}

std::string_view LabelValueFor(Ability ability) {
  return ability == Ability::kIgnoresImages ? "ignored" : "true";
}

}  // namespace

bool Has(const pb::NodeDescription& node, Ability ability) {
  const LabelMap& labels = node.engine().labels();
  if (ability != Ability::kIgnoresImages) return labels.contains(LabelKey(ability));
  return LabelValue(labels, LabelKey(ability)) == LabelValueFor(ability);
}

void Set(Ability ability, pb::NodeDescription* node) {
  PutLabel(LabelKey(ability), LabelValueFor(ability), &EngineLabels(node));
}

std::string ConstraintFor(Ability ability) {
  return fmt::format("engine.labels.{}=={}", LabelKey(ability), LabelValueFor(ability));
}

bool Has(const pb::NodeDescription& node, NodeFact fact) {
  return node.engine().labels().contains(LabelKey(fact));
}

const std::string& ValueOf(const pb::NodeDescription& node, NodeFact fact) {
  return LabelValue(node.engine().labels(), LabelKey(fact));
}

void Set(NodeFact fact, std::string_view value, pb::NodeDescription* node) {
  EngineLabels(node)[std::string(LabelKey(fact))] = value;
}

void Clear(NodeFact fact, pb::NodeDescription* node) {
  if (node->has_engine()) EngineLabels(node).erase(LabelKey(fact));
}

std::string_view DefaultExecutorOf(const pb::NodeDescription& node) {
  const std::string_view listed = ValueOf(node, NodeFact::kExecutors);
  return listed.substr(0, listed.find(','));
}

bool ListsExecutor(const pb::NodeDescription& node, std::string_view executor) {
  return std::ranges::any_of(std::views::split(ValueOf(node, NodeFact::kExecutors), ','),
                             [executor](auto name) { return std::string_view(name) == executor; });
}

namespace {

std::optional<std::vector<std::string>> ListOfExecutor(const pb::NodeDescription& node, Label label,
                                                       std::string_view executor) {
  if (executor.empty()) executor = DefaultExecutorOf(node);
  const auto list = node.engine().labels().find(LabelKey(label, executor));
  if (list == node.engine().labels().end()) return std::nullopt;
  return std::views::split(list->second, ',') | std::ranges::to<std::vector<std::string>>();
}

}  // namespace

std::optional<std::vector<std::string>> OffersOf(const pb::NodeDescription& node,
                                                 std::string_view executor) {
  return ListOfExecutor(node, Label::kOffersOf, executor);
}

void SetOffers(std::string_view executor, std::string_view offers, pb::NodeDescription* node) {
  PutLabel(LabelKey(Label::kOffersOf, executor), offers, &EngineLabels(node));
}

std::optional<std::vector<std::string>> AllowanceOf(const pb::NodeDescription& node,
                                                    std::string_view executor) {
  return ListOfExecutor(node, Label::kAllowanceOf, executor);
}

void SetAllowance(std::string_view executor, std::string_view allowance,
                  pb::NodeDescription* node) {
  PutLabel(LabelKey(Label::kAllowanceOf, executor), allowance, &EngineLabels(node));
}

bool IsRebooting(const pb::NodeDescription& node) {
  return node.engine().labels().contains(LabelKey(Label::kShuttingDown));
}

void AnnounceReboot(pb::NodeDescription* node) {
  PutLabel(LabelKey(Label::kShuttingDown), "true", &EngineLabels(node));
}

Messages FaultsOf(const pb::NodeDescription& node, FaultKind kind) {
  const std::string_view prefix = LabelKey(kind);
  Messages out;
  for (const auto& [key, message] : node.engine().labels()) {
    if (key.starts_with(prefix)) out[key.substr(prefix.size())] = message;
  }
  return out;
}

Messages Of(const pb::Node& node) {
  if (node.status().state() != pb::NodeStatus::READY) return {};
  return FaultsOf(node.description(), FaultKind::kCondition);
}

const std::string& MessageOf(const pb::NodeDescription& node, const Fault& fault) {
  return LabelValue(node.engine().labels(), LabelKey(fault.kind, fault.name));
}

void Set(const Fault& fault, std::string_view message, pb::NodeDescription* node) {
  if (node->has_engine()) PutLabel(LabelKey(fault.kind, fault.name), message, &EngineLabels(node));
}

void Clear(FaultKind kind, pb::NodeDescription* node) {
  if (!node->has_engine()) return;
  LabelMap& labels = EngineLabels(node);
  for (auto next = labels.begin(); next != labels.end();)
    next = next->first.starts_with(LabelKey(kind)) ? labels.erase(next) : std::next(next);
}

void ClearTransient(pb::NodeDescription* node) {
  for (const auto kind : {FaultKind::kCondition, FaultKind::kLogged, FaultKind::kOutage})
    Clear(kind, node);
  if (node->has_engine()) EngineLabels(node).erase(LabelKey(Label::kShuttingDown));
}

Messages UrgentNetworkFacts(const pb::NodeDescription& node) {
  Messages out = FaultsOf(node, FaultKind::kNetwork);
  for (const auto fact : {NodeFact::kPathFaults, NodeFact::kAlone, NodeFact::kFailingPorts})
    out.emplace(LabelKey(fact), ValueOf(node, fact));
  std::erase_if(out, [](const auto& fact) { return fact.second.empty(); });
  return out;
}

bool HasOutage(const pb::NodeDescription& node) {
  const auto& labels = node.engine().labels();
  return std::any_of(labels.begin(), labels.end(),
                     [prefix = LabelKey(FaultKind::kOutage)](const auto& label) {
                       return label.first.starts_with(prefix);
                     });
}

// The scheduler calls this for every task, so it does not allocate.
std::optional<Outage> OutageOf(const pb::NodeDescription& node, std::string_view executor) {
  const std::string_view prefix = LabelKey(FaultKind::kOutage);
  for (const auto& [key, reason] : node.engine().labels()) {
    if (!key.starts_with(prefix)) continue;
    const std::string_view name = std::string_view(key).substr(prefix.size());
    if (name == (executor.empty() ? DefaultExecutorOf(node) : executor))
      return Outage{name, reason};
  }
  return std::nullopt;
}

Restriction RestrictionOf(const pb::NodeDescription& node) {
  const std::string_view prefix = LabelKey(FaultKind::kCondition);
  Restriction out;
  for (const auto& [key, message] : node.engine().labels()) {
    if (!key.starts_with(prefix)) continue;
    const std::string_view name = std::string_view(key).substr(prefix.size());
    if (name == kDiskFull || (name == kDiskStalled && out.refusal.empty())) out.refusal = message;
    if (name == kLowDiskSpace || name == kLowInodes || !out.refusal.empty()) out.avoided = true;
  }
  return out;
}

}  // namespace swarm::conditions
