#include "rpc/forwarding/rules.h"

#include <utility>

#include "base/causes.h"
#include "base/release_key.h"
#include "rpc/authorize.h"
#include "rpc/method_table.h"
#include "swarm/call_filter.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::rpc {
namespace {

constexpr char kRedirect[] = "redirect";
constexpr char kSecondRedirectMessage[] = "more than one redirect to leader from: ";
constexpr char kStoppingMessage[] = "this manager is stopping; use another manager";

}  // namespace

Metadata MetadataForLeader(const CallContext& call) {
  Metadata metadata;
  metadata.emplace(kRedirect, call.remote_address());
  metadata.emplace(forwarding::kFiltered, "true");
  // A local call is forwarded as this manager's own, so that a Docker Engine accepts it. Our
  // managers also learn the original caller from the metadata.
  if (call.listener() == Listener::kLocal) {
    for (const auto& entry : call.metadata()) {
      if (entry.first.starts_with(kCallerKeyPrefix)) metadata.insert(entry);
    }
    return metadata;
  }
  // Even a caller without a certificate is named. Otherwise the leader would attribute the call to
  // this manager.
  const Identity nobody;
  const Identity& caller = call.caller() ? *call.caller() : nobody;
  metadata.emplace(forwarding::kCert, "true");
  metadata.emplace(forwarding::kCommonName, caller.node_id);
  metadata.emplace(forwarding::kOrganization, caller.organization);
  for (const std::string& role : caller.roles) {
    metadata.emplace(forwarding::kOrganizationalUnit, role);
  }
  metadata.emplace(forwarding::kRemoteAddress, call.remote_address());
  if (const auto release = call.metadata().find(base::kReleaseKey);
      release != call.metadata().end())
    metadata.insert(*release);
  return metadata;
}

Status CheckNotForwarded(const Metadata& metadata) {
  const auto redirect = metadata.find(kRedirect);
  if (redirect == metadata.end() && !metadata.contains(forwarding::kCert)) return Status::Ok();
  const std::string from = redirect == metadata.end() ? "" : redirect->second;
  return {Code::kResourceExhausted, kSecondRedirectMessage + ("[" + from + "]"),
          Cause::kNotServedNow};
}

bool HasRedirect(const Metadata& metadata) { return metadata.contains(kRedirect); }

bool NeverArrived(const Status& outcome) {
  const Cause cause = outcome.cause();
  if (cause == Cause::kNotServedNow || cause == Cause::kNotManager) return true;
  return outcome.code() == Code::kUnavailable && base::IsConnectionFailure(outcome) &&
         cause != Cause::kConnectionLost;
}

// If another manager has forwarded the call, the error must make that manager retry at the next
// leader. A swarmd retries if it gets the error of CheckNotForwarded, and a Docker Engine
// retries if an error contains "is closing". So this error combines the two.
Status ManagerStops(const CallContext& call) {
  const Status second_hop = CheckNotForwarded(call.metadata());
  if (second_hop.ok()) return {Code::kUnavailable, kStoppingMessage};
  return second_hop.WithMessage(second_hop.message() + "; the former leader is closing");
}

bool IsControl(std::string_view method) {
  return method.starts_with(::docker::swarmkit::v1::Control::kPathPrefix) ||
         method.starts_with(swarmd::v1::TaskLists::kPathPrefix);
}

bool OnlyReads(std::string_view method) {
  const Method* known = MethodTable::Get().Find(method);
  return known != nullptr && known->reads;
}

Status NoAnswer(const std::string& node_id, const Route& now) {
  std::string text =
      "node " + node_id + " received this call as the leader, but no longer responds; ";
  switch (now.kind) {
    case Route::Kind::kHere:
      text += "this manager is now the leader";
      break;
    case Route::Kind::kManager:
      text += "node " + now.node_id + " is now the leader";
      break;
    default:
      text += "there is no leader now";
      break;
  }
  text += "\nthe call may have been carried out: check before you repeat it";
  return {Code::kUnavailable, std::move(text)};
}

}  // namespace swarm::rpc
