// Stores who owns the volumes and images that a deployer's call is the first to name.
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

// Of volumes and images together, in the stacks of one grant.
inline constexpr std::size_t kMaxOwnedNames = 2000;

// The owners that a request needs, and that the store lacks.
Result<std::vector<Owner>> NewOwnersOf(const Ownership& names, std::string_view method,
                                       const Payload& request);
// The stored names of the caller's stacks.
std::size_t CountOwned(const Viewpoint& from);
// ResourceExhausted if both together are more than kMaxOwnedNames.
Status CheckOwnedCount(const Caller& caller, std::size_t used, std::size_t added);

// Stores the owner unless the name has one. `done` gets the owner that the leader has then.
void StoreOwner(const std::shared_ptr<Channel>& own, const Reader& store, const Owner& owner,
                Function<void(Result<Owner>)> done);
// For calls that write records of owners.
CallOptions OwnerCallOptions();

// It acts between the guard and the handler, so the guard's checks write nothing, and no object
// exists before its owner. Threading: [any].
class OwnerClaims final : public CallFilter, public std::enable_shared_from_this<OwnerClaims> {
 public:
  // `own` calls this node.
  OwnerClaims(std::shared_ptr<CallFilter> guard, std::shared_ptr<Loop> loop,
              std::shared_ptr<GrantTable> table, std::shared_ptr<Channel> own);

  bool Decides() const noexcept override { return true; }
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override;

  // [main] Call it after the loop has stopped.
  void Stop() { own_.reset(); }

 private:
  class AfterGuard;
  struct Claim;

  // Null if the call needs no claim.
  Result<std::shared_ptr<AfterGuard>> HandlerFor(const CallContext& context);
  // [loop]
  void Begin(const Viewpoint& before, std::string_view method, const Payload& request,
             Function<void(Status)> done);
  void Continue(const std::shared_ptr<Claim>& claim);
  void End(Claim& claim, Status outcome);

  const std::shared_ptr<CallFilter> guard_;
  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<GrantTable> table_;
  std::shared_ptr<Channel> own_;                  // [loop]
  std::map<std::string, std::size_t> under_way_;  // [loop] names, by grant
};

}  // namespace swarm::access
