#include "manager_search.h"

#include <chrono>
#include <utility>

#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarm/task_networks.h"
#include "swarmd/v1/membership.calls.h"

namespace swarm::agent {
namespace {

// Longer than a manager's restart or an election takes.
constexpr Duration kLostAfter = std::chrono::seconds(15);
// Limits the rate of attempts, because anybody can send notices and each attempt is a TLS
// connection.
constexpr Duration kMinTimeBetweenTries = std::chrono::seconds(5);

}  // namespace

ManagerSearch::ManagerSearch(InstanceContext& context, const AgentParameters& agent,
                             Gateway& gateway)
    : clock_(context.runtime().clock()),
      log_(context.logger().With("node.id", agent.node_id)),
      managers_(agent.managers),
      networks_(agent.networks),
      gateway_(gateway) {}

void ManagerSearch::Start(const std::weak_ptr<Loop>& loop) {
  auto* notices = dynamic_cast<attachment::ManagerNotices*>(networks_);
  if (notices == nullptr) return;
  watcher_ = std::make_shared<attachment::ManagerNotices::NoticeWatcher>(
      Bind(loop, weak_from_this(), [this](const std::string& address) { OnNotice(address); }));
  notices->WatchNotices(watcher_);
}

void ManagerSearch::OnSessionEnd(const Status& why) {
  const bool unanswered = why.code() == Code::kUnavailable || why.code() == Code::kDeadlineExceeded;
  if (!unanswered || managers_->Local()) return;
  if (!lost_since_) {
    lost_since_ = clock_.SteadyNow();
    advised_ = false;
  }
  if (clock_.SteadyNow() - *lost_since_ < kLostAfter || std::exchange(advised_, true)) return;
  log_.Notice(
      "No manager answers. If the managers' addresses have changed, run `swarmctl join ADDRESS` on "
      "this node with a new address. No token is needed, and the tasks keep running");
}

// Handles the notice like `swarmctl join ADDRESS`, so the node verifies the manager's certificate.
void ManagerSearch::OnNotice(const std::string& address) {
  const SteadyTime now = clock_.SteadyNow();
  if (!lost_since_ || now - *lost_since_ < kLostAfter || now < next_try_) return;
  next_try_ = now + kMinTimeBetweenTries;
  if (!local_channel_) local_channel_ = gateway_.OpenChannel();
  if (!local_channel_) return;
  ::swarmd::v1::JoinClusterRequest request;
  request.set_address(address);
  CallUnary(*local_channel_, swarmd::v1::Membership::kJoinCluster, {}, std::move(request),
            [log = log_](const auto& reply) {
              if (reply.ok()) return;
              log.Debug("The address in a leader's notice is not used",
                        {{"error", reply.status().message()}});
            });
}

}  // namespace swarm::agent
