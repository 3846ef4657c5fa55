// Gathers the problems of the cluster and of all plugins, for swarmd.v1.Problems, the role
// problems/1 and the metrics. It watches the store only while there have been recent requests.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "check_runner.h"
#include "cluster_problems.h"
#include "conditions/condition.h"
#include "swarm/bind.h"
#include "swarm/metrics.h"
#include "swarm/problems.h"
#include "swarm/rpc.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/problems.pb.h"

namespace swarm::controlapi {

class ProblemService final : public Provides<Problems> {
 public:
  static Result<std::unique_ptr<ProblemService>> Create(InstanceContext& host);
  ProblemService(InstanceContext& host, Store& store);
  ~ProblemService() override { loop_->Stop(); }

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;
  void List(Function<void(ProblemList)> done) noexcept override;

 private:
  struct Watching {
    bool has_verdicts = false;
    std::unique_ptr<Subscription> verdicts;
    std::unique_ptr<Subscription> commits;
    std::unique_ptr<Timer> idle;
  };

  template <class Fn>
  auto OnLoop(Fn fn) {
    return Bind(loop_, std::weak_ptr(loop_), std::move(fn));
  }
  Status Serve(auto method, auto fn) {
    SWARM_ASSIGN_OR_RETURN(registrations_.emplace_back(),
                           RegisterMethod(host_.router(), method, std::move(fn)));
    return Status::Ok();
  }
  void Watch();
  void Answer();
  void EndAnswer(CheckRunner::Results of_plugins);
  LeaderFacts Facts() const;
  swarmd::v1::ListManagersResponse ListManagers() const;
  void Discard(const std::string& id, const ProblemList& list, UnaryReply reply);
  void UpdateGauges();

  InstanceContext& host_;
  Store& store_;
  const std::shared_ptr<Loop> loop_;
  std::shared_ptr<task_counts::Monitor> monitor_;
  std::optional<CheckRunner> checks_;
  // Each of these three may be null.
  const Consensus* consensus_ = nullptr;
  conditions::Registry* conditions_ = nullptr;
  attachment::Paths* paths_ = nullptr;
  std::vector<std::unique_ptr<Registration>> registrations_;
  // The members below are used only on the loop.
  ClusterProblems cluster_;
  std::shared_ptr<Watching> watching_;
  std::vector<Function<void(ProblemList)>> waiting_;
  std::vector<Function<void(ProblemList)>> answering_;
  std::map<std::string, std::shared_ptr<Gauge>> gauges_;  // by kind
  std::unique_ptr<Timer> gauge_timer_;
};

}  // namespace swarm::controlapi
