#include "containment/guarded_roles.h"

#include <algorithm>
#include <array>
#include <list>
#include <optional>
#include <utility>

#include "base/plugin_faults.h"
#include "containment/guarded_calls.h"
#include "containment/guarded_store.h"
#include "swarm/admission.h"
#include "swarm/known_labels.h"
#include "swarm/placement.h"
#include "swarm/problems.h"
#include "swarm/worker_duty.h"

namespace swarm::containment {
namespace {

// Shorter than the two seconds after which the control API reports a slow check, so that
// CheckGuard's own report comes first. Only that report names the plugin.
constexpr Duration kCheckTimeout = std::chrono::milliseconds(1700);

// The total time that this thread has spent on switching to plugins' threads and back.
thread_local Duration time_in_switches{};

// Runs `fn(role)` on the plugin's thread and returns its result. `fn` must own everything that it
// uses.
template <class Role, class Fn, class Value = std::invoke_result_t<Fn, Role&>>
Result<std::shared_ptr<Value>> Ask(const RoleGuard::Provider& provider, const Fn& fn,
                                   Lane lane = Lane::kCallbacks, Duration limit = kAnswerTimeout) {
  struct Answer {
    std::shared_ptr<Value> value;
    Duration took{};
  };
  const auto answer = std::make_shared<Answer>();
  const Clock& clock = provider.lease->run().clock();
  const SteadyTime asked = clock.SteadyNow();
  SWARM_RETURN_IF_ERROR(provider.lease->run().Ask(lane, limit, [provider, answer, fn, &clock] {
    if (!provider.lease->active()) return;
    const SteadyTime begin = clock.SteadyNow();
    answer->value = std::make_shared<Value>(fn(*static_cast<Role*>(provider.role)));
    answer->took = clock.SteadyNow() - begin;
  }));
  if (!answer->value) return provider.lease->Ended();
  time_in_switches += clock.SteadyNow() - asked - answer->took;
  return answer->value;
}

class CopiedCallContext final : public CallContext {
 public:
  explicit CopiedCallContext(const CallContext& call)
      : method_(call.method()),
        listener_(call.listener()),
        caller_(call.caller()),
        remote_address_(call.remote_address()),
        metadata_(call.metadata()),
        deadline_(call.deadline()) {}

  const std::string& method() const noexcept override { return method_; }
  Listener listener() const noexcept override { return listener_; }
  const std::optional<Identity>& caller() const noexcept override { return caller_; }
  const std::string& remote_address() const noexcept override { return remote_address_; }
  const Metadata& metadata() const noexcept override { return metadata_; }
  std::optional<SteadyTime> deadline() const noexcept override { return deadline_; }
  void OnCancel(Function<void()> /*fn*/) noexcept override {}
  bool cancelled() const noexcept override { return false; }

 private:
  const std::string method_;
  const Listener listener_;
  const std::optional<Identity> caller_;
  const std::string remote_address_;
  const Metadata metadata_;
  const std::optional<SteadyTime> deadline_;
};

class AdmissionGuard final : public RoleGuard, private Admission {
 public:
  void* role() override { return static_cast<Admission*>(this); }
  void Learn(const Provider& provider) override {
    const auto decides =
        Ask<Admission>(provider, [](Admission& own) { return own.DecidesPrivileges(); });
    if (decides.ok()) decides_privileges_ = **decides;
  }

 private:
  // A copy of the request, because the plugin may keep reading it after the timeout.
  struct RequestCopy {
    pb::ServiceSpec spec;
    std::optional<pb::ServiceSpec> stored;
    std::optional<CopiedCallContext> caller;
    std::optional<LentReader<Reader>> objects;
  };
  template <class T>
  static const T* OrNull(const std::optional<T>& value) {
    return value ? &*value : nullptr;
  }

