#include "services/gateway_warnings.h"

#include "swarmd/v1/gateway.calls.h"

namespace swarm::ctl {

void WarnOfGateway(Invocation& run, const std::string& secret_name) {
  using swarmd::v1::GatewayWarning;
  const auto found =
      run.client.Call(swarmd::v1::Gateway::kListDomains, swarmd::v1::ListDomainsRequest());
  if (!found.ok()) return;
  const auto kind = secret_name.empty() ? GatewayWarning::PROXY : GatewayWarning::SECRET;
  for (const GatewayWarning& warning : found->typed_warnings()) {
    if (warning.kind() == kind && warning.secret_name() == secret_name) run.Warn(warning.text());
  }
}

}  // namespace swarm::ctl
