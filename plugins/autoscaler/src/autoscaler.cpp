#include "autoscaler.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "automation/update_state.h"
#include "model/option_check.h"
#include "swarm/times.h"

namespace swarm::autoscaler {
namespace {

using automation::UpdateState;
using automation::UpdateStateOf;

constexpr int kMostSlowAtOnce = 2;
constexpr Duration kPauseAfterRefusal = std::chrono::minutes(1);

// A service without replicas counts as stopped too, if its minimum is above zero.
bool IsStopped(const pb::Service& service, const Scaling& scaling) {
  return model::Of(service).IsStopped() ||
         (service.spec().replicated().replicas() == 0 && scaling.min > 0);
}

// `oldest` is the start of the window in which usage is measured.
ServiceState ServiceStateOf(const Reader& reader, const pb::Service& service, WallTime oldest) {
  ServiceState out;
  out.replicas = service.spec().replicated().replicas();
  (void)reader.FindTasks(By::Service(service.id()), [&](const TaskPtr& task) {
    const auto node = reader.Get<pb::Node>(task->node_id);
    if (node && node->status().state() == pb::NodeStatus::DOWN) return true;
    if (task->desired_state == pb::RUNNING && task->status.state == pb::RUNNING) {
      out.running.insert(task->id);
      out.measured &= task->status.timestamp <= ToTaskTime(oldest);
    }
    return true;
  });
  return out;
}

}  // namespace

Autoscaler::Autoscaler(ComponentContext& context, Options options,
                       std::unique_ptr<MetricsServer> server, usage::UsageReader* reports,
                       automation::Author author)
    : context_(context),
      options_(std::move(options)),
      server_(std::move(server)),
      reports_(reports),
      author_(std::move(author)) {}

void Autoscaler::Begin(const ViewPtr&) { ScheduleNextRound(); }

void Autoscaler::ScheduleNextRound() {
  timer_ = context_.loop().After(options_.interval, [this] { AskAll(); });
}

// Each service is queried separately, so that none waits for another service's query.
void Autoscaler::AskAll() {
  std::set<std::string> present;
  (void)context_.Read()->ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    if (model::OptionCheck(model::Of(service), "autoscaler").any()) present.insert(service.id());
  });
  std::erase_if(tracked_, [&present](const auto& entry) { return !present.contains(entry.first); });
  for (const std::string& id : present) {
    if (!pending_.insert(id).second) continue;
    if (tracked_[id].query_error.ok()) {
      Ask(id, false);
    } else {
      slow_.push_back(id);
    }
  }
  AskSlow();
  ScheduleNextRound();
}

void Autoscaler::AskSlow() {
  while (slow_under_way_ < kMostSlowAtOnce && !slow_.empty()) {
    if (Ask(slow_.front(), true)) ++slow_under_way_;
    slow_.pop_front();
  }
}

bool Autoscaler::Ask(const std::string& service_id, bool slow) {
  const auto service = context_.Read()->Get<pb::Service>(service_id);
  auto scaling = service ? ReadScaling(service->spec(), options_.defaults)
                         : Result<std::optional<Scaling>>(std::nullopt);
  if (!scaling.ok()) Complain(service_id, scaling.status().message());
  if (!scaling.ok() || !scaling->has_value() || IsStopped(*service, **scaling)) {
    if (scaling.ok() && tracked_.contains(service_id)) Complain(service_id, "");
    pending_.erase(service_id);
    return false;
  }
  Question question{service_id, **std::move(scaling)};
  for (Metric& metric : question.scaling.metrics) {
    metric.reported = reports_ != nullptr && metric.resource != Resource::kNone;
  }
  if (std::ranges::none_of(question.scaling.metrics, &Metric::reported)) {
    AskServer(std::move(question), slow);
    return true;
  }
  reports_->ReadService(
      service_id, context_.Bind([this, slow, question = std::move(question)](
                                    const std::vector<usage::TaskSample>& samples) {
        tracked_[question.service_id].usage.Add(samples, options_.defaults.window);
        AskServer(question, slow);
      }));
  return true;
}

void Autoscaler::AskServer(Question question, bool slow) {
  std::vector<std::string> queries;
  for (const Metric& metric : question.scaling.metrics) {
    if (!metric.reported) queries.push_back(metric.query);
  }
  auto done = context_.Bind(
      [this, slow, question = std::move(question)](const Result<MetricsServer::Answers>& answers) {
        pending_.erase(question.service_id);
        if (slow) --slow_under_way_;
        OnAnswers(question, answers);
        AskSlow();
      });
  if (server_ && !queries.empty()) return server_->Ask(std::move(queries), std::move(done));
  const Status no_server(Code::kFailedPrecondition, kNeedsServer);
  done(Result<MetricsServer::Answers>(MetricsServer::Answers(queries.size(), no_server)));
}

