#include "problem_service.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "problem_listing.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/problems.pb.h"

namespace swarm::controlapi {
namespace {

constexpr Duration kProblemWatchTtl = std::chrono::seconds(30);
constexpr Duration kProblemGaugeInterval = std::chrono::seconds(10);

}  // namespace

Result<std::unique_ptr<ProblemService>> ProblemService::Create(InstanceContext& host) {
  SWARM_ASSIGN_OR_RETURN(Store * store, host.Require<Store>());
  return std::make_unique<ProblemService>(host, *store);
}

ProblemService::ProblemService(InstanceContext& host, Store& store)
    : host_(host), store_(store), loop_(host.runtime().NewLoop("problems", LoopKind::kBlocking)) {}

void ProblemService::Start(Function<void(Status)> done) noexcept {
  monitor_ = task_counts::FindMonitor(host_, store_);
  checks_ = host_.FindAll(ProblemCheck::kRole);
  if (FindMetrics(host_).shown()) loop_->Post([this] { Measure(); });
  const auto list = [this](const CallContextPtr&, const auto& /*request*/, UnaryReply reply) {
    List([this, reply = std::move(reply)](ProblemList found) mutable {
      reply(Payload::Of(ListingOf(std::move(found.problems), *store_.Read())));
    });
  };
  const auto discard = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
    List([this, id = request->id(), reply = std::move(reply)](const ProblemList& found) mutable {
      Discard(id, found, std::move(reply));
    });
  };
  const Status served =
      Serve("ListProblems", MakeUnaryHandler<swarmd::v1::ListProblemsRequest>(OnLoop(list)));
  if (!served.ok()) return done(served);
  done(Serve("DiscardRecord", MakeUnaryHandler<swarmd::v1::DiscardRecordRequest>(OnLoop(discard))));
}

Status ProblemService::Serve(const std::string& method, std::shared_ptr<UnaryHandler> handler) {
  SWARM_ASSIGN_OR_RETURN(
      registrations_.emplace_back(),
      host_.router().Register("/swarmd.v1.Problems/" + method, std::move(handler)));
  return Status::Ok();
}

void ProblemService::Stop(Function<void()> done) noexcept {
  registrations_.clear();
  loop_->Stop();
  measure_timer_.reset();
  watching_.reset();
  waiting_.clear();
  done();
}

void ProblemService::List(Function<void(ProblemList)> done) noexcept {
  loop_->Post([this, done = std::move(done)]() mutable {
    waiting_.push_back(std::move(done));
    if (!watching_) Watch();
    if (watching_->has_verdicts) Answer();
  });
}

void ProblemService::Watch() {
  watching_ = std::make_shared<Watching>();
  watching_->commits = store_.Watch({{Table::kService}}, *loop_, [this](const CommitPtr& commit) {
    cluster_.OnCommit(*commit, host_.runtime().clock().Now());
  });
  watching_->verdicts = monitor_->Watch(
      Bind(loop_, std::weak_ptr(watching_), [this](const task_counts::Changes& changes) {
        cluster_.OnVerdicts(changes);
        if (!std::exchange(watching_->has_verdicts, true)) Answer();
      }));
}

void ProblemService::Answer() {
  watching_->idle = loop_->After(kProblemWatchTtl, [this] {
    watching_.reset();
    cluster_.ForgetServices();
  });
  const ViewPtr view = store_.Read();
  const WallTime now = host_.runtime().clock().Now();
  // Those of plugins come before the services, which may be more than a reader follows.
  std::vector<Problem> of_plugins;
  for (void* check : checks_) static_cast<ProblemCheck*>(check)->Check(*view, now, &of_plugins);
  ProblemList list = cluster_.Look(*view, now);
  list.problems.insert(list.problems.begin(), of_plugins.begin(), of_plugins.end());
  for (auto& done : std::exchange(waiting_, {})) done(list);
}

void ProblemService::Discard(const std::string& id, const ProblemList& list, UnaryReply reply) {
  if (std::ranges::count(list.problems, "record/" + id + "/unreadable", &Problem::key) == 0) {
    return reply(Status(Code::kNotFound, "no record that cannot be read has the ID " + id +
                                             "\nhint: `swarmctl problem ls` names such records"));
  }
  const auto writer = store_.CurrentWriter();
  if (!writer.ok()) return reply(writer.status());
  swarmd::v1::DiscardRecordRequest answer;
  answer.set_id(id);
  (*writer)->Update(
      [id](Transaction& tx) {
        return tx.Delete(tx.Get<pb::Resource>(id) ? Table::kResource : Table::kSecret, id);
      },
      [answer, reply = std::move(reply)](const Result<Index>& written) mutable {
        written.ok() ? reply(Payload::Of(std::move(answer))) : reply(written.status());
      });
}

void ProblemService::Measure() {
  measure_timer_ = loop_->After(kProblemGaugeInterval, [this] { Measure(); });
  if (!store_.CurrentWriter().ok()) return gauges_.clear();
  List([this](const ProblemList& list) {
    std::map<std::string, int> counts = {{"node", 0}, {"service", 0}};
    for (const auto& [kind, gauge] : gauges_) counts[kind] = 0;
    for (const Problem& problem : list.problems)
      ++counts[problem.key.substr(0, problem.key.find('/'))];
    for (const auto& [kind, count] : counts) {
      gauges_[kind] = FindMetrics(host_).GetGauge(
          {"swarm_problems", "What `swarmctl problem ls` lists", {{"kind", kind}}});
      gauges_[kind]->Set(count);
    }
  });
}

}  // namespace swarm::controlapi
