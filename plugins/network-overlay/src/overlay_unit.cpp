#include "overlay_unit.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "companion/program.h"
#include "conditions/node_report.h"
#include "requirements.h"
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
          .repair_interval = settings.GetDuration("repair_interval"),
          .optional = settings.GetBool("optional"),
          .left_file = context.node().state_dir + "/left",
          .probe_ports = settings.GetBool("probe_ports")};
}

}  // namespace

Result<std::unique_ptr<OverlayUnit>> OverlayUnit::Create(InstanceContext& context) {
  OverlayOptions options = OptionsOf(context);
  for (const std::string& text : context.settings().GetStringList("trusted_sources")) {
    const auto source = base::IpPrefix::Parse(text);
    if (!source) {
      return Status(
          Code::kInvalidArgument,
          "trusted_sources: " + text + " is not an IP address or a subnet, such as 10.0.0.0/24");
    }
    options.trusted_sources.push_back(*source);
  }
  return std::make_unique<OverlayUnit>(context.runtime(), context.logger(), std::move(options),
                                       context.Find<conditions::Registry>());
}

OverlayUnit::OverlayUnit(Runtime& runtime, Logger log, OverlayOptions options,
                         conditions::Registry* conditions)
    : runtime_(runtime),
      log_(std::move(log)),
      options_(std::move(options)),
      conditions_(conditions),
      loop_(runtime.NewLoop("overlay-networks", LoopKind::kBlocking)) {}

OverlayUnit::~OverlayUnit() {
  loop_->Stop();
  // Destroy the overlay now: its gossip member calls OnSilent from another loop.
  overlay_.reset();
}

void OverlayUnit::Start(Function<void(Status)> done) noexcept {
  if (!options_.optional) return done(Begin());
  loop_->Post([this, done = std::move(done)]() mutable { done(Begin()); });
}

Status OverlayUnit::Begin() {
  unavailable_reason_ = options_.optional ? CheckSwitch() : Switch::MissingRights();
  if (unavailable_reason_.ok()) {
    auto helper = companion::FindProgram(runtime_.files(), "swarm-switch", options_.helper);
    if (!helper.ok() && !options_.optional) return helper.status();
    if (helper.ok()) {
      options_.helper = *std::move(helper);
    } else {
      unavailable_reason_ = helper.status();
    }
  }
  if (!unavailable_reason_.ok()) {
    log_.Warn(kNoOverlays, {{"error", unavailable_reason_.message()}});
    return Status::Ok();
  }
  overlay_ = std::make_shared<Overlay>(
      Overlay::Parts{loop_, runtime_, log_, options_,
                     [this](conditions::NodeFact fact, std::optional<std::string> text) {
                       const std::lock_guard lock(mutex_);
                       facts_.erase(fact);
                       if (text) facts_[fact] = *std::move(text);
                     },
                     [this](bool offers) { offers_overlays_ = offers; }, conditions_,
                     [this](const attachment::SilentMachine& machine) { OnSilent(machine); },
                     [this](const std::string& address) { OnSilent({address, {}, true, true}); },
                     [this](std::shared_ptr<const attachment::PathReport> report) {
                       const std::lock_guard lock(mutex_);
                       paths_ = std::move(report);
                     },
                     [this](const std::string& address) { OnNotice(address); }});
  overlay_->CheckKernelEncrypts();
  // The node registers before a manager tells it its address. Until then, test the gossip port at
  // all addresses.
  if (options_.optional)
    overlay_->DecideOffer(options_.address.empty() ? "0.0.0.0" : options_.address);
  return Status::Ok();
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
  if (!overlay_ || !offers_overlays_) return;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [fact, text] : facts_) conditions::Set(fact, text, description);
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

bool OverlayUnit::Carries(const pb::Task& task) const noexcept { return HasOverlay(task); }

void OverlayUnit::Connect(ConnectRequest request,
                          Function<void(Result<ConnectedTask>)> done) noexcept {
  if (!overlay_) {
    const std::string what = HasOverlay(request.task) ? "this node offers no overlay networks: "
                                                      : "this node cannot connect containers: ";
    return done(Status(Code::kFailedPrecondition, what + unavailable_reason_.message()));
  }
  Post([this, request = std::move(request), done = std::move(done)](Overlay& overlay) mutable {
    auto answer = [this, &overlay,
                   done = std::move(done)](Result<ConnectedTask> connected) mutable {
      if (connected.ok()) {
        const std::lock_guard lock(mutex_);
        host_address_ = overlay.HostAddress();
      }
      done(std::move(connected));
    };
    overlay.Connect(std::move(request), std::move(answer));
  });
}

