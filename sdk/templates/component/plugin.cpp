// A component that removes services some time after they were created, if they have a certain
// label. It spares those with the label `swarm.keep`.
//
// It does what most components do: it reads the store once, follows the commits from there, waits,
// and writes. To make it your own, replace Expiry.
#include <swarm/component.h>
#include <swarm/known_labels.h>
#include <swarm/plugin.h>
#include <swarm/times.h>

#include <chrono>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace {

using swarm::Duration;
using swarm::Status;
namespace pb = swarm::pb;

constexpr const char* kKeepLabel = "swarm.keep";
constexpr Duration kPauseAfterFailure = std::chrono::seconds(10);
constexpr std::int64_t kSecond = 1'000'000'000;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"label", swarm::SettingType::kString, "temporary",
     "Services with this label are removed, whatever its value."},
    {"lifetime", swarm::SettingType::kDuration, "1h",
     "Time from a service's creation to its removal.", kSecond, 10'000L * 3600 * kSecond},
};

struct Options {
  std::string label;
  Duration lifetime;
};

class Expiry final : public swarm::ComponentLogic {
 public:
  Expiry(swarm::ComponentContext& context, Options options)
      : context_(context), options_(std::move(options)) {}

  void Begin(const swarm::ViewPtr& view) override {
    const auto services = view->Find<pb::Service>(swarm::By::All());
    for (const auto& service : *services) Consider(*service);
  }

  void OnCommit(const swarm::Commit& commit) override {
    for (const swarm::Event& event : commit.events) {
      if (event.table != swarm::Table::kService) continue;
      const auto& service = *event.As<pb::Service>();
      if (event.change == swarm::Change::kRemove) {
        timers_.erase(service.id());
      } else {
        Consider(service);
      }
    }
  }

 private:
  static bool Expires(const pb::Service& service, const std::string& label) {
    const auto& labels = service.spec().annotations().labels();
    return labels.contains(label) && !labels.contains(kKeepLabel);
  }

  // Sets or cancels the service's timer. Its labels may have changed since the last call.
  void Consider(const pb::Service& service) {
    if (!Expires(service, options_.label)) {
      timers_.erase(service.id());
      return;
    }
    const swarm::WallTime created = swarm::ToWallTime(service.meta().created_at());
    RemoveAfter(service.id(), created + options_.lifetime - context_.Now());
  }

  void RemoveAfter(const std::string& id, Duration delay) {
    timers_[id] = context_.loop().After(delay, [this, id] { Remove(id); });
  }

  void Remove(const std::string& id) {
    context_.Update(
        // This runs on another thread, so it must not use this object.
        [id, label = options_.label](swarm::Transaction& transaction) {
          const auto service = transaction.Get<pb::Service>(id);
          if (!service || !Expires(*service, label)) return Status::Ok();
          return transaction.Remove<pb::Service>(id);
        },
        [this, id](const Status& status) {
          if (status.ok()) return;
          context_.logger().Warn("expired service not removed yet",
                                 {{"service.id", id}, {"error", status.ToString()}});
          RemoveAfter(id, kPauseAfterFailure);
        });
  }

  swarm::ComponentContext& context_;
  const Options options_;
  std::map<std::string, std::unique_ptr<swarm::Timer>> timers_;  // by service
};

swarm::Result<std::unique_ptr<swarm::Instance>> Create(swarm::InstanceContext& host) {
  const Options options{host.settings().GetString("label"),
                        host.settings().GetDuration("lifetime")};
  return swarm::MakeComponent(host, {"component-template", {swarm::Table::kService}},
                              [options](swarm::ComponentContext& context) {
                                return std::make_unique<Expiry>(context, options);
                              });
}

// Users get a warning for each `swarm.` label that no plugin declares.
swarm::Result<std::unique_ptr<swarm::Instance>> CreateLabels(swarm::InstanceContext&) {
  return swarm::DeclareLabels({{kKeepLabel}});
}

constexpr swarm::UnitDescriptor kUnits[] = {
    {"component/1", swarm::Scope::kLeader, "store/1", "", &Create},
    {swarm::KnownLabels::kRole, swarm::Scope::kNode, "", "", &CreateLabels},
};

}  // namespace

SWARM_PLUGIN(component_template) = {SWARM_PLUGIN_HEADER,
                                    "component-template",
                                    "0.1.0",
                                    "Removes services with a certain label after a while",
                                    swarm::Maturity::kAlpha,
                                    kSettings,
                                    std::size(kSettings),
                                    kUnits,
                                    std::size(kUnits)};
