// Serves swarmd.v1.Gateway. Threading: [loop], the component's.
#pragma once

#include <memory>

#include "acme_client.h"
#include "kit/served_methods.h"
#include "swarm/component.h"

namespace swarm::gateway {

class SiteKeeper;

class GatewayService {
 public:
  GatewayService(ComponentContext& context, Router& router, SiteKeeper& keeper, AcmeClient& acme);

  // Registers the RPC methods.
  void Open();

 private:
  // These handlers answer through `reply`, unless they return an error.
  Status List(const CallContext& call, const api::ListDomainsRequest& request, UnaryReply& reply);
  Status Root(const CallContext& call, const api::GetLocalRootRequest& request, UnaryReply& reply);
  Status Enable(const CallContext& call, const api::EnableAuthorityRequest& request,
                UnaryReply& reply);
  Status Disable(const CallContext& call, const api::DisableAuthorityRequest& request,
                 UnaryReply& reply);
  Status Constrain(const CallContext& call, const api::SetGatewayConstraintsRequest& request,
                   UnaryReply& reply);
  Status Trust(const CallContext& call, const api::TrustedProxies& request, UnaryReply& reply);
  void ChangeSettings(Function<void(api::StoredGatewaySettings&)> change, UnaryReply reply);

  ComponentContext& context_;
  SiteKeeper& keeper_;
  AcmeClient& acme_;
  std::unique_ptr<Subscription> directory_read_;
  kit::ServedMethods methods_;
};

}  // namespace swarm::gateway
