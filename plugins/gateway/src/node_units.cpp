#include "node_units.h"

#include <filesystem>
#include <utility>

#include "base/bundled.h"
#include "base/ip_address.h"
#include "kit/stream_handler.h"
#include "site_follower.h"
#include "swarm/gateway.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/gateway_nodes.calls.h"

namespace swarm::gateway {
namespace {

Result<NodeGateway*> FindNodeGateway(InstanceContext& context) {
  for (void* provider : context.FindAll(own_tasks::Departure::kRole)) {
    auto* own = dynamic_cast<NodeGateway*>(static_cast<own_tasks::Departure*>(provider));
    if (own != nullptr) return own;
  }
  return Status(Code::kFailedPrecondition, "the gateway's unit for this node is missing");
}

}  // namespace

Result<std::unique_ptr<NodeGateway>> NodeGateway::Create(InstanceContext& context) {
  const Settings& settings = context.settings();
  HaproxyOptions options{std::filesystem::absolute(context.node().state_dir + "/gateway"),
                         base::Bundled(settings.GetString("haproxy")), settings.GetString("user"),
                         settings.GetStringList("addresses")};
  for (const std::string& address : options.addresses) {
    if (base::IpAddress::Parse(address)) continue;
    return Status(Code::kInvalidArgument,
                  "addresses: " + address + " is not an IP address; write one without a port");
  }
  return std::make_unique<NodeGateway>(context, std::move(options));
}

NodeGateway::NodeGateway(InstanceContext& context, HaproxyOptions options)
    : context_(context), options_(std::move(options)) {}

NodeGateway::~NodeGateway() {
  if (loop_) loop_->Stop();
}

void NodeGateway::Start(Function<void(Status)> done) noexcept {
  loop_ = context_.runtime().NewLoop("gateway", LoopKind::kBlocking);
  follower_ = std::make_unique<SiteFollower>(context_, loop_, options_);
  // Register the method and drop the registration at once: a method that was ever registered
  // answers Unavailable, not Unimplemented. Thus a new leader whose component has not begun yet is
  // not mistaken for a leader without this plugin.
  done(RegisterMethod(context_.router(), swarmd::v1::GatewayNodes::kFollowSites,
                      [](const ServerStreamPtr&) {})
           .status());
}

void NodeGateway::Stop(Function<void()> done) noexcept {
  if (loop_) loop_->Stop();
  follower_.reset();
  loop_.reset();
  done();
}

// WorkerLink and ManagerLink stop before this unit and wait for the loop, so the posted call runs
// before Stop.
void NodeGateway::OnDeparture() noexcept {
  loop_->Post([this] { follower_->Depart(); });
}

void NodeGateway::Attach(std::shared_ptr<ManagerSource> managers, std::shared_ptr<Channel> local,
                         Function<void()> done) {
  if (!loop_) return done();
  loop_->Post([this, managers = std::move(managers), local = std::move(local),
               done = std::move(done)]() mutable {
    follower_->Attach(std::move(managers), std::move(local));
    done();
  });
}

Result<std::unique_ptr<WorkerLink>> WorkerLink::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(NodeGateway * node, FindNodeGateway(context));
  return std::make_unique<WorkerLink>(*node);
}

void WorkerLink::BeginDuty(const NodeInfo& /*node*/,
                           std::shared_ptr<ManagerSource> managers) noexcept {
  node_.Attach(std::move(managers), nullptr, [] {});
}

void WorkerLink::EndDuty(Function<void()> done) noexcept {
  node_.Attach(nullptr, nullptr, std::move(done));
}

Result<std::unique_ptr<ManagerLink>> ManagerLink::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(NodeGateway * node, FindNodeGateway(context));
  return std::make_unique<ManagerLink>(context, *node);
}

void ManagerLink::Start(Function<void(Status)> done) noexcept {
  Gateway* const host = FindGateway(context_);
  node_.Attach(nullptr, host != nullptr ? host->OpenChannel() : nullptr,
               [done = std::move(done)]() mutable { done(Status::Ok()); });
}

void ManagerLink::Stop(Function<void()> done) noexcept {
  node_.Attach(nullptr, nullptr, std::move(done));
}

}  // namespace swarm::gateway
