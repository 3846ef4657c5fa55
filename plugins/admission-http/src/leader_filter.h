// Keeps the servers' rules from lapsing in silence under a Docker Engine or an earlier release.
// Such a leader asks nobody, so for the writes that arrive at this manager every server counts as
// failing.
#pragma once

#include <memory>
#include <mutex>
#include <vector>

#include "admission/servers.h"
#include "swarm/call_filter.h"

namespace swarm::admission_http {

// Threading: [any].
class LeaderFilter final : public CallFilter {
 public:
  // `own` is this node's own channel.
  LeaderFilter(Store& store, std::weak_ptr<Channel> own) : store_(&store), own_(std::move(own)) {}
  // Afterwards it does not use the store, and refuses the writes that still reach it.
  void Stop();

  bool Wants(std::string_view method) const noexcept override;
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override;

 private:
  // Empty if this manager leads.
  Result<std::vector<admission::Server>> ServersOfFollower();

  std::mutex mutex_;
  Store* store_;  // guarded by mutex_
  const std::weak_ptr<Channel> own_;
};

}  // namespace swarm::admission_http
