#include "automation/min_defaults.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "defaults/defaults.h"
#include "swarm/known_labels.h"

namespace swarm::automation {
namespace {

class WaitingLogic final : public ComponentLogic {
 public:
  WaitingLogic(ComponentContext& context, int min_defaults, std::shared_ptr<MakeLogic> make)
      : context_(context), min_defaults_(min_defaults), make_(std::move(make)) {}

  void Begin(const ViewPtr& view) override { BeginIfDue(view, false); }

  // Once created, `logic_` stays, because a cluster never returns to earlier defaults.
  void OnCommit(const Commit& commit) override {
    if (logic_) return logic_->OnCommit(commit);
    const auto of_cluster = [](const Event& event) { return event.table == Table::kCluster; };
    if (std::ranges::any_of(commit.events, of_cluster)) BeginIfDue(context_.Read(), true);
  }

 private:
  void BeginIfDue(const ViewPtr& view, bool switched) {
    if (!HasDefaults(view.get(), min_defaults_)) return;
    logic_ = (*make_)(context_, switched);
    logic_->Begin(view);
  }

  ComponentContext& context_;
  const int min_defaults_;
  const std::shared_ptr<MakeLogic> make_;
  std::unique_ptr<ComponentLogic> logic_;
};

}  // namespace

int MinDefaultsOf(const InstanceContext& host) {
  return static_cast<int>(host.settings().GetInteger(kMinDefaultsSetting.key));
}

bool HasDefaults(const Reader* cluster, int min_defaults) {
  return cluster == nullptr || defaults::DefaultsOf(*cluster) >= min_defaults;
}

Result<std::unique_ptr<Instance>> MakeLabelComponent(InstanceContext& host, std::string name,
                                                     MakeLogic make) {
  return MakeComponent(
      host, {std::move(name), {Table::kService, Table::kCluster}},
      [min_defaults = MinDefaultsOf(host),
       shared = std::make_shared<MakeLogic>(std::move(make))](ComponentContext& context) {
        return std::make_unique<WaitingLogic>(context, min_defaults, shared);
      });
}

Result<std::unique_ptr<Instance>> DeclareLabelsOf(const InstanceContext& host,
                                                  std::string_view prefix,
                                                  std::initializer_list<std::string_view> names) {
  std::vector<KnownLabel> labels;
  for (const std::string_view name : names) {
    std::string key(prefix);
    if (!name.empty()) key.append(".").append(name);
    labels.push_back({std::move(key), LabelPlace::kService, MinDefaultsOf(host)});
  }
  return DeclareLabels(std::move(labels));
}

}  // namespace swarm::automation
