#include "repository_service.h"

#include <algorithm>
#include "administration.h"
#include "base/canonical_bytes.h"
#include "companion/program.h"
#include "expiry.h"
#include "generations.h"
#include "last_policy.h"
#include "recovery.h"
#include "restore_stack.h"
#include "restore_volumes.h"
#include "save.h"
#include "swarm/times.h"
#include "swarmd/v1/backup_repository.calls.h"
#include "verify.h"

namespace swarm::backup {
namespace {

constexpr Duration kSchedulePoll = std::chrono::seconds(10);
constexpr Duration kPauseAfterCancel = std::chrono::minutes(5);
constexpr Duration kRecoveryRetry = std::chrono::minutes(5);
// Each job has a thread and a restic process. The limit applies separately to admins and to all
// other callers.
constexpr std::ptrdiff_t kMaxJobs = 4;

// Replaces the status codes that a client would misread as an unreachable manager, a failed login
// or its own cancellation.
Status ForClient(const Status& status) {
  const Code code = status.code();
  const bool misleads = code == Code::kUnavailable || code == Code::kUnimplemented ||
                        code == Code::kUnauthenticated || code == Code::kDeadlineExceeded ||
                        code == Code::kCancelled;
  return misleads ? Status(Code::kFailedPrecondition, status.message(), status.cause()) : status;
}

std::string ProgramPath(InstanceContext& host) {
  const auto path = companion::FindProgram(host.runtime().files(), "swarm-backup", "");
  return path.ok() ? *path : "";
}

}  // namespace

RepositoryService::RepositoryService(ComponentContext& context, std::shared_ptr<Channel> own,
                                     images::LocalImages* images)
    : context_(context),
      shared_{context,
              std::move(own),
              images,
              context.host().node().cluster_id,
              context.host().node().state_dir + kCacheFolder,
              ProgramPath(context.host())},
      schedule_(context, {.name = "backup"},
                [this](const std::string&, auto done) { done(StartWhatIsDue()); }),
      methods_(context, context.host().router()) {}

RepositoryService::~RepositoryService() {
  shared_.stopping = true;
  for (const Running& running : running_) running.thread->Stop();
}

template <class Request, class Response>
void RepositoryService::Serve(ServerStreamMethod<Request, Response> method, Needs needs,
                              Status (*work)(Job&, const Request&)) {
  const auto serve = [this, needs, work](const ServerStreamPtr& client,
                                         const std::shared_ptr<const Request>& request) {
    std::string stack;
    if constexpr (std::is_same_v<Request, api::BackupRequest>) stack = request->stack();
    StartJob(client, needs, [work, request](Job& job) { return work(job, *request); }, stack);
  };
  methods_.Add(method, context_.Bind(serve));
}

void RepositoryService::Begin(const ViewPtr& /*view*/) {
  Serve(api::BackupRepository::kEnableBackups, Needs::kWriting, EnableBackups);
  Serve(api::BackupRepository::kDisableBackups, Needs::kWriting, DisableBackups);
  Serve(api::BackupRepository::kResumeBackups, Needs::kWriting, ResumeBackups);
  Serve(api::BackupRepository::kUnlockRepository, Needs::kWriting, UnlockRepository);
  Serve(api::BackupRepository::kRunBackup, Needs::kWriting, RunBackup);
  Serve(api::BackupRepository::kVerifyBackup, Needs::kWriting, VerifyBackup);
  Serve(api::BackupRepository::kRestoreFromBackup, Needs::kReading, RestoreFromBackup);
  Serve(api::BackupRepository::kExportBackup, Needs::kReading, ExportBackup);
  Serve(api::BackupRepository::kRestoreStack, Needs::kReading, RestoreStack);
  Serve(api::BackupRepository::kForgetBackups, Needs::kWriting, ForgetBackups);
  Serve(api::BackupRepository::kListBackups, Needs::kNoLock, ListBackups);
  Serve(api::BackupRepository::kGetBackupKey, Needs::kNoLock, GetBackupKey);
  methods_.Add(api::BackupRepository::kCancelBackupJobs,
               context_.Bind([this](const ServerStreamPtr& client,
                                    const std::shared_ptr<const api::BackupRequest>& request) {
                 CancelJobs(client, request->stack());
               }));
  methods_.Add(api::BackupRepository::kGetCoverage, this, &RepositoryService::GetCoverage);
  schedule_.Enqueue(kOnlyKey);
}

void RepositoryService::OnCommit(const Commit& commit) {
  schedule_.EnqueueAll(kSettings.Changed(commit));
  for (const Event& event : commit.events) {
    const ServicePtr removed = event.table == Table::kService ? FormerUserIn(event) : nullptr;
    if (!removed || !ChangesLastPolicies(*context_.Read(), *removed)) continue;
    context_.Update([removed](Transaction& tx) { return KeepLastPolicy(tx, *removed); },
                    [](const Status& /*the cluster's policy applies after a failure*/) {});
  }
}

// An empty `stack` means all jobs. A caller who is not an admin cannot cancel the jobs of admins or
// of the schedule.
void RepositoryService::CancelJobs(const ServerStreamPtr& client, const std::string& stack) {
  const bool is_admin = Job(shared_, client).is_admin();
  int count = 0;
  for (const Running& running : running_) {
    if ((!stack.empty() && running.stack != stack) || (running.job->is_admin() && !is_admin))
      continue;
    running.job->Cancel();
    ++count;
    if (running.job->is_scheduled())
      no_scheduled_job_until_ = context_.SteadyNow() + kPauseAfterCancel;
  }
  api::BackupProgress message;
  message.set_result(count == 0
                         ? "No job was running"
                         : "Cancelled " + std::to_string(count) + (count == 1 ? " job" : " jobs"));
  client->Send(Payload::Of(std::move(message)), [client](bool) { client->Finish(Status::Ok()); });
}

void RepositoryService::StartJob(const ServerStreamPtr& client, Needs needs,
                                 std::function<Status(Job&)> work, const std::string& stack) {
  auto job = std::make_unique<Job>(shared_, client);
  if (client && std::ranges::count(running_, job->is_admin(), [](const Running& one) {
                  return one.job->is_admin();
                }) >= kMaxJobs) {
    return client->Finish({Code::kResourceExhausted,
                           "the leader is running 4 backup commands, which is its limit\nhint: try "
                           "again when one has finished, or run `swarmctl backup cancel`"});
  }
  has_scheduled_job_ = has_scheduled_job_ || !client;
  const auto running = running_.insert(
      running_.end(),
      {std::move(job), context_.host().runtime().NewLoop("backup-job", LoopKind::kThread), stack});
  auto ended = context_.Bind([this, running, is_own = !client] {
    running->thread->Stop();
    running_.erase(running);
    has_scheduled_job_ = has_scheduled_job_ && !is_own;
    if (!is_own) schedule_.Enqueue(kOnlyKey);
  });
  const auto run = [this, needs, work = std::move(work)](Job& own) {
    std::unique_lock writing(shared_.writing, std::defer_lock);
    std::shared_lock reading(shared_.reading, std::defer_lock);
    while (needs != Needs::kNoLock &&
           !(needs == Needs::kWriting ? writing.try_lock() : reading.try_lock())) {
      own.Begin("waiting for other work on the repository, which `swarmctl backup cancel` stops");
      SWARM_RETURN_IF_ERROR(own.Sleep(std::chrono::milliseconds(100)));
    }
    return work(own);
  };
  running->thread->Post([&own = *running->job, client, run, ended]() mutable {
    const Status status = run(own);
    if (client) client->Finish(ForClient(status));
    if ((!client || own.has_lost_client()) && !status.ok() && status.code() != Code::kCancelled)
      own.Warn(status.message());
    ended();
  });
}

Status RepositoryService::GetCoverage(const CallContext& /*call*/,
                                      const api::GetCoverageRequest& /*request*/,
                                      UnaryReply& reply) {
  const ViewPtr view = context_.Read();
  SWARM_ASSIGN_OR_RETURN(const api::BackupSettings settings, SettingsOf(*view));
  api::BackupCoverage out;
  out.set_repository(WithoutPassword(settings.repository().address()));
  out.set_knows_parts(true);  // swarmctl 0.5.0 needs it
  out.set_superseded(settings.has_superseded_at());
  if (auto recovery = kRecovery.Get(*view, kOnlyKey))
    *out.mutable_recovery() = *std::move(recovery);
  for (const Running& running : running_) *out.add_running() = running.job->progress();
  for (const Item& item : CoverageOf(*view, settings, context_.Now())) {
    api::BackupCoverage::Item& row = *out.add_items();
    row.set_name(item.name());
    row.set_stack(item.copy.stack());
    row.set_node_id(item.copy.node_id());
    row.set_hostname(item.copy.hostname());
    row.set_not_covered(item.not_covered);
    *row.mutable_status() = item.status;
    if (item.dumper) row.set_dump_of(item.dumper->spec().annotations().name());
    if (!item.not_covered.empty() || out.has_recovery() || out.superseded()) continue;
    SetTimestamp(item.next_at, row.mutable_next_at());
    row.set_overdue(item.overdue_at <= context_.Now());
  }
  reply(Payload::Of(std::move(out)));
  return Status::Ok();
}

kit::Reconciled RepositoryService::StartWhatIsDue() {
  const ViewPtr view = context_.Read();
  const auto settings = kSettings.Get(*view, kOnlyKey);
  const Items items = settings ? CoverageOf(*view, *settings, context_.Now()) : Items();
  SetMetrics(items);
  if (!settings) {
    generation_checked_ = true;
    return {};
  }
  const auto recovery = kRecovery.Get(*view, kOnlyKey);
  // An item is not due while its node's state is unknown, so a new leader waits for the nodes.
  const auto is_due = [&](const Item& item) {
    const auto node = view->Get<pb::Node>(item.copy.node_id());
    return item.next_at <= context_.Now() &&
           (!node || node->status().state() != pb::NodeStatus::UNKNOWN) &&
           context_.SteadyNow() >= earliest_backup_at_;
  };
  const bool may_write = !kit::IsOnStandby(*view) && !settings->has_superseded_at();
  if (has_scheduled_job_ || context_.SteadyNow() < no_scheduled_job_until_) {
    // Start no job now. The next poll checks again.
  } else if (recovery && IsRecoveryDue(*view, *recovery)) {
    StartJob(nullptr, Needs::kWriting, ContinueRecovery);
  } else if (may_write && std::ranges::any_of(items, is_due)) {
    StartJob(nullptr, Needs::kWriting, RunSchedule);
  } else if (!kit::IsOnStandby(*view) && !std::exchange(generation_checked_, true)) {
    StartJob(nullptr, Needs::kNoLock, CheckGeneration);
  } else if (running_.empty() && HasScratch(*view)) {
    StartJob(nullptr, Needs::kWriting, RemoveScratch);
  }
  return kit::Reconciled::AgainAfter(recovery && !recovery->tried() ? std::chrono::milliseconds(500)
                                                                    : kSchedulePoll);
}

// Returns whether to attempt the recovery now. A new node or node label causes an attempt at once,
// because it may allow a missing volume to be restored.
bool RepositoryService::IsRecoveryDue(const Reader& store, const api::Recovery& recovery) {
  std::string ready;
  const auto nodes = store.Find<pb::Node>(By::All());
  for (const auto& node : *nodes) {
    if (node->status().state() == pb::NodeStatus::READY)
      ready += node->id() + base::CanonicalBytes(node->spec().annotations());
  }
  if (ready.empty() || (recovery.tried() && recovery.missing().empty())) return false;
  if (std::exchange(recovery_nodes_, ready) == ready && context_.SteadyNow() < next_recovery_)
    return false;
  next_recovery_ = context_.SteadyNow() + kRecoveryRetry;
  return true;
}

void RepositoryService::SetMetrics(const Items& items) {
  std::vector<std::shared_ptr<Gauge>> gauges;
  for (const Item& item : items) {
    if (!item.not_covered.empty()) continue;
    gauges.push_back(FindMetrics(context_.host())
                         .GetGauge({"swarm_backup_last_success_timestamp_seconds",
                                    "Time of the last successful backup, or 0",
                                    {{"volume", item.name()},
                                     {"node", item.copy.hostname()},
                                     {"stack", item.copy.stack()}}}));
    gauges.back()->Set(static_cast<double>(item.status.saved().good_at().seconds()));
  }
  gauges_ = std::move(gauges);
}

}  // namespace swarm::backup
