// Waits for the node's address. A node that is restricted to one interface, such as a VPN's, may
// start before that interface is up.
#include <chrono>
#include <string>

#include "node/life.h"

namespace swarm::node {
namespace {

constexpr Duration kAddressCheckInterval = std::chrono::milliseconds(500);

}  // namespace

Status Node::Life::CheckAddresses(bool manager) const {
  return listeners_->real() ? addresses_.CheckPresent(manager) : Status::Ok();
}

void Node::Life::AwaitAddresses(bool manager) {
  const Status present = CheckAddresses(manager);
  if (present.ok()) {
    if (address_timer_) {
      logger_.Info("this node's addresses are up");
      if (setup_.on_waiting) setup_.on_waiting("the node is not ready yet; its log says why");
      state_.why.clear();
      PublishMembership();
    }
    return Identify(nullptr);
  }
  if (const std::string why = "this node is waiting for its network: " + present.message();
      why != state_.why) {
    state_.why = why;
    PublishMembership();
    if (const Status listening = ListenWithoutCertificate(); !listening.ok())
      logger_.Warn("swarmctl cannot reach this node", {{"error", listening.message()}});
    logger_.Warn(why);
    if (setup_.on_waiting) setup_.on_waiting(why.substr(0, why.find('\n')));
  }
  address_timer_ =
      loop_->After(kAddressCheckInterval, Then([this, manager] { AwaitAddresses(manager); }));
}

}  // namespace swarm::node
