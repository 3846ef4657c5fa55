// Records the owner of a volume or image when a deployer's call is the first to name it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "grant_table.h"
#include "ownership.h"
#include "swarm/call_filter.h"
#include "visibility.h"

namespace swarm::access {

// The most volume and image names, together, that the stacks of one grant may own.
inline constexpr std::size_t kMaxOwnedNames = 2000;

// Returns the owner records that a request needs and the store lacks.
Result<std::vector<Owner>> NewOwnersOf(const Ownership& names, std::string_view method,
                                       const Payload& request);
// Returns how many names the caller's stacks own in the store.
std::size_t CountOwned(const Viewpoint& from);
// Returns ResourceExhausted if `used` plus `added` exceeds kMaxOwnedNames.
Status CheckOwnedCount(const Caller& caller, std::size_t used, std::size_t added);

// Stores the owner unless the name is already owned. `done` gets the owner that the leader has
// afterwards.
void StoreOwner(const std::shared_ptr<Channel>& own, const Reader& store, const Owner& owner,
                Function<void(Result<Owner>)> done);
// Returns the options for calls that write owner records.
CallOptions OwnerCallOptions();

// Stores the owners of new names after the guard (the filter that authorizes the call, guard.h) and
// before the handler. So the guard's checks write nothing, and no object exists before its owner
// record. Threading: [any].
class OwnerClaims final : public CallFilter, public std::enable_shared_from_this<OwnerClaims> {
 public:
  // `own` is a channel to this node.
  OwnerClaims(std::shared_ptr<CallFilter> guard, std::shared_ptr<Loop> loop,
              std::shared_ptr<GrantTable> table, std::shared_ptr<Channel> own);

  bool Decides() const noexcept override { return true; }
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override;

  // [main] Call it after the loop has stopped.
  void Stop() { own_channel_.reset(); }

 private:
  class AfterGuard;
  struct Claim;

  // Returns null if the call needs no claim.
  Result<std::shared_ptr<AfterGuard>> HandlerFor(const CallContext& context);
  // [loop]
  void Begin(const Viewpoint& before, std::string_view method, const Payload& request,
             Function<void(Status)> done);
  void Continue(const std::shared_ptr<Claim>& claim);
  void End(Claim& claim, Status outcome);

  const std::shared_ptr<CallFilter> guard_;
  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<GrantTable> table_;
  std::shared_ptr<Channel> own_channel_;               // [loop]
  std::map<std::string, std::size_t> pending_claims_;  // [loop] the number of claims, by grant
};

}  // namespace swarm::access
