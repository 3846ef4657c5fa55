// A plugin with a bug in each place where the host calls a plugin. The file `bug` in the working
// folder chooses the place and the bug, as in "admission throws".
#include <poll.h>

#include <csignal>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>

#include "swarm/admission.h"
#include "swarm/call_filter.h"
#include "swarm/component.h"
#include "swarm/fingerprint.h"
#include "swarm/gateway.h"
#include "swarm/known_labels.h"
#include "swarm/placement.h"
#include "swarm/problems.h"
#include "swarm/rpc_typed.h"
#include "swarm/worker_duty.h"
#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace {

using namespace swarm;

std::string BugIn(std::string_view place) {
  std::string chosen;
  std::string bug;
  std::ifstream("bug") >> chosen >> bug;
  return chosen == place ? bug : "";
}

[[gnu::noinline]] int Recurse(const volatile int* depth) {
  const volatile int deeper = *depth + 1;
  return deeper == 0 ? 0 : Recurse(&deeper) + deeper;
}

[[gnu::noinline]] void Throw(std::string_view place) {
  throw std::runtime_error("a bug in " + std::string(place));
}

void ThrowInNoexcept(std::string_view place) noexcept { Throw(place); }

// Triggers the chosen bug if it is for this place. The bugs "blocks" and "spins" last until the
// file changes, and "hangs" lasts forever.
void TriggerBugIn(std::string_view place) {
  const std::string bug = BugIn(place);
  if (bug == "throws") Throw(place);
  if (bug == "terminates") ThrowInNoexcept(place);
  if (bug == "crashes") std::raise(SIGSEGV);
  if (const volatile int depth = 1; bug == "overflows") Recurse(&depth);
  while (bug == "hangs" || BugIn(place) == "blocks") poll(nullptr, 0, 50);
  while (BugIn(place) == "spins") continue;
}

class Logic final : public ComponentLogic {
 public:
  explicit Logic(ComponentContext& context)
      : context_(context), own_node_(FindGateway(context.host())->OpenChannel()) {}

  void Begin(const ViewPtr& view) override { Act(*view); }
  void OnCommit(const Commit& /*commit*/) override {
    const ViewPtr view = context_.Read();
    (void)view->FindMessages(Table::kService, By::All(), [](const MessagePtr& /*service*/) {
      TriggerBugIn("visitor");
      return false;
    });
    Act(*view);
  }

 private:
  // Removes the service `by-transaction` in a transaction, and `by-call` by a call to its node.
  void Act(const View& view) {
    TriggerBugIn("component");
    for (const auto& service : view.Find<pb::Service>(By::NamePrefix("by-")).value()) {
      if (service->spec().annotations().name() == "by-transaction") {
        const auto remove = [id = service->id()](Transaction& tx) {
          Status removed = tx.Remove<pb::Service>(id);
          TriggerBugIn("transaction");
          return removed;
        };
        context_.Update(remove, [](const Status&) {});
        continue;
      }
      pb::RemoveServiceRequest request;
      request.set_service_id(service->id());
      CallUnary<pb::RemoveServiceResponse>(*own_node_, "/docker.swarmkit.v1.Control/RemoveService",
                                           {}, request, [](const auto&) { TriggerBugIn("reply"); });
    }
  }

  ComponentContext& context_;
  const std::shared_ptr<Channel> own_node_;
};

Result<std::unique_ptr<Instance>> CreateComponent(InstanceContext& host) {
  return MakeComponent(host, {"tidy", {Table::kService}},
                       [](ComponentContext& context) { return std::make_unique<Logic>(context); });
}

struct SecretsGuard final : CallFilter {
  bool Wants(std::string_view method) const override { return method.ends_with("/ListSecrets"); }
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) override {
    TriggerBugIn("filter");
    next->Handle(std::move(context), std::move(request), std::move(reply));
  }
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) override {
    next->Open(std::move(stream));
  }
};

struct Receivers final : UnaryHandler {
  void Handle(CallContextPtr /*context*/, Payload /*request*/, UnaryReply reply) override {
    TriggerBugIn("handler");
    reply(Payload());
  }
};

