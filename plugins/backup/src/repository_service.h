// The leader's component that serves backup_repository.proto and starts the jobs that are due.
// Threading: [loop].
#pragma once

#include <list>
#include "job.h"
#include "kit/reconciler.h"
#include "kit/served_methods.h"
#include "swarm/method.h"

namespace swarm::backup {

class RepositoryService final : public ComponentLogic {
 public:
  RepositoryService(ComponentContext& context, std::shared_ptr<Channel> own,
                    images::LocalImages* images);
  ~RepositoryService() override;

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // Which lock of JobContext a job needs.
  enum class Needs : std::uint8_t { kNoLock, kReading, kWriting };
  struct Running {
    std::unique_ptr<Job> job;
    std::unique_ptr<Loop> thread;
    std::string stack;  // the stack that the job's request names
  };

  template <class Request, class Response>
  void Serve(ServerStreamMethod<Request, Response> method, Needs needs,
             Status (*work)(Job&, const Request&));
  void StartJob(const ServerStreamPtr& client, Needs needs, std::function<Status(Job&)> work,
                const std::string& stack = "");
  void CancelJobs(const ServerStreamPtr& client, const std::string& stack);
  Status GetCoverage(const CallContext& call, const api::GetCoverageRequest& request,
                     UnaryReply& reply);
  kit::Reconciled StartWhatIsDue();
  bool IsRecoveryDue(const Reader& store, const api::Recovery& recovery);
  void SetMetrics(const Items& items);

  ComponentContext& context_;
  JobContext shared_;
  std::list<Running> running_;
  bool has_scheduled_job_ = false;
  bool generation_checked_ = false;    // this leader has run CheckGeneration, or need not
  SteadyTime no_scheduled_job_until_;  // keeps a cancelled job from restarting at once
  std::string recovery_nodes_;         // the ready nodes at the last recovery attempt
  SteadyTime next_recovery_;
  const SteadyTime earliest_backup_at_ = context_.SteadyNow() + std::chrono::seconds(5);
  std::vector<std::shared_ptr<Gauge>> gauges_;
  kit::Reconciler schedule_;
  kit::ServedMethods methods_;
};

}  // namespace swarm::backup
