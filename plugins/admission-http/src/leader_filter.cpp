#include "leader_filter.h"

#include <string>
#include <utility>

#include "admission/warnings.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/admission.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::admission_http {
namespace {

template <class Request>
std::string ServiceIn(const Payload& request) {
  constexpr std::size_t kLongestName = 63;
  const auto parsed = request.As<Request>();
  return parsed.ok() ? (*parsed)->spec().annotations().name().substr(0, kLongestName) : "";
}

// Handles a write for a leader that consults no server: applies each server's `on_failure` setting,
// which either refuses the write or adds a warning.
void ApplyFailurePolicies(const std::vector<admission::Server>& servers, CallContextPtr context,
                          Payload request, UnaryReply reply, UnaryHandler& next) {
  const std::string service = context->method() == pb::Control::kCreateService.path
                                  ? ServiceIn<pb::CreateServiceRequest>(request)
                                  : ServiceIn<pb::UpdateServiceRequest>(request);
  std::vector<std::string> warnings;
  for (const admission::Server& server : servers) {
    const Status verdict =
        admission::OnFailure(server, service, admission::kLeaderDoesNotAsk, &warnings);
    if (!verdict.ok()) return reply(verdict);
  }
  next.Handle(std::move(context), std::move(request),
              [warnings, reply = std::move(reply)](Result<Payload> answer) mutable {
                if (!answer.ok()) return reply(std::move(answer));
                reply(admission::WithWarnings(*std::move(answer), warnings));
              });
}

}  // namespace

void LeaderFilter::Stop() {
  const std::lock_guard lock(mutex_);
  store_ = nullptr;
}

bool LeaderFilter::Wants(std::string_view method) const noexcept {
  return method == pb::Control::kCreateService.path || method == pb::Control::kUpdateService.path;
}

Result<std::vector<admission::Server>> LeaderFilter::ServersOfFollower() {
  const std::lock_guard lock(mutex_);
  if (store_ == nullptr) return Status(Code::kUnavailable, "this manager is stopping");
  if (store_->CurrentWriter().ok()) return std::vector<admission::Server>();
  return admission::StoredServers(*store_->Read());
}

void LeaderFilter::Unary(CallContextPtr context, Payload request, UnaryReply reply,
                         std::shared_ptr<UnaryHandler> next) noexcept {
  auto servers = Wants(context->method()) ? ServersOfFollower() : std::vector<admission::Server>();
  if (!servers.ok()) return reply(servers.status());
  if (servers->empty()) {
    return next->Handle(std::move(context), std::move(request), std::move(reply));
  }
  const auto own = own_channel_.lock();
  if (!own) return reply(Status(Code::kUnavailable, "this manager is stopping"));
  // A leader that can list the servers also consults them.
  CallOptions options;
  options.timeout = admission::kLongestTimeout;
  CallUnary(
      *own, swarmd::v1::AdmissionServers::kListAdmissionServers, std::move(options), {},
      [servers = *std::move(servers), context = std::move(context), request = std::move(request),
       reply = std::move(reply), next = std::move(next)](const auto& listed) mutable {
        if (context->cancelled()) {
          return reply(Status(Code::kCancelled, "the call was cancelled"));
        }
        if (listed.ok()) return next->Handle(context, std::move(request), std::move(reply));
        if (listed.status().code() != Code::kUnimplemented) return reply(listed.status());
        ApplyFailurePolicies(servers, context, std::move(request), std::move(reply), *next);
      });
}

void LeaderFilter::Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept {
  next->Open(std::move(stream));
}

}  // namespace swarm::admission_http
