// Implements Gateway, through which plugins call their own node and listen beside its control
// socket.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "config/config.h"
#include "node/kept_sockets.h"
#include "node/own_membership.h"
#include "rpc/loopback.h"
#include "swarm/gateway.h"

namespace swarm::node {

// Threading: [any]. `loopback` carries the calls, and must stay valid while this object is used.
class OwnGateway final : public Gateway {
 public:
  OwnGateway(rpc::Loopback& loopback, const config::NodeConfig::Listen::Control& control,
             OwnMembership& membership, std::shared_ptr<KeptSockets> kept, Guests* guests)
      : loopback_(loopback),
        control_(control),
        membership_(membership),
        kept_(std::move(kept)),
        guests_(guests) {}

  std::shared_ptr<Channel> OpenChannel() noexcept override;
  Result<int> ListenBesideControl(std::string_view name) noexcept override;
  Membership* membership() noexcept override;
  Guests* guests() noexcept override { return guests_; }

 private:
  rpc::Loopback& loopback_;
  const config::NodeConfig::Listen::Control& control_;
  OwnMembership& membership_;
  const std::shared_ptr<KeptSockets> kept_;  // if null, each plugin opens its own socket
  Guests* const guests_;                     // may be null
};

}  // namespace swarm::node