// Serves two methods of shipped plugins. The test leaves those plugins out.
class Server final : public Provides<void> {
 public:
  static Result<std::unique_ptr<Server>> Create(InstanceContext& host) {
    TriggerBugIn("creation");
    return std::make_unique<Server>(host.router());
  }
  explicit Server(Router& router) : router_(router) {}

  void Start(Function<void(Status)> done) override {
    TriggerBugIn("start");
    const auto logs = [](const ServerStreamPtr& stream, const auto& /*request*/) {
      TriggerBugIn("stream");
      stream->Finish(Status::Ok());
    };
    held_.push_back(AddCallFilter(router_, std::make_shared<SecretsGuard>()).value());
    held_.push_back(
        router_.Register("/swarmd.v1.Notifications/ListReceivers", std::make_shared<Receivers>())
            .value());
    held_.push_back(router_
                        .Register("/docker.swarmkit.v1.Logs/SubscribeLogs",
                                  MakeServerStreamHandler<pb::SubscribeLogsRequest>(logs))
                        .value());
    done(Status::Ok());
  }
  void Stop(Function<void()> done) override {
    TriggerBugIn("stop");
    held_.clear();
    done();
  }

 private:
  Router& router_;
  std::vector<std::unique_ptr<Registration>> held_;
};

template <class Role, class Self>
struct Plain : Provides<Role> {
  static Result<std::unique_ptr<Self>> Create(InstanceContext& /*host*/) {
    return std::make_unique<Self>();
  }
  void Start(Function<void(Status)> done) override { done(Status::Ok()); }
  void Stop(Function<void()> done) override { done(); }

 private:
  Plain() = default;
  friend Self;
};

struct Policy final : Plain<Admission, Policy> {
  Status Check(const ServiceRequest& /*request*/) override {
    TriggerBugIn("admission");
    return Status::Ok();
  }
};

struct Labels final : Plain<KnownLabels, Labels> {
  std::vector<KnownLabel> List() const override {
    TriggerBugIn("labels");
    return {};
  }
};

struct Filter final : Plain<PlacementFilter, Filter> {
  struct AnyNode final : NodeJudge {
    std::string_view reason() const override { return "never"; }
    Fit Judge(const NodeFacts& /*node*/) override {
      TriggerBugIn("judge");
      return Fit::kYes;
    }
  };
  std::string_view name() const override { return "mishap"; }
  Result<std::unique_ptr<NodeJudge>> JudgeFor(const Task& /*task*/) override {
    TriggerBugIn("placement");
    return std::unique_ptr<NodeJudge>(std::make_unique<AnyNode>());
  }
};

struct Ranking final : Plain<PlacementRanking, Ranking> {
  std::string_view name() const override { return "emptiest"; }
  double CostOf(const NodeFacts& node) override {
    TriggerBugIn("ranking");
    return node.task_count();
  }
};

struct Duty final : Plain<WorkerDuty, Duty> {
  void BeginDuty(const NodeInfo& /*node*/, std::shared_ptr<ManagerSource> /*managers*/) override {
    TriggerBugIn("duty");
  }
  void EndDuty(Function<void()> done) override { done(); }
};

Result<std::unique_ptr<Instance>> CreateCheck(InstanceContext& /*host*/) {
  return DeclareProblems(
      [](const View&, WallTime, std::vector<Problem>*) { TriggerBugIn("check"); });
}

constexpr UnitDescriptor kUnits[] = {
#ifdef MISHAP_IS_ESSENTIAL
    // The host has no wrapper for this role, so it cannot isolate the plugin.
    {"swarmd.essential/1", Scope::kNode, "", "", &CreateCheck},
#endif
    {"component/1", Scope::kLeader, "store/1", "", &CreateComponent},
    {ProblemCheck::kRole, Scope::kNode, "", "", &CreateCheck},
    UnitOf<Server>(Scope::kManager),
    UnitOf<Policy>(Scope::kNode),
    UnitOf<Labels>(Scope::kNode),
    UnitOf<Filter>(Scope::kManager),
    UnitOf<Ranking>(Scope::kManager),
    UnitOf<Duty>(Scope::kNode)};

}  // namespace

SWARM_PLUGIN(mishap) = {SWARM_PLUGIN_HEADER, "mishap", "1.0.0", "Has bugs",
                        Maturity::kAlpha,    nullptr,  0,       kUnits,
                        std::size(kUnits)};
