#include "services/gateway_warnings.h"

#include "base/foreign_texts.h"
#include "swarmd/v1/gateway.pb.h"

namespace swarm::ctl {

void WarnOfGateway(Invocation& run, const std::string& secret_name) {
  using swarmd::v1::GatewayWarning;
  const auto found = run.client.CallService<swarmd::v1::ListDomainsResponse>(
      "/swarmd.v1.Gateway/ListDomains", swarmd::v1::ListDomainsRequest());
  if (!found.ok()) return;
  const auto kind = secret_name.empty() ? GatewayWarning::PROXY : GatewayWarning::SECRET;
  for (const GatewayWarning& warning : found->typed_warnings()) {
    if (warning.kind() == kind && warning.secret_name() == secret_name) run.Warn(warning.text());
  }
  // Older leaders send only texts, which have to be recognised by their wording.
  if (!found->typed_warnings().empty()) return;
  for (const std::string& text : found->warnings()) {
    if (secret_name.empty() ? foreign::Says(text, foreign::Phrase::kProxyWarning)
                            : foreign::WarnsOfSecret(text, secret_name))
      run.Warn(text);
  }
}

}  // namespace swarm::ctl
