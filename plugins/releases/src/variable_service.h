// Stores the variables of stacks, and serves swarmd.v1.Variables. A stack's variables do not depend
// on its services or releases, so they outlive both.
#pragma once

#include "kit/records.h"
#include "kit/served_methods.h"
#include "swarm/component.h"
#include "swarmd/v1/variables.pb.h"

namespace swarm::releases {

namespace api = ::swarmd::v1;

// The key is kit::DerivedId of the stack's name, because the store's names ignore case.
inline constexpr kit::Records<api::StackVariables> kVariables(
    {.kind = "swarmd.variables",
     .prefix = "swarmd.variables/",
     .description = "The stored variables of stacks",
     .secret = true});

class VariableService {
 public:
  VariableService(ComponentContext& context, Router& router)
      : context_(context), methods_(context, router) {}

  void Begin();

 private:
  Status List(const CallContext& call, const api::ListVariablesRequest& request, UnaryReply& reply);
  Status Change(const CallContext& call, const api::ChangeVariablesRequest& request,
                UnaryReply& reply);

  ComponentContext& context_;
  kit::ServedMethods methods_;
};

}  // namespace swarm::releases
