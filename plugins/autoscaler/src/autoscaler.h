// Gives services as many replicas as their load needs. It periodically reads their usage or queries
// the metrics server, and updates the replica counts.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "automation/author.h"
#include "decision.h"
#include "metrics_server.h"
#include "scaling.h"
#include "swarm/component.h"
#include "usage/reader.h"
#include "usage_window.h"

namespace swarm::autoscaler {

inline constexpr char kNeedsServer[] =
    "a query needs Prometheus; give the autoscaler the setting server on all managers";

struct Options {
  Duration interval{};
  Duration settle{};     // the pause between two increases
  double tolerance = 0;  // as a fraction of the target
  Defaults defaults;
};

// Threading: [loop].
class Autoscaler final : public ComponentLogic {
 public:
  // Without a `server`, queries have no answer. Without `reports`, the server is also asked for CPU
  // and memory. `reports` outlives this object.
  Autoscaler(ComponentContext& context, Options options, std::unique_ptr<MetricsServer> server,
             usage::UsageReader* reports = nullptr, automation::Author author = {});

  void Begin(const ViewPtr& view) override;
  // Commits are ignored, because each round reads all services.
  void OnCommit(const Commit&) override {}

 private:
  // A request for the metrics of one service, with the settings that its labels had at that time.
  struct Question {
    std::string service_id;
    Scaling scaling;
  };
  // The state that is kept for one service.
  struct TrackedService {
    RecommendationHistory history;
    UsageWindow usage;
    std::string complaint;  // the last logged reason why the service cannot be scaled
    RaisedFault fault;
    Status query_error;  // the first error of the current series of failed queries
    // The service version for which admission refused the scaling, and when to retry.
    std::uint64_t refused_version = 0;
    SteadyTime refused_until;
    Status write_error;  // why the last scaling was not stored
  };

  void ScheduleNextRound();
  void AskAll();
  void AskSlow();
  // Starts to fetch the service's metrics. Returns false if the service is not to be scaled now.
  // `slow` says that the service comes from `slow_`.
  bool Ask(const std::string& service_id, bool slow);
  void AskServer(Question question, bool slow);
  void OnAnswers(const Question& question, const Result<MetricsServer::Answers>& answers);
  void DecideReplicas(const Question& question, const MetricsServer::Answers& answers);
  void Scale(const pb::Service& present, std::uint64_t to, std::string label);
  void Complain(const std::string& service_id, const std::string& what);

  ComponentContext& context_;
  const Options options_;
  const std::unique_ptr<MetricsServer> server_;
  usage::UsageReader* const reports_;
  const automation::Author author_;
  std::map<std::string, TrackedService> tracked_;
  std::set<std::string> pending_;  // services whose question waits or is under way
  // Services whose last query got no answer wait here, so that they cannot take all connections.
  std::deque<std::string> slow_;
  int slow_under_way_ = 0;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::autoscaler
