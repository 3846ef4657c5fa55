#include "containment/optional_plugin.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <ranges>
#include <span>
#include <utility>

#include "base/plugin_faults.h"
#include "containment/guarded_calls.h"
#include "containment/guarded_context.h"
#include "containment/guarded_roles.h"
#include "swarm/bind.h"

namespace swarm::containment {
namespace {

using std::chrono::seconds;

constexpr int kRestartAfterBlockedSeconds = 60;
// The plugin's failure is still reported for this long after its restart, so that a plugin which
// fails often is noticed.
constexpr int kRecoveredAfterSeconds = 60;
// The plugin is not restarted once this many of its runs are stuck. A run lasts from one start of
// the plugin to its failure or end. A thread cannot be killed, so each stuck run leaks a thread.
constexpr std::size_t kMostStuckRuns = 8;

std::span<const UnitDescriptor> UnitsOf(const host::ConfiguredPlugin& plugin) {
  return {plugin.descriptor->units, plugin.descriptor->unit_count};
}

// Returns whether `owner` defines the role itself, and no other plugin uses it.
bool IsPrivateRole(std::string_view role, const host::ConfiguredPlugin& owner,
                   const std::vector<host::ConfiguredPlugin>& all, FileSystem& files) {
  // The product's own roles have no prefix, or the prefix "swarmd.".
  if (!role.contains('.') || role.starts_with("swarmd.")) return false;
  // Another plugin may look the role up without requiring it. Its binary then contains the role's
  // name, so search the binaries of the user's other plugins.
  return std::ranges::none_of(all, [&](const host::ConfiguredPlugin& other) {
    if (&other == &owner || other.users_file.empty()) return false;
    const Result<std::string> bytes = ReadFile(files, other.users_file);
    return !bytes.ok() || bytes->contains(role);
  });
}

// The outcome of the plugin's Start, which may come after the node has stopped waiting for it.
struct StartOutcome {
  std::mutex mutex;
  std::optional<Status> status;
  bool is_late = false;
};

// One instance of the plugin, with all that it refers to.
struct IsolatedInstance {
  std::shared_ptr<Lease> lease;
  std::unique_ptr<GuardedContext> context;
  // The plugin's thread writes these during a step, and the node's loop reads them after it.
  std::unique_ptr<Instance> instance;
  void* role = nullptr;
  Status created;
  const std::shared_ptr<StartOutcome> start = std::make_shared<StartOutcome>();
};

// Leaks an instance whose threads may still run. The list keeps leak checkers from reporting it.
void LeakInstance(std::shared_ptr<IsolatedInstance> hosted) {
  static std::mutex mutex;
  static auto* const kept = new std::vector<std::shared_ptr<IsolatedInstance>>();
  const std::lock_guard lock(mutex);
  kept->push_back(std::move(hosted));
}

}  // namespace

// The stand-in that a scope holds for one unit. It outlives the instances of the plugin.
class OptionalPlugin::Unit final : public Instance {
 public:
  Unit(std::shared_ptr<OptionalPlugin> owner, const UnitDescriptor& descriptor,
       host::Context& context)
      : owner_(std::move(owner)),
        descriptor_(descriptor),
        context_(context),
        position_(static_cast<std::size_t>(&descriptor - owner_->plugin_.descriptor->units)),
        guard_(MakeRoleGuard(descriptor.role, owner_->name_, position_, owner_->notes_)) {}
  ~Unit() override {
    is_ending_ = true;
    StopInstance();
    DestroyInstance();
    owner_->Forget(this);
  }

  void* role() noexcept override { return guard_ ? guard_->role() : nullptr; }
  void Start(Function<void(Status)> done) noexcept override {
    should_run_ = true;
    const Status started = StartInstance();
    owner_->RetireIfFailed();
    done(started);
  }
  void Stop(Function<void()> done) noexcept override {
    should_run_ = false;
    is_ending_ = true;
    StopInstance();
    owner_->RetireIfFailed();
    done();
  }

  Scope scope() const { return descriptor_.scope; }
  bool is_starting() const { return is_starting_; }
  bool should_run() const { return should_run_; }
  // The scope has stopped the unit, and is about to destroy it.
  bool is_ending() const { return is_ending_; }
  void Refuse(const Status& why) {
    if (guard_) guard_->Disconnect(why);
  }

  // These four do nothing while the plugin is down. If the plugin throws or hangs, they mark the
  // run as failed and return no error.
  Status CreateInstance();
  Status StartInstance();
  void StopInstance();
  void DestroyInstance();

 private:
  GuardedContext::Roles FindRoles() const;
  // Runs a step that must finish before the plugin's instances can be destroyed.
  void Finish(Lane lane, Function<void(PluginRun::Done)> step);

