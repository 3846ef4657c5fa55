#include "problem_service.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "problem_listing.h"
#include "swarm/external_log.h"
#include "swarm/gateway.h"
#include "swarm/rpc_typed.h"
#include "swarm/task_networks.h"
#include "swarmd/v1/problems.calls.h"

namespace swarm::controlapi {
namespace {

constexpr Duration kProblemWatchTtl = std::chrono::seconds(30);
constexpr Duration kProblemGaugeInterval = std::chrono::seconds(10);

// Returns this manager's address from the node's stored list of managers. That list dates from when
// there last was a leader, so the other nodes know this address. `self` has the current address.
std::string AddressKnownToOthers(InstanceContext& host, const Member& self) {
  Gateway* const gateway = FindGateway(host);
  const Membership* const membership = gateway != nullptr ? gateway->membership() : nullptr;
  if (membership == nullptr) return self.address;
  for (const auto& [id, address] : membership->Look().managers) {
    if (id == self.node_id) return address;
  }
  return self.address;
}

}  // namespace

Result<std::unique_ptr<ProblemService>> ProblemService::Create(InstanceContext& host) {
  SWARM_ASSIGN_OR_RETURN(Store * store, host.Require<Store>());
  return std::make_unique<ProblemService>(host, *store);
}

ProblemService::ProblemService(InstanceContext& host, Store& store)
    : host_(host), store_(store), loop_(host.runtime().NewLoop("problems", LoopKind::kBlocking)) {}

void ProblemService::Start(Function<void(Status)> done) noexcept {
  monitor_ = task_counts::FindMonitor(host_, store_);
  checks_.emplace(host_.runtime(), loop_, host_.FindAll(ProblemCheck::kRole));
  consensus_ = host_.Find<Consensus>();
  conditions_ = host_.Find<conditions::Registry>();
  paths_ = dynamic_cast<attachment::Paths*>(host_.Find<TaskNetworks>());
  if (FindMetrics(host_).shown()) loop_->Post([this] { UpdateGauges(); });
  const auto list = [this](const CallContextPtr&, const auto& /*request*/, UnaryReply reply) {
    List([this, reply = std::move(reply)](ProblemList found) mutable {
      reply(Payload::Of(ListingOf(std::move(found), *store_.Read())));
    });
  };
  const auto discard = [this](const CallContextPtr&, const auto& request, UnaryReply reply) {
    List([this, id = request->id(), reply = std::move(reply)](const ProblemList& found) mutable {
      Discard(id, found, std::move(reply));
    });
  };
  const auto managers = [this](const CallContextPtr&, const auto& /*request*/, UnaryReply reply) {
    reply(Payload::Of(ListManagers()));
  };
  Status served = Serve(swarmd::v1::Problems::kListProblems, OnLoop(list));
  if (served.ok()) served = Serve(swarmd::v1::Problems::kListManagers, OnLoop(managers));
  if (!served.ok()) return done(served);
  done(Serve(swarmd::v1::Problems::kDiscardRecord, OnLoop(discard)));
}

void ProblemService::Stop(Function<void()> done) noexcept {
  registrations_.clear();
  loop_->Stop();
  checks_.reset();
  gauge_timer_.reset();
  watching_.reset();
  waiting_.clear();
  answering_.clear();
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

// Callers that arrive during a run wait for the next run, so that no answer is older than its
// request.
void ProblemService::Answer() {
  if (!answering_.empty() || waiting_.empty()) return;
  answering_.swap(waiting_);
  watching_->idle.reset();
  checks_->Run(store_.Read(), host_.runtime().clock().Now(),
               [this](CheckRunner::Results of_plugins) { EndAnswer(std::move(of_plugins)); });
}

void ProblemService::EndAnswer(CheckRunner::Results of_plugins) {
  watching_->idle = loop_->After(kProblemWatchTtl, [this] {
    watching_.reset();
    cluster_.ForgetServices();
  });
  ProblemList list = cluster_.FindProblems(*store_.Read(), Facts(), host_.runtime().clock().Now());
  // The problems of plugins come first, so that a long list of failing services does not hide them.
  list.problems.insert(list.problems.begin(), of_plugins.problems.begin(),
                       of_plugins.problems.end());
  for (const std::string& file : of_plugins.hung) {
    list.problems.push_back({.key = ProblemKey("plugin", file, "hung"),
                             .subject = "Plugin",
                             .name = file,
                             .summary = "does not answer when it is asked for its problems",
                             .recovery = "answers again",
                             .notify_after = std::chrono::minutes(1),
                             // Kill swarmd, because an orderly stop would wait for the check.
                             // systemd starts swarmd again.
                             .command = "systemctl kill --kill-who=main --signal=KILL swarmd",
                             .run_on = host_.node().node_id});
  }
  // Search all problems, not only those just added: swarmd's core reports hung optional plugins
  // with the same form of key.
  for (const Problem& problem : list.problems) {
    if (problem.key != ProblemKey("plugin", problem.name, "hung")) continue;
    list.unchecked.push_back("whatever the plugin " + problem.name + " watches");
    list.may_lack_checks = true;
  }
  for (auto& done : std::exchange(answering_, {})) done(list);
  Answer();
}

LeaderFacts ProblemService::Facts() const {
  const NodeInfo& node = host_.node();
  LeaderFacts facts{node.node_id, node.hostname, node.advertise_address, node.safe_mode};
  if (consensus_ != nullptr) facts.members = consensus_->Members();
  if (conditions_ != nullptr) facts.own_faults = conditions_->OwnFaults();
  if (paths_ != nullptr) facts.paths = paths_->LastReport();
  return facts;
}

swarmd::v1::ListManagersResponse ProblemService::ListManagers() const {
  swarmd::v1::ListManagersResponse out;
  const ViewPtr view = store_.Read();
  for (const Member& member : Facts().members) {
    auto& manager = *out.add_managers();
    const auto node = view->Get<pb::Node>(member.node_id);
    manager.set_node_id(member.node_id);
    manager.set_name(node ? PlainNameOf(*node) : member.node_id);
    manager.set_address(member.self ? AddressKnownToOthers(host_, member) : member.address);
    manager.set_self(member.self);
    manager.set_leader(member.leader);
    manager.set_reachable(member.self || member.reachable);
  }
  out.set_own_address(host_.node().advertise_address);
  if (const auto* log = dynamic_cast<const ExternalLog*>(consensus_))
    out.set_log_error(log->Availability().message());
  return out;
}

void ProblemService::Discard(const std::string& id, const ProblemList& list, UnaryReply reply) {
  if (std::ranges::count(list.problems, ProblemKey("record", id, "unreadable"), &Problem::key) ==
      0) {
    return reply(Status(Code::kNotFound, "no unreadable record has the ID " + id +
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

void ProblemService::UpdateGauges() {
  gauge_timer_ = loop_->After(kProblemGaugeInterval, [this] { UpdateGauges(); });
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
