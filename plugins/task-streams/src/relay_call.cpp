#include "relay_call.h"

#include <optional>

#include "swarm/bind.h"
#include "task_link/link.h"

namespace swarm::task_streams {
namespace {

Status OtherSideGone() { return {Code::kUnavailable, "the connection has ended"}; }

}  // namespace

void RelayCall::Start(const std::string& node_id) {
  order_id_ = parts_.orders.Place(node_id, Bind(weak_from_this(), [this](ServerStreamPtr node) {
                                    OnAttached(std::move(node));
                                  }));
}

void RelayCall::OnAttached(ServerStreamPtr node) {
  node_ = std::move(node);
  node_->context()->OnCancel(
      Bind(parts_.weak_loop, weak_from_this(), [this] { End(OtherSideGone()); }));
  parts_.caller->Send(Payload::Of(task_link::Frame()), [](bool) {});
  PassOn(parts_.caller.get(), node_.get());
  PassOn(node_.get(), parts_.caller.get());
}

void RelayCall::PassOn(ServerStream* from, ServerStream* to) {
  from->Read(Bind(
      parts_.weak_loop, weak_from_this(), [this, from, to](const std::optional<Payload>& frame) {
        if (!frame) return End(OtherSideGone());
        to->Send(*frame, Bind(parts_.weak_loop, weak_from_this(), [this, from, to](bool sent) {
          if (!sent) return End(OtherSideGone());
          PassOn(from, to);
        }));
      }));
}

void RelayCall::End(const Status& status) {
  parts_.orders.Withdraw(order_id_);
  if (node_) node_->Finish(status);
  parts_.caller->Finish(status);
  parts_.ended();
}

}  // namespace swarm::task_streams
