// Call filters let a plugin intercept rpc calls: it can inspect or refuse a call, or change the
// reply.
//
// Filters run on the node where a call arrives, before it is forwarded to the leader. The leader
// does not run its filters on a forwarded call. Add a filter in Start, just as you register a
// handler:
//
//   SWARM_ASSIGN_OR_RETURN(registration_, AddCallFilter(context.router(), filter));
#pragma once

#include <memory>
#include <string_view>

#include "swarm/export.h"
#include "swarm/rpc.h"
#include "swarm/status.h"

namespace swarm {

// A call is *restricted* if its certificate has the organisational unit kGrantUnit, or if it is a
// local call with kRestrictedKey in its metadata. Such calls come from holders of a grant, which is
// a credential with limited rights. The roles in the .proto files do not apply to them. A
// restricted call is refused unless a deciding filter (see CallFilter::Decides) passes it on. It is
// then served like a call on the local socket.
inline constexpr std::string_view kGrantUnit = "swarm-grant";
inline constexpr std::string_view kRestrictedKey = "swarm-caller-restricted";
// When a local call is forwarded to the leader, it keeps the metadata whose keys have this prefix.
inline constexpr std::string_view kCallerKeyPrefix = "swarm-caller-";

// Threading: [any]; must not block.
class SWARM_EXPORT CallFilter {
 public:
  virtual ~CallFilter();
  // Returns whether this filter allows or refuses restricted calls. Deciding filters run last, so
  // that the other filters see their refusals. Called once, when the filter is added.
  virtual bool Decides() const { return false; }
  // Returns whether the filter also wants the unrestricted calls of this method, which come from
  // nodes and from the local socket. A filter always gets restricted calls. Called once for each
  // method, when the filter is added.
  virtual bool Wants(std::string_view /*method*/) const { return false; }
  // Answer the call or pass it to `next`, now or later. The filter may replace the context, the
  // request and the reply.
  virtual void Unary(CallContextPtr context, Payload request, UnaryReply reply,
                     std::shared_ptr<UnaryHandler> next) = 0;
  virtual void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) = 0;
  // Called when the rpc table has refused a remote call because of its certificate. Such a call
  // reaches neither Unary nor Stream.
  virtual void OnRefused(const CallContext& /*context*/, const Status& /*why*/) {}
};

// Optional second interface of a Router (dynamic_cast). Threading: [any].
class SWARM_EXPORT CallFilters {
 public:
  virtual ~CallFilters();
  // Adds a filter. Filters run in the order in which they were added. Destroy the result to remove
  // the filter; calls that are already in progress may still reach it afterwards.
  virtual std::unique_ptr<Registration> AddFilter(std::shared_ptr<CallFilter> filter) = 0;
};

// Adds the filter to the router. Returns FailedPrecondition if the router does not support filters,
// as is the case with some fakes.
SWARM_EXPORT Result<std::unique_ptr<Registration>> AddCallFilter(
    Router& router, std::shared_ptr<CallFilter> filter);

}  // namespace swarm
