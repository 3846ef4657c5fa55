// Keeps the admission servers from being bypassed unnoticed while a Docker Engine or a manager
// without this plugin leads. Such a leader consults no server, so this manager treats every server
// as failing for the writes that it receives.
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
  // `own` is a channel to this node.
  LeaderFilter(Store& store, std::weak_ptr<Channel> own)
      : store_(&store), own_channel_(std::move(own)) {}
  // After Stop, the filter no longer uses the store, and refuses the writes that still reach it.
  void Stop();

  bool Wants(std::string_view method) const noexcept override;
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override;

 private:
  // Returns the admission servers, or an empty list if this manager leads.
  Result<std::vector<admission::Server>> ServersOfFollower();

  std::mutex mutex_;
  Store* store_;  // guarded by mutex_
  const std::weak_ptr<Channel> own_channel_;
};

}  // namespace swarm::admission_http
