#include "kit/every_node.h"

#include <optional>

#include "swarm/gateway.h"
#include "swarm/provides.h"

namespace swarm::kit {

NodeContext::NodeContext(InstanceContext& host, NodeInfo node,
                         std::shared_ptr<ManagerSource> managers)
    : host_(host),
      node_(std::move(node)),
      managers_(std::move(managers)),
      loop_(host.runtime().NewLoop("every-node", LoopKind::kBlocking)) {}

void NodeContext::Attach(UntypedManagerStream& stream) const {
  if (managers_) return stream.Attach(managers_, host_.runtime().NewRandom());
  if (Gateway* gateway = FindGateway(host_)) stream.Attach(gateway->OpenChannel());
}

namespace every_node_internal {
namespace {

// Implements both the worker's and the manager's unit. On a manager, the WorkerDuty interface is
// never called.
class NodeUnit final : public Provides<WorkerDuty> {
 public:
  NodeUnit(InstanceContext& host, Scope scope, Make make)
      : host_(host), scope_(scope), make_(make) {}
  ~NodeUnit() override { End(); }

  void Start(Function<void(Status)> done) override {
    if (scope_ == Scope::kManager) BeginDuty(host_.node(), nullptr);
    done(Status::Ok());
  }
  void Stop(Function<void()> done) override { EndDuty(std::move(done)); }
  void BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) override {
    End();
    NodeContext& context = context_.emplace(host_, node, std::move(managers));
    context.loop()->Post([this, &context] { logic_ = make_(context); });
  }
  void EndDuty(Function<void()> done) override {
    End();
    done();
  }

 private:
  void End() {
    if (context_) context_->loop()->Stop();
    logic_.reset();
    context_.reset();
  }

  InstanceContext& host_;
  const Scope scope_;
  const Make make_;
  std::optional<NodeContext> context_;
  std::shared_ptr<void> logic_;
};

}  // namespace

std::unique_ptr<Instance> MakeUnit(InstanceContext& host, Scope scope, Make make) {
  return std::make_unique<NodeUnit>(host, scope, make);
}

}  // namespace every_node_internal
}  // namespace swarm::kit
