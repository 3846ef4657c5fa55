// Plugins in the path of calls: they see a call, may refuse it, and may change its answer.
//
// Filters run on the node where a call arrives, before it is forwarded to the leader. The leader
// does not run its own for that call again. Add a filter in Start, as you register a handler:
//
//   SWARM_ASSIGN_OR_RETURN(registration_, AddCallFilter(context.router(), filter));
#pragma once

#include <memory>
#include <string_view>

#include "swarm/export.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm {

// A call is *restricted* if its certificate has this organisational unit, or if it is a local call
// with this key in its metadata. The roles in the .proto files do not apply to it. It is refused
// unless a filter that decides passes it on, and is then served like a call on the local socket.
inline constexpr std::string_view kGrantUnit = "swarm-grant";
inline constexpr std::string_view kRestrictedKey = "swarm-caller-restricted";
// Metadata of a local call whose keys begin like this is forwarded to the leader with the call.
inline constexpr std::string_view kCallerKeyPrefix = "swarm-caller-";

// Threading: [any]; must not block.
class SWARM_EXPORT CallFilter {
 public:
  virtual ~CallFilter();
  // Whether this filter decides about restricted calls. Such filters run last, so the others see
  // their refusals. Asked once, when the filter is added.
  virtual bool Decides() const noexcept { return false; }
  // Whether the filter wants the other calls of this method too: those of nodes and of the local
  // socket. It always gets restricted calls. Asked once for each method, when the filter is added.
  virtual bool Wants(std::string_view /*method*/) const noexcept { return false; }
  // Answer the call, or pass it to `next`, now or later. Context, request and reply may be
  // replaced.
  virtual void Unary(CallContextPtr context, Payload request, UnaryReply reply,
                     std::shared_ptr<UnaryHandler> next) noexcept = 0;
  virtual void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept = 0;
  // The rpc table has refused a remote call for its certificate, so no filter gets the call.
  virtual void OnRefused(const CallContext& /*context*/, const Status& /*why*/) noexcept {}
};

// Optional second interface of a Router (dynamic_cast). Threading: [any].
class SWARM_EXPORT CallFilters {
 public:
  virtual ~CallFilters();
  // Filters run in the order in which they were added. Destroy the result to remove the filter.
  // Calls under way still reach it afterwards.
  virtual std::unique_ptr<Registration> AddFilter(std::shared_ptr<CallFilter> filter) noexcept = 0;
};

// FailedPrecondition if the router takes no filters, as some fakes.
SWARM_EXPORT Result<std::unique_ptr<Registration>> AddCallFilter(
    Router& router, std::shared_ptr<CallFilter> filter);

}  // namespace swarm