void OverlayUnit::TrustServices(std::set<std::string> names) noexcept {
  Post([names = std::move(names)](Overlay& overlay) { overlay.TrustServices(names); });
}

std::string OverlayUnit::HostAddress() noexcept {
  const std::lock_guard lock(mutex_);
  return host_address_;
}

void OverlayUnit::WatchMachines(std::weak_ptr<Watcher> watcher) noexcept {
  // Recent reports are replayed, because a new leader begins to watch only after its election.
  constexpr Duration kRecent = std::chrono::seconds(15);
  std::unique_lock lock(mutex_);
  std::erase_if(watchers_, [](const auto& earlier) { return earlier.expired(); });
  watchers_.push_back(watcher);
  const SteadyTime oldest = runtime_.clock().SteadyNow() - kRecent;
  std::erase_if(unreachable_since_, [oldest](const auto& entry) { return entry.second < oldest; });
  const auto recent = unreachable_since_;
  lock.unlock();
  for (const auto& [address, since] : recent) {
    if (const auto alive = watcher.lock()) (*alive)({address, since, true});
  }
}

void OverlayUnit::WatchNotices(std::weak_ptr<NoticeWatcher> watcher) noexcept {
  const std::lock_guard lock(mutex_);
  notice_watcher_ = std::move(watcher);
}

void OverlayUnit::OnNotice(const std::string& address) {
  std::unique_lock lock(mutex_);
  const auto watcher = notice_watcher_.lock();
  lock.unlock();
  if (watcher) (*watcher)(address);
}

std::shared_ptr<const attachment::PathReport> OverlayUnit::LastReport() noexcept {
  const std::lock_guard lock(mutex_);
  return paths_;
}

void OverlayUnit::OnSilent(const attachment::SilentMachine& machine) {
  std::unique_lock lock(mutex_);
  if (machine.answers_again) {
    if (unreachable_since_.erase(machine.address) == 0) return;
  } else if (machine.confirmed) {
    unreachable_since_[machine.address] = machine.since;
  }
  const auto watchers = watchers_;
  lock.unlock();
  for (const auto& weak : watchers) {
    if (const auto watcher = weak.lock()) (*watcher)(machine);
  }
}

void OverlayUnit::SetServiceNames(std::vector<pb::Config> lists, bool complete) noexcept {
  Post([lists = std::move(lists), complete](Overlay& overlay) {
    overlay.SetServiceNames(lists, complete);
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

void OverlayUnit::DelayForSuccessor(std::string task_id, std::string successor_id) noexcept {
  Post([id = std::move(task_id), successor = std::move(successor_id)](Overlay& overlay) {
    overlay.DelayForSuccessor(id, successor);
  });
}

void OverlayUnit::DelayAtClosedPorts(std::string task_id, std::chrono::seconds time,
                                     Function<void()> done) noexcept {
  if (!overlay_) return done();
  Post([id = std::move(task_id), time, done = std::move(done)](Overlay& overlay) mutable {
    overlay.DelayAtClosedPorts(id, time);
    done();
  });
}

void OverlayUnit::Retain(std::vector<std::string> task_ids) noexcept {
  Post([ids = std::set<std::string>(task_ids.begin(), task_ids.end())](Overlay& overlay) {
    overlay.Retain(ids);
  });
}

void OverlayUnit::SetDataPathAddress(std::string_view address) noexcept {
  Post([address = std::string(address)](Overlay& overlay) { overlay.SetDataPathAddress(address); });
}

void OverlayUnit::ListPeers(std::string network_id,
                            Function<void(std::vector<std::string>)> done) noexcept {
  if (!overlay_) return done({});
  Post([id = std::move(network_id), done = std::move(done)](Overlay& overlay) mutable {
    done(overlay.ListPeers(id));
  });
}

}  // namespace swarm::network_overlay