  Status Check(const ServiceRequest& request) noexcept override {
    const Result<Provider> provider = Current();
    if (!provider.ok()) return RefuseUnchecked(provider.status());
    const auto question = std::make_shared<RequestCopy>();
    question->spec = request.spec;
    if (request.stored != nullptr) question->stored = *request.stored;
    if (request.caller != nullptr) question->caller.emplace(*request.caller);
    if (request.objects != nullptr) question->objects.emplace(*request.objects);
    const auto answer = Ask<Admission>(*provider, [question](Admission& own) {
      return own.Check({question->spec, OrNull(question->stored), OrNull(question->caller),
                        OrNull(question->objects)});
    });
    if (question->objects) question->objects->End();
    return answer.ok() ? **answer : RefuseUnchecked(answer.status());
  }
  bool DecidesPrivileges() const noexcept override { return decides_privileges_; }

  std::atomic<bool> decides_privileges_ = false;
};

class LabelsGuard final : public RoleGuard, private KnownLabels {
 public:
  void* role() override { return static_cast<KnownLabels*>(this); }
  void Learn(const Provider& provider) override {
    const auto labels = Ask<KnownLabels>(provider, [](KnownLabels& own) { return own.List(); });
    const std::lock_guard lock(labels_mutex_);
    if (labels.ok()) labels_ = **labels;
  }

 private:
  std::vector<KnownLabel> List() const noexcept override {
    const std::lock_guard lock(labels_mutex_);
    return labels_;
  }

  mutable std::mutex labels_mutex_;
  std::vector<KnownLabel> labels_;
};

class LentView final : public LentReader<View> {
 public:
  explicit LentView(const View& view) : LentReader(view), index_(view.index()) {}
  Index index() const noexcept override { return index_; }

 private:
  const Index index_;
};

class CheckGuard final : public RoleGuard, private ProblemCheck {
 public:
  explicit CheckGuard(const char* plugin) : plugin_(plugin) {}
  void* role() override { return static_cast<ProblemCheck*>(this); }

 private:
  // If the plugin does not answer, its last known problems are reported.
  void Check(const View& view, WallTime now, std::vector<Problem>* out) noexcept override {
    const Status asked = Refresh(view, now);
    out->insert(out->end(), last_problems_.begin(), last_problems_.end());
    if (asked.ok()) return;
    out->push_back({.key = ProblemKey("plugin", plugin_, "hung"),
                    .subject = "Plugin",
                    .name = plugin_,
                    .summary = "does not answer when it is asked for its problems",
                    .detail = asked.message(),
                    .recovery = "answers again",
                    .notify_after = std::chrono::minutes(1),
                    .command = "swarmctl plugin ls --cluster"});
  }

  Status Refresh(const View& view, WallTime now) {
    SWARM_ASSIGN_OR_RETURN(const Provider provider, Current());
    const auto lent = std::make_shared<LentView>(view);
    const auto check = [lent, now](ProblemCheck& own) {
      std::vector<Problem> problems;
      own.Check(*lent, now, &problems);
      return problems;
    };
    const auto found = Ask<ProblemCheck>(provider, check, Lane::kCalls, kCheckTimeout);
    lent->End();
    if (found.ok()) last_problems_ = **found;
    return found.status();
  }

  const char* const plugin_;
  std::vector<Problem> last_problems_;
};

class LentNode final : public NodeFacts {
 public:
  explicit LentNode(const NodeFacts& facts)
      : facts_(facts),
        node_(facts.node()),
        free_nano_cpus_(facts.free_nano_cpus()),
        free_memory_bytes_(facts.free_memory_bytes()),
        task_count_(facts.task_count()) {}
  void End() { facts_.End(); }

  const pb::Node& node() const noexcept override { return node_; }
  std::int64_t free_nano_cpus() const noexcept override { return free_nano_cpus_; }
  std::int64_t free_memory_bytes() const noexcept override { return free_memory_bytes_; }
  std::uint32_t task_count() const noexcept override { return task_count_; }
  std::uint32_t TaskCountOf(const std::string& service_id) const noexcept override {
    return facts_.Use(0U, [&](const NodeFacts& real) { return real.TaskCountOf(service_id); });
  }
  void VisitTasks(Function<bool(const Task&)> visit) const override {
    const auto tasks = facts_.Use(std::vector<Task>(), [](const NodeFacts& real) {
      std::vector<Task> copies;
      real.VisitTasks([&copies](const Task& task) {
        copies.push_back(task);
        return true;
      });
      return copies;
    });
    for (const Task& task : tasks) {
      if (!visit(task)) break;
    }
  }