// `answers` has one entry for each metric that the server was asked for.
void Autoscaler::OnAnswers(const Question& question,
                           const Result<MetricsServer::Answers>& answers) {
  TrackedService& tracked = tracked_[question.service_id];
  // Keep only the first error, because timeouts differ in their text and would each be logged.
  if (answers.ok() || tracked.query_error.ok()) tracked.query_error = answers.status();
  MetricsServer::Answers all;
  all.reserve(question.scaling.metrics.size());
  std::size_t next = 0;
  for (const Metric& metric : question.scaling.metrics) {
    if (metric.reported) {
      all.emplace_back(tracked.usage.Average(metric.resource, context_.Now()));
    } else {
      all.push_back(answers.ok() ? (*answers)[next++] : Result<Answer>(tracked.query_error));
    }
  }
  DecideReplicas(question, all);
}

// `answers` has one entry for each metric.
void Autoscaler::DecideReplicas(const Question& question, const MetricsServer::Answers& answers) {
  const ViewPtr view = context_.Read();
  const auto service = view->Get<pb::Service>(question.service_id);
  if (!service || !service->spec().has_replicated()) return;
  const WallTime oldest = context_.Now() - options_.defaults.window;
  const ServiceState present = ServiceStateOf(*view, *service, oldest);
  std::optional<Recommendation> highest;
  std::string complaint;
  std::string decisive;  // the label whose metric needs the most replicas
  std::size_t next = 0;
  for (const Metric& metric : question.scaling.metrics) {
    const Result<Answer>& answer = answers[next++];
    Result<Recommendation> recommendation =
        answer.ok() ? RecommendationOf(metric, *answer, present, options_.tolerance)
                    : answer.status().WithContext(metric.label);
    if (recommendation.ok() && (*answer).time < oldest) {
      recommendation = Status(
          Code::kNotFound,
          metric.label +
              ": the samples from Prometheus are too old; compare its clock with the managers'");
    }
    if (!recommendation.ok()) {
      complaint = recommendation.status().message();
    } else if (!highest || highest->replicas < recommendation->replicas) {
      highest = Recommendation{recommendation->replicas,
                               recommendation->complete && (!highest || highest->complete)};
      decisive = metric.label;
    } else {
      highest->complete &= recommendation->complete;
    }
  }
  Complain(question.service_id, complaint);
  // If any metric has no data, mark the result as incomplete, which prevents a decrease.
  Recommendation recommendation = highest.value_or(Recommendation{present.replicas, false});
  recommendation.complete &= complaint.empty();
  RecommendationHistory& history = tracked_[question.service_id].history;
  const std::uint64_t replicas =
      history.Decide(question.scaling, present, recommendation, context_.SteadyNow());
  const bool not_updating = UpdateStateOf(*service, context_.Now()) == UpdateState::kNone;
  if (!highest || !not_updating || replicas == present.replicas) return;
  Scale(*service, replicas, std::move(decisive));
}

// Changes only the replica count, not the spec version. So the existing tasks are not replaced, and
// a rollback still leads to the user's previous version.
void Autoscaler::Scale(const pb::Service& present, std::uint64_t to, std::string label) {
  const std::string& id = present.id();
  const std::uint64_t version = present.meta().version().index();
  const std::uint64_t from = present.spec().replicated().replicas();
  const TrackedService& tracked = tracked_[id];
  if (tracked.refused_version == version && context_.SteadyNow() < tracked.refused_until) return;
  auto changed = std::make_shared<bool>(false);
  author_.Update(
      context_, {id, "Scale", std::move(label)},
      [changed, id, from, to, now = context_.Now()](Transaction& tx) {
        *changed = false;
        const auto service = tx.Get<pb::Service>(id);
        if (!service || !service->spec().has_replicated() ||
            service->spec().replicated().replicas() != from ||
            UpdateStateOf(*service, now) != UpdateState::kNone) {
          return Status::Ok();
        }
        auto scaled = std::make_shared<pb::Service>(*service);
        scaled->mutable_spec()->mutable_replicated()->set_replicas(to);
        SWARM_RETURN_IF_ERROR(tx.Update(std::move(scaled)));
        *changed = true;
        return Status::Ok();
      },
      [this, changed, id, version, from, to](const Status& status) {
        if (automation::IsRefused(status)) {
          tracked_[id].refused_version = version;
          tracked_[id].refused_until = context_.SteadyNow() + kPauseAfterRefusal;
        }
        const bool repeated = std::exchange(tracked_[id].write_error, status) == status;
        if (!status.ok()) {
          if (repeated) return;
          context_.logger().Warn("service not scaled yet",
                                 {{"service.id", id}, {"error", status.ToString()}});
        } else if (*changed) {
          if (to > from) tracked_[id].history.NoteIncrease(context_.SteadyNow() + options_.settle);
          context_.logger().Info(
              "service scaled",
              {{"service.id", id}, {"from", std::to_string(from)}, {"to", std::to_string(to)}});
        }
      });
}

// Logs each reason once. An empty `what` clears the complaint.
void Autoscaler::Complain(const std::string& service_id, const std::string& what) {
  std::string& last = tracked_[service_id].complaint;
  if (last == what) return;
  last = what;
  tracked_[service_id].fault.reset();
  if (what.empty()) return;
  tracked_[service_id].fault = context_.logger().Raise(
      "service keeps its number of replicas", {{"service.id", service_id}, {"error", what}});
}

}  // namespace swarm::autoscaler