  const std::shared_ptr<OptionalPlugin> owner_;
  const UnitDescriptor& descriptor_;
  host::Context& context_;
  const std::size_t position_;
  const std::unique_ptr<RoleGuard> guard_;
  std::shared_ptr<IsolatedInstance> hosted_;
  bool should_run_ = false;
  bool is_ending_ = false;
  bool is_starting_ = false;
  bool is_stopped_ = false;
};

// Returns the providers of all roles, as this unit sees them. For the plugin's own units, the
// result has the real instances instead of their stand-ins, so that these units can share state.
GuardedContext::Roles OptionalPlugin::Unit::FindRoles() const {
  GuardedContext::Roles roles;
  for (const host::ConfiguredPlugin& plugin : owner_->all_) {
    for (const UnitDescriptor& unit : UnitsOf(plugin))
      roles[unit.role] = {context_.Find(unit.role), context_.FindAll(unit.role)};
  }
  for (Unit* own : owner_->units_) {
    if (!own->hosted_ || own->hosted_->role == nullptr ||
        !host::Sees(descriptor_.scope, own->descriptor_.scope))
      continue;
    GuardedContext::Providers& providers = roles[own->descriptor_.role];
    if (providers.nearest == own->role()) providers.nearest = own->hosted_->role;
    if (!own->guard_) providers.all.push_back(nullptr);
    std::ranges::replace(providers.all, own->role(), own->hosted_->role);
  }
  return roles;
}

Status OptionalPlugin::Unit::CreateInstance() {
  const std::shared_ptr<PluginRun> run = owner_->run_;
  if (!run || !run->failure().empty()) return Status::Ok();
  const auto hosted = std::make_shared<IsolatedInstance>();
  hosted->lease = std::make_shared<Lease>(run);
  hosted->context = std::make_unique<GuardedContext>(
      context_, hosted->lease, [notes = owner_->notes_](std::vector<std::string> methods) {
        for (const std::string& known : notes->Get("guards")) methods.push_back(known);
        (void)notes->Set("guards", methods);  // a full disk must not keep the plugin from running
      });
  hosted->context->SetRoles(FindRoles());
  const auto create = [hosted, factory = descriptor_.create](PluginRun::Done done) {
    auto made = factory(*hosted->context);
    hosted->created = made.status();
    if (made.ok()) hosted->instance = *std::move(made);
    if (hosted->instance) hosted->role = hosted->instance->role();
    done();
  };
  if (!run->Wait(Lane::kCalls, kStepTimeout, create)) {
    owner_->is_stuck_ = owner_->is_stuck_ || run->failure().empty();
    run->Fail("is blocked in its constructor");
    hosted->lease->End();
    if (owner_->is_stuck_) LeakInstance(hosted);
    return Status::Ok();
  }
  hosted_ = hosted;
  is_stopped_ = false;
  if (guard_ && hosted->role != nullptr) guard_->Learn({hosted->lease, hosted->role});
  if (hosted->instance || !hosted->created.ok()) return hosted->created;
  return {Code::kInternal, "its factory returned no instance"};
}

Status OptionalPlugin::Unit::StartInstance() {
  if (!hosted_ || !hosted_->lease->run().failure().empty()) return Status::Ok();
  const std::shared_ptr<PluginRun> run = owner_->run_;
  hosted_->context->SetRoles(FindRoles());
  const std::shared_ptr<StartOutcome> outcome = hosted_->start;
  is_starting_ = true;
  auto connect = Bind(owner_->weak_from_this(), [this, hosted = std::weak_ptr(hosted_)] {
    // An active lease proves that `this` exists: the stand-in ends the lease before it is
    // destroyed.
    const auto started = hosted.lock();
    if (!started || !started->lease->active()) return;
    if (guard_ && started->role != nullptr) guard_->Connect({started->lease, started->role});
    is_starting_ = false;
    owner_->UpdateRefusingFilter();
  });
  const auto on_late = [run, connect, loop = &owner_->loop_,
                        lease = hosted_->lease](const Status& status) {
    if (!lease->active()) return;
    if (!status.ok()) return run->Fail("could not be started: " + status.message());
    lease->Use(false, [&] {
      loop->Post(connect);
      return true;
    });
  };
  run->Wait(Lane::kCalls, kStepTimeout, [hosted = hosted_, outcome, on_late](PluginRun::Done done) {
    hosted->instance->Start(
        [outcome, on_late, done = std::move(done)](const Status& status) mutable {
          const std::lock_guard lock(outcome->mutex);
          if (outcome->status) return;
          outcome->status = status;
          outcome->is_late ? on_late(status) : done();
        });
  });
  const std::lock_guard lock(outcome->mutex);
  // If the plugin is slow to start, report success now. on_late handles the real outcome.
  outcome->is_late = !outcome->status;
  outcome->status && outcome->status->ok() ? connect() : owner_->UpdateRefusingFilter();
  return outcome->status.value_or(Status::Ok());
}

void OptionalPlugin::Unit::Finish(Lane lane, Function<void(PluginRun::Done)> step) {
  PluginRun& run = hosted_->lease->run();
  if (!owner_->is_stuck_ && !run.is_blocked() && run.Wait(lane, kStepTimeout, std::move(step)))
    return;
  owner_->is_stuck_ = true;
  run.Fail("has not stopped in time");
}

void OptionalPlugin::Unit::StopInstance() {
  if (!hosted_ || std::exchange(is_stopped_, true)) return;
  is_starting_ = false;
  {
    // If Stop cancels a pending start, that must not count as a failure.
    const std::lock_guard lock(hosted_->start->mutex);
    hosted_->start->status.emplace();
  }
  if (owner_->down_.ok()) Refuse(hosted_->lease->Ended());
  const auto stop = [hosted = hosted_](PluginRun::Done done) {
    hosted->instance ? hosted->instance->Stop(std::move(done)) : done();
  };
  // An instance that is abandoned is still asked to stop, in case it wakes up.
  PluginRun& run = hosted_->lease->run();
  if (owner_->is_stuck_ || run.is_blocked()) run.Post(Lane::kCalls, [stop] { stop([] {}); });
  Finish(Lane::kCalls, stop);
  hosted_->lease->End();
  // Wait for any callback that began just before the lease ended.
  Finish(Lane::kCallbacks, [](PluginRun::Done done) { done(); });
}

void OptionalPlugin::Unit::DestroyInstance() {
  if (!hosted_) return;
  Finish(Lane::kCalls, [hosted = hosted_](PluginRun::Done done) {
    hosted->instance.reset();
    done();
  });
  if (owner_->is_stuck_) LeakInstance(hosted_);
  hosted_.reset();
}

bool IsOptional(const host::ConfiguredPlugin& plugin,
                const std::vector<host::ConfiguredPlugin>& all, FileSystem& files) {
  return !plugin.users_file.empty() &&
         std::ranges::all_of(UnitsOf(plugin), [&](const UnitDescriptor& unit) {
           return unit.scope != Scope::kInstance &&
                  (IsGuardedRole(unit.role) || IsPrivateRole(unit.role, plugin, all, files));
         });
}

OptionalPlugin::OptionalPlugin(const host::Environment& environment,
                               const host::ConfiguredPlugin& plugin,
                               const std::vector<host::ConfiguredPlugin>& all, Loop& loop)
    : environment_(environment),
      plugin_(plugin),
      all_(all),
      name_(plugin.descriptor->name),
      loop_(loop),
      log_(environment.logger.ForModule(std::string(base::kFailedPluginModule) + name_)),
      notes_(std::make_shared<PluginNotes>(environment.runtime->files(), environment.state_dir,
                                           name_)),
      backoff_(seconds(1), seconds(60)) {
  const std::string crash_file = CrashFile(environment.state_dir, name_);
  if (environment.safe_mode) {
    KeepDown("does not run in safe mode", "Restart swarmd without --safe-mode to run it again");
  } else if (HasCrashedRepeatedly(environment.runtime->files(), crash_file, plugin.users_file)) {
    KeepDown("is disabled, because it has crashed swarmd twice",
             "Install a corrected build or delete " + crash_file + ", then restart swarmd");
  } else if (HasJustCrashed(environment.runtime->files(), crash_file,
                            environment.runtime->clock().Now())) {
    Report("has crashed swarmd. The log has a backtrace");
  }
}

OptionalPlugin::~OptionalPlugin() { EndRun(); }

Result<std::unique_ptr<Instance>> OptionalPlugin::Create(const UnitDescriptor& descriptor,
                                                         host::Context& context) {
  if (!run_ && down_.ok()) BeginRun();
  auto unit = std::make_unique<Unit>(shared_from_this(), descriptor, context);
  units_.push_back(unit.get());
  if (!down_.ok()) unit->Refuse(down_);
  SWARM_RETURN_IF_ERROR(unit->CreateInstance());
  RetireIfFailed();
  return std::unique_ptr<Instance>(std::move(unit));
}

Function<void()> OptionalPlugin::OnLoop(void (OptionalPlugin::*method)()) {
  return Bind(weak_from_this(), [this, method] { (this->*method)(); });
}

void OptionalPlugin::BeginRun() {
  run_ =
      PluginRun::Make(name_, *environment_.runtime,
                      [loop = &loop_, retire = OnLoop(&OptionalPlugin::RetireIfFailed)]() mutable {
                        loop->Post(std::move(retire));
                      });
  is_stuck_ = false;
  healthy_seconds_ = 0;
  timer_ = loop_.After(seconds(1), OnLoop(&OptionalPlugin::OnTick));
}

void OptionalPlugin::OnTick() {
  timer_ = loop_.After(seconds(1), OnLoop(&OptionalPlugin::OnTick));
  std::string where;
  const int blocked = run_->CountBlockedSeconds(&where);
  if (blocked >= kRestartAfterBlockedSeconds) {
    run_->Fail("was blocked in its thread " + where + " for a minute");
  } else if (blocked >= kBlockedAfterSeconds) {
    healthy_seconds_ = 0;
    run_->RefuseWaiting(run_->Health());
    failure_.reset();  // `swarmctl status` would show only the older of the two faults
    if (!blockage_)
      blockage_ =
          log_.Raise("The plugin " + std::string(name_) + " is blocked in its thread " + where);
  } else if (std::exchange(blockage_, nullptr)) {
    log_.Info("The plugin " + std::string(name_) + " is no longer blocked");
  } else if (++healthy_seconds_ == kRecoveredAfterSeconds) {
    failure_.reset();
    backoff_.Reset();
  }
}

void OptionalPlugin::RetireIfFailed() {
  const std::string why = run_ ? run_->failure() : "";
  if (why.empty()) return;
  SetDown(why);
  // Do not promise a restart if a scope is stopping, because the node may be shutting down.
  Report(std::ranges::any_of(units_, &Unit::is_ending) ? why : why + "; it is started again");
  run_->RefuseWaiting(down_);
  for (Unit* unit : units_ | std::views::reverse) unit->StopInstance();
  for (Unit* unit : units_ | std::views::reverse) unit->DestroyInstance();
  EndRun();
  refused_commands_ = RefuseCommands(*environment_.router, name_, down_);
  timer_ = loop_.After(backoff_.Next(), OnLoop(&OptionalPlugin::Restart));
}

void OptionalPlugin::EndRun() {
  blockage_.reset();
  const std::shared_ptr<PluginRun> run = std::exchange(run_, nullptr);
  if (!run) return;
  run->Detach();
  if (!is_stuck_) return run->Close();
  run->Abandon();
  stuck_runs_.push_back(run);
}

void OptionalPlugin::Restart() {
  refused_commands_.clear();
  std::erase_if(stuck_runs_, [](const auto& run) {
    if (run->IsBusy()) return false;
    run->Close();
    return true;
  });
  if (stuck_runs_.size() >= kMostStuckRuns) {
    return KeepDown("stays stopped, because it has blocked too often",
                    "Restart swarmd to run it again");
  }
  BeginRun();
  const auto step = [this](const Status& status, const char* what) {
    if (!status.ok()) run_->Fail("could not be " + std::string(what) + ": " + status.message());
  };
  for (const Scope scope : {Scope::kNode, Scope::kManager, Scope::kLeader}) {
    for (Unit* unit : units_) {
      if (unit->scope() == scope && !unit->is_ending()) step(unit->CreateInstance(), "created");
    }
    for (Unit* unit : units_) {
      if (unit->scope() == scope && unit->should_run()) step(unit->StartInstance(), "started");
    }
  }
  if (!run_->failure().empty()) return RetireIfFailed();
  down_ = Status::Ok();
  UpdateRefusingFilter();
  log_.Info("The plugin " + std::string(name_) + " runs again");
}

void OptionalPlugin::SetDown(const std::string& why) {
  down_ = {Code::kFailedPrecondition, "the plugin " + std::string(name_) + " " + why};
  for (Unit* unit : units_) unit->Refuse(down_);
  UpdateRefusingFilter();
}

void OptionalPlugin::KeepDown(const std::string& why, const std::string& advice) {
  SetDown(why);
  Report(why + ". " + advice);
  refused_commands_ = RefuseCommands(*environment_.router, name_, down_);
}

// Adds or removes the filter that refuses calls in place of the plugin's own filters. The plugin
// adds its filters only when it starts. While it is down or still starting, the calls that those
// filters would check must be refused.
void OptionalPlugin::UpdateRefusingFilter() {
  Status why = down_;
  if (why.ok() && std::ranges::any_of(units_, &Unit::is_starting))
    why = {Code::kFailedPrecondition, "the plugin " + std::string(name_) + " is still starting"};
  auto methods = notes_->Get("guards");
  if (why.ok() || methods.empty()) return refusing_filter_.reset();
  auto added = AddCallFilter(*environment_.router, MakeRefusingFilter(std::move(methods), why));
  if (added.ok()) refusing_filter_ = *std::move(added);
}

void OptionalPlugin::Report(const std::string& text) {
  failure_ = log_.Raise("The plugin " + std::string(name_) + " " + text, {}, LogLevel::kError);
}

void OptionalPlugin::Forget(Unit* unit) {
  RetireIfFailed();
  std::erase(units_, unit);
  UpdateRefusingFilter();
}

}  // namespace swarm::containment