 private:
  Loan<const NodeFacts> facts_;
  const pb::Node node_;
  const std::int64_t free_nano_cpus_;
  const std::int64_t free_memory_bytes_;
  const std::uint32_t task_count_;
};

class JudgeGuard final : public NodeJudge, public base::FallibleJudge {
 public:
  // The plugin's judge may refer to the plugin's instance. So it is destroyed on the plugin's
  // thread, and never after that instance.
  JudgeGuard(RoleGuard::Provider provider, std::unique_ptr<NodeJudge> judge)
      : provider_(std::move(provider)), reason_(judge->reason()), judge_(judge.release()) {}
  ~JudgeGuard() override {
    provider_.lease->Callback(Function<void()>([judge = judge_] { delete judge; }))();
  }

  std::string_view reason() const noexcept override { return reason_; }
  Fit Judge(const NodeFacts& node) noexcept override {
    if (!failure_.empty()) return Fit::kNo;
    const auto lent = std::make_shared<LentNode>(node);
    const auto answer = Ask<PlacementFilter>(provider_, [lent, judge = judge_](PlacementFilter&) {
      const Fit fit = judge->Judge(*lent);
      return std::pair(fit, std::string(judge->reason()));
    });
    lent->End();
    if (!answer.ok()) {
      failure_ = answer.status().message();
      return Fit::kNo;
    }
    reason_ = (*answer)->second;
    return (*answer)->first;
  }
  std::string failure() const override { return failure_; }

 private:
  const RoleGuard::Provider provider_;
  std::string reason_;
  NodeJudge* const judge_;
  std::string failure_;
};

class FilterGuard final : public RoleGuard, public PlacementFilter, public base::AnswersOnThread {
 public:
  explicit FilterGuard(const char* plugin) : plugin_(plugin) {}
  void* role() override { return static_cast<PlacementFilter*>(this); }

 private:
  Duration TimeInSwitches() const override { return time_in_switches; }
  std::string_view name() const noexcept override { return plugin_; }
  Result<std::unique_ptr<NodeJudge>> JudgeFor(const Task& task) noexcept override {
    SWARM_ASSIGN_OR_RETURN(const Provider provider, Current());
    const auto ask = [provider, task](PlacementFilter& own) {
      auto judge = own.JudgeFor(task);
      if (judge.ok() && *judge) *judge = std::make_unique<JudgeGuard>(provider, std::move(*judge));
      return judge;
    };
    SWARM_ASSIGN_OR_RETURN(const auto answer, Ask<PlacementFilter>(provider, ask));
    return std::move(*answer);
  }

  const char* const plugin_;
};

class RankingGuard final : public RoleGuard, public PlacementRanking, public base::AnswersOnThread {
 public:
  // The scheduler looks up a ranking by its name, even while the plugin is down. So the name is
  // kept on disk, in `notes`. The name is empty until the plugin has reported it once.
  RankingGuard(std::size_t unit, std::shared_ptr<PluginNotes> notes)
      : note_("ranking-" + std::to_string(unit)), notes_(std::move(notes)) {
    const auto known = notes_->Get(note_);
    name_ = &names_.emplace_back(known.empty() ? "" : *known.begin());
  }
  void* role() override { return static_cast<PlacementRanking*>(this); }
  void Learn(const Provider& provider) override {
    const auto facts = Ask<PlacementRanking>(provider, [](PlacementRanking& own) {
      return std::pair(std::string(own.name()), own.SpreadsServices());
    });
    if (!facts.ok()) return;
    if ((*facts)->first != *name_) name_ = &names_.emplace_back((*facts)->first);
    spreads_ = (*facts)->second;
    (void)notes_->Set(note_, {*name_});  // a full disk must not keep the plugin from running
  }

