// Caches the leader's information about local volumes. Answers are kept for two seconds, so the
// leader's work does not grow with the requests of open pages.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "coroutines/async.h"
#include "lists.h"
#include "swarm/rpc.h"

namespace swarm::webview {

// Threading: [loop].
class VolumeCache {
 public:
  explicit VolumeCache(AsyncScope& scope) : scope_(scope) {}

  // Returns the leader's notices about the volumes of all services, such as "a task waits for its
  // data". While there is no leader, the last notices received remain.
  const NoticesByService& notices() const { return notices_; }
  // Calls `done` when `notices` is up to date, or when the leader has not answered for a moment.
  // Here and in List, `own` is the web view's own channel, without a user's identity.
  void RefreshNotices(Channel& own, Function<void()> done);
  // Passes `done` the volumes that the caller may see.
  void List(const std::shared_ptr<Channel>& own, const access::Caller& caller,
            Function<void(const Status&, const VolumeParts&)> done);
  // Drops all pending callbacks. Call this after the scope has been closed.
  void Close();

 private:
  struct Listing {
    Status status;
    VolumeParts parts;
    std::vector<Function<void(const Status&, const VolumeParts&)>> waiting;  // empty once complete
  };

  // These fetch an answer, and end when it has expired.
  Async<Status> KeepNotices(Channel& own);
  Async<Status> KeepListing(std::shared_ptr<Channel> channel, std::string key);
  void ReleaseWaiting();

  AsyncScope& scope_;
  NoticesByService notices_;
  bool notices_due_ = true;
  std::vector<Function<void()>> waiting_;    // callbacks that wait for the notices
  std::map<std::string, Listing> listings_;  // by caller
};

}  // namespace swarm::webview
