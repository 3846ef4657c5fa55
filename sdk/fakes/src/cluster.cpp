#include "fakes/cluster.h"

#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "swarm/agent.h"
#include "swarm/worker_duty.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::fakes {
namespace {

class OneManager final : public ManagerSource {
 public:
  explicit OneManager(std::shared_ptr<Channel> channel) : channel_(std::move(channel)) {}

  std::shared_ptr<Channel> Select() noexcept override { return channel_; }
  void Report(const std::shared_ptr<Channel>& /*channel*/, bool /*good*/) noexcept override {}
  void SetManagers(std::vector<Peer> /*managers*/) noexcept override {}

 private:
  const std::shared_ptr<Channel> channel_;
};

}  // namespace

template <class Object, class Request>
void FakeCluster::ServeRemoval(const std::string& method,
                               const std::string& (Request::*id)() const) {
  const auto serve = [this, id](const Request& request, UnaryReply reply) {
    store().writer()->Update(
        [object = (request.*id)()](Transaction& tx) { return tx.Remove<Object>(object); },
        [reply = std::move(reply)](const Result<Index>& written) mutable {
          written.ok() ? reply(Payload()) : reply(written.status());
        });
  };
  Serve<Request>("/docker.swarmkit.v1.Control/" + method, serve);
}

FakeCluster::FakeCluster(const PluginDescriptor& plugin, const SettingReader::Texts& settings)
    : plugin_(plugin) {
  context().values = SettingReader::Read({plugin.settings, plugin.setting_count}, settings);
  context().node_info.node_id = "leader";
  context().node_info.cluster_id = "cluster";
  ServeRemoval<pb::Service>("RemoveService", &pb::RemoveServiceRequest::service_id);
  ServeRemoval<pb::Secret>("RemoveSecret", &pb::RemoveSecretRequest::secret_id);
  ServeRemoval<pb::Config>("RemoveConfig", &pb::RemoveConfigRequest::config_id);
  ServeRemoval<pb::Network>("RemoveNetwork", &pb::RemoveNetworkRequest::network_id);
}

FakeCluster::~FakeCluster() {
  for (auto& [id, units] : nodes_) StopUnits(units);
  StopUnits(leader_);
}

void FakeCluster::StartLeader() {
  StopUnits(leader_);
  for (const UnitDescriptor& unit : std::span(plugin_.units, plugin_.unit_count)) {
    if (unit.scope == Scope::kLeader) leader_.push_back(StartUnit(unit, context()));
  }
  sim().Settle();
}

Runtime& FakeCluster::StartNode(const std::string& id, pb::NodeRole role) {
  StopNode(id);
  if (!view()->Get<pb::Node>(id)) AddNode(id);
  EditNode(id, [role](pb::Node& node) { node.set_role(role); });
  Runtime*& machine = machines_[id];
  if (machine == nullptr) machine = &sim().AddMachine("node-" + id).runtime();
  FakeContext own(*machine);
  own.log = context().log;
  own.values = context().values;
  own.node_info = context().node_info;
  own.node_info.node_id = own.node_info.hostname = id;
  if (role == pb::MANAGER) own.roles = context().roles;
  std::vector<Unit>& units = nodes_[id];
  for (const UnitDescriptor& unit : std::span(plugin_.units, plugin_.unit_count)) {
    if (role == pb::MANAGER && unit.scope == Scope::kManager) units.push_back(StartUnit(unit, own));
    if (role == pb::MANAGER || unit.role != std::string_view(WorkerDuty::kRole)) continue;
    units.push_back(StartUnit(unit, own));
    const auto channel = ChannelTo(router_, {id, "cluster", {"swarm-worker"}}, Listener::kRemote);
    static_cast<WorkerDuty*>(units.back().instance->role())
        ->BeginDuty(own.node_info, std::make_shared<OneManager>(channel));
  }
  sim().Settle();
  return *machine;
}

void FakeCluster::StopNode(const std::string& id) { StopUnits(nodes_[id]); }

FakeCluster::Unit FakeCluster::StartUnit(const UnitDescriptor& descriptor,
                                         const FakeContext& context) {
  Unit unit{std::make_unique<GatewayContext>(context, router_), nullptr};
  unit.instance = descriptor.create(*unit.context).value();
  std::optional<Status> started;
  unit.instance->Start([&started](Status status) { started = std::move(status); });
  SWARM_CHECK(Until([&started] { return started.has_value(); }), "the plugin's Start calls done");
  SWARM_CHECK(started.value_or(Status()).ok(), started.value_or(Status()).message().c_str());
  return unit;
}

void FakeCluster::StopUnits(std::vector<Unit>& units) {
  for (; !units.empty(); units.pop_back()) {
    bool stopped = false;
    units.back().instance->Stop([&stopped] { stopped = true; });
    SWARM_CHECK(Until([&stopped] { return stopped; }), "the plugin's Stop calls done");
  }
}

Result<Payload> FakeCluster::CallWith(const std::string& method, Payload request) {
  const auto answer = std::make_shared<std::optional<Result<Payload>>>();
  GatewayContext(context(), router_)
      .OpenChannel()
      ->Call(method, {}, std::move(request),
             [answer](Result<Payload> reply) { *answer = std::move(reply); });
  Until([answer] { return answer->has_value(); });
  sim().Settle();
  return answer->value_or(Status(Code::kDeadlineExceeded, method + " has not answered"));
}

}  // namespace swarm::fakes