 private:
  std::string_view name() const noexcept override { return *name_; }
  bool SpreadsServices() const noexcept override { return spreads_; }
  Duration TimeInSwitches() const override { return time_in_switches; }
  // A ranking enforces no policy, so if the plugin does not answer, the node with the fewest tasks
  // is preferred.
  double CostOf(const NodeFacts& node) noexcept override {
    const Result<Provider> provider = Current();
    if (!provider.ok()) return node.task_count();
    const auto lent = std::make_shared<LentNode>(node);
    const auto cost = Ask<PlacementRanking>(
        *provider, [lent](PlacementRanking& own) { return own.CostOf(*lent); });
    lent->End();
    return cost.ok() ? **cost : node.task_count();
  }

  const std::string note_;
  const std::shared_ptr<PluginNotes> notes_;
  std::list<std::string> names_;  // old names stay, because the scheduler may still read them
  std::atomic<const std::string*> name_;
  std::atomic<bool> spreads_ = true;
};

// Replays the current BeginDuty and OnNode to each new instance. Threading: [node's loop].
class DutyGuard final : public RoleGuard, private WorkerDuty {
 public:
  void* role() override { return static_cast<WorkerDuty*>(this); }
  void Connect(Provider provider) override {
    RoleGuard::Connect(std::move(provider));
    if (managers_) BeginDuty(info_, managers_);
    if (node_) OnNode(*node_);
  }

 private:
  void BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) noexcept override {
    info_ = node;
    managers_ = managers;
    PostToPlugin([node, managers](WorkerDuty& duty) { duty.BeginDuty(node, managers); });
  }
  void OnNode(const pb::Node& node) noexcept override {
    node_ = pb::Node(node);
    PostToPlugin([copy = *node_](WorkerDuty& duty) { duty.OnNode(copy); });
  }
  void EndDuty(Function<void()> done) noexcept override {
    managers_.reset();
    node_.reset();
    if (const Result<Provider> provider = Current(); provider.ok()) {
      PluginRun& run = provider->lease->run();
      const auto end = [role = provider->role](PluginRun::Done ended) {
        static_cast<WorkerDuty*>(role)->EndDuty(std::move(ended));
      };
      if (!run.Wait(Lane::kCalls, kStepTimeout, end))
        run.Fail("has not stopped in time on this worker node");
    }
    done();
  }

  template <class Fn>
  void PostToPlugin(Fn fn) {
    const Result<Provider> provider = Current();
    if (!provider.ok()) return;
    provider->lease->run().Post(Lane::kCalls, [provider = *provider, fn = std::move(fn)] {
      if (provider.lease->active()) fn(*static_cast<WorkerDuty*>(provider.role));
    });
  }

  NodeInfo info_;
  std::shared_ptr<ManagerSource> managers_;  // null unless this node is a worker
  std::optional<pb::Node> node_;
};

}  // namespace

void RoleGuard::Connect(Provider provider) {
  const std::lock_guard lock(mutex_);
  current_ = std::move(provider);
}

void RoleGuard::Disconnect(Status why) {
  const std::lock_guard lock(mutex_);
  current_ = std::move(why);
}

Result<RoleGuard::Provider> RoleGuard::Current() const {
  const std::lock_guard lock(mutex_);
  return current_;
}

bool IsGuardedRole(std::string_view role) {
  constexpr std::array<std::string_view, 8> kRoles = {
      kComponentRole,      kControlRole,           Admission::kRole,
      KnownLabels::kRole,  PlacementFilter::kRole, PlacementRanking::kRole,
      ProblemCheck::kRole, WorkerDuty::kRole};
  return std::ranges::contains(kRoles, role);
}

std::unique_ptr<RoleGuard> MakeRoleGuard(std::string_view role, const char* plugin,
                                         std::size_t unit, std::shared_ptr<PluginNotes> notes) {
  if (role == Admission::kRole) return std::make_unique<AdmissionGuard>();
  if (role == KnownLabels::kRole) return std::make_unique<LabelsGuard>();
  if (role == PlacementFilter::kRole) return std::make_unique<FilterGuard>(plugin);
  if (role == PlacementRanking::kRole)
    return std::make_unique<RankingGuard>(unit, std::move(notes));
  if (role == ProblemCheck::kRole) return std::make_unique<CheckGuard>(plugin);
  if (role == WorkerDuty::kRole) return std::make_unique<DutyGuard>();
  return nullptr;
}

}  // namespace swarm::containment
