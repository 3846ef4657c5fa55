// A manager that is about to leave has itself demoted first. Otherwise the other managers would go
// on counting it for their majority.
#include <chrono>
#include <utility>

#include "node/life.h"
#include "swarm/consensus.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::node {
namespace {

// How long the other managers may take to let this one go.
constexpr Duration kStepDownTimeout = std::chrono::seconds(15);
constexpr Duration kStepDownRetry = std::chrono::milliseconds(200);

}  // namespace

void Node::Life::StepDown(Function<void(Status)> done) {
  if (stepping_down_) return done({Code::kFailedPrecondition, "this node is leaving already"});
  if (!HasLeader()) return done(Status::Ok());
  if (host_->manager().FindAs<Consensus>(kConsensusRole)->Members().size() < 2)
    return done(Status::Ok());
  stepping_down_ = std::move(done);
  step_down_channel_ = gateway_.OpenChannel();
  step_down_timeout_ = loop_->After(kStepDownTimeout, Then<>([](Life& life) {
                                      life.EndStepDown({Code::kDeadlineExceeded, "timed out"});
                                    }));
  RequestDemotion();
}

void Node::Life::RequestDemotion() {
  if (!stepping_down_) return;
  using Got = Result<std::shared_ptr<const pb::GetNodeResponse>>;
  pb::GetNodeRequest get;
  get.set_node_id(identity_.node_id);
  CallUnary<pb::GetNodeResponse>(*step_down_channel_, "/docker.swarmkit.v1.Control/GetNode", {},
                                 std::move(get), Then<Got>([](Life& life, const Got& got) {
                                   if (!got.ok()) return life.EndStepDown(got.status());
                                   life.Demote((*got)->node());
                                 }));
}

void Node::Life::Demote(const pb::Node& self) {
  if (!stepping_down_) return;
  pb::UpdateNodeRequest update;
  update.set_node_id(self.id());
  *update.mutable_node_version() = self.meta().version();
  *update.mutable_spec() = self.spec();
  update.mutable_spec()->set_desired_role(pb::WORKER);
  step_down_channel_->Call(
      "/docker.swarmkit.v1.Control/UpdateNode", {}, Payload::Of(std::move(update)),
      Then<Result<Payload>>([](Life& life, const Result<Payload>& updated) {
        // StandBy follows once the group has removed this manager.
        if (updated.ok()) return;
        // A node that has just joined is still being written to.
        if (updated.status().message().find("update out of sequence") == std::string::npos)
          return life.EndStepDown(updated.status());
        life.step_down_retry_ =
            life.loop_->After(kStepDownRetry, life.Then<>([](Life& l) { l.RequestDemotion(); }));
      }));
}

// Whatever has not worked, the node may leave: it was told to.
void Node::Life::EndStepDown(const Status& outcome) {
  if (!stepping_down_) return;
  if (!outcome.ok()) {
    logger_.Warn("this manager was not demoted, so the others may still count it as a member",
                 {{"error", outcome.message()}});
  }
  step_down_timeout_.reset();
  step_down_retry_.reset();
  step_down_channel_.reset();
  std::exchange(stepping_down_, nullptr)(Status::Ok());
}

}  // namespace swarm::node
