#include "overlay_unit.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "companion/program.h"
#include "task_plan.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kPluginType = "Network";
constexpr const char* kPluginName = "overlay";

OverlayOptions OptionsOf(InstanceContext& context) {
  const Settings& settings = context.settings();
  return {.address = settings.GetString("address"),
          .state_dir = context.node().state_dir + "/network",
          .helper = settings.GetString("helper"),
          .gateway_subnet = settings.GetString("gateway_subnet"),
          .repair_interval = settings.GetDuration("repair_interval")};
}

}  // namespace

Result<std::unique_ptr<OverlayUnit>> OverlayUnit::Create(InstanceContext& context) {
  return std::make_unique<OverlayUnit>(context);
}

OverlayUnit::OverlayUnit(InstanceContext& context)
    : context_(context),
      loop_(context.runtime().NewLoop("overlay-networks", LoopKind::kBlocking)) {}

OverlayUnit::~OverlayUnit() { loop_->Stop(); }

void OverlayUnit::Start(Function<void(Status)> done) noexcept {
  if (const Status missing = Switch::MissingRights(); !missing.ok()) {
    context_.logger().Warn("This node offers no overlay networks", {{"error", missing.message()}});
    return done({});
  }
  OverlayOptions options = OptionsOf(context_);
  auto helper = companion::FindProgram(context_.runtime().files(), "swarm-switch", options.helper);
  if (!helper.ok()) return done(helper.status());
  options.helper = *std::move(helper);
  overlay_ = std::make_shared<Overlay>(
      Overlay::Parts{loop_, context_.runtime(), context_.logger(), std::move(options),
                     NameServer::Make(context_.runtime(), context_.logger()),
                     [this](const char* label, std::optional<std::string> text) {
                       const std::lock_guard lock(mutex_);
                       labels_.erase(label);
                       if (text) labels_[label] = *std::move(text);
                     }});
  done({});
}

void OverlayUnit::Stop(Function<void()> done) noexcept {
  if (!overlay_) return done();
  loop_->Post([overlay = std::move(overlay_), done = std::move(done)]() mutable {
    Overlay& stopping = *overlay;
    stopping.Stop([overlay = std::move(overlay), done = std::move(done)]() mutable { done(); });
  });
}

template <class Fn>
void OverlayUnit::Post(Fn fn) {
  if (!overlay_) return;
  loop_->Post([overlay = overlay_, fn = std::move(fn)]() mutable { fn(*overlay); });
}

void OverlayUnit::Describe(pb::NodeDescription* description) noexcept {
  if (!overlay_) return;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [label, text] : labels_) {
      (*description->mutable_engine()->mutable_labels())[label] = text;
    }
  }
  auto& plugins = *description->mutable_engine()->mutable_plugins();
  const bool known = std::any_of(plugins.begin(), plugins.end(), [](const auto& plugin) {
    return plugin.type() == kPluginType && plugin.name() == kPluginName;
  });
  if (known) return;
  auto* added = plugins.Add();
  added->set_type(kPluginType);
  added->set_name(kPluginName);
}

void OverlayUnit::Configure(const pb::Node& node) noexcept {
  Post([node](Overlay& overlay) { overlay.Configure(node); });
}

void OverlayUnit::SetManagers(const std::vector<std::string>& addresses) noexcept {
  Post([addresses](Overlay& overlay) { overlay.SetManagers(addresses); });
}

void OverlayUnit::SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept {
  Post([keys](Overlay& overlay) { overlay.SetKeys(keys); });
}

bool OverlayUnit::Carries(const pb::Task& task) const noexcept {
  return std::any_of(task.networks().begin(), task.networks().end(),
                     [](const auto& attachment) { return IsOverlay(attachment.network()); });
}

void OverlayUnit::Connect(ConnectRequest request,
                          Function<void(Result<ConnectedTask>)> done) noexcept {
  if (!overlay_) {
    return done(Status(Code::kFailedPrecondition, "this node offers no overlay networks"));
  }
  Post([request = std::move(request), done = std::move(done)](Overlay& overlay) mutable {
    overlay.Connect(std::move(request), std::move(done));
  });
}

void OverlayUnit::Announce(std::string_view task_id) noexcept {
  Post([id = std::string(task_id)](Overlay& overlay) { overlay.Announce(id); });
}

void OverlayUnit::Withdraw(std::string_view task_id, Function<void()> done) noexcept {
  if (!overlay_) return done();
  Post([id = std::string(task_id), done = std::move(done)](Overlay& overlay) mutable {
    overlay.Withdraw(id, std::move(done));
  });
}

void OverlayUnit::Disconnect(std::string_view task_id, Function<void()> done) noexcept {
  if (!overlay_) return done();
  Post([id = std::string(task_id), done = std::move(done)](Overlay& overlay) mutable {
    overlay.Disconnect(id, std::move(done));
  });
}

void OverlayUnit::Retain(std::vector<std::string> task_ids) noexcept {
  Post([ids = std::set<std::string>(task_ids.begin(), task_ids.end())](Overlay& overlay) {
    overlay.Retain(ids);
  });
}

}  // namespace swarm::network_overlay
