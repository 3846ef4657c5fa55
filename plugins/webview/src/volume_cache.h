// Caches the leader's information about local volumes. Answers are kept for two seconds, so the
// leader's work does not grow with the requests of open pages.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lists.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::webview {

// Threading: [loop].
class VolumeCache {
 public:
  explicit VolumeCache(std::shared_ptr<Loop> loop);

  // Returns the leader's notices about the volumes of all services, such as "a task waits for its
  // data". While there is no leader, the last notices received remain.
  const NoticesByService& notices() const { return notices_; }
  // Calls `done` when `notices` is up to date, or when the leader has not answered for a moment.
  // Here and in List, `own` is the web view's own channel, without a user's identity.
  void RefreshNotices(Channel& own, Function<void()> done);
  // Passes `done` the volumes that the caller may see.
  void List(const std::shared_ptr<Channel>& own, const access::Caller& caller,
            Function<void(const Status&, const VolumeParts&)> done);
  // Drops all pending callbacks. Call this after the loop has stopped.
  void Close();

 private:
  struct Listing {
    std::shared_ptr<ClientStream> stream;  // null once the stream has ended
    Status status;
    VolumeParts parts;
    std::vector<Function<void(const Status&, const VolumeParts&)>> waiting;
    std::unique_ptr<Timer> expiry;
  };

  void OnNotices(
      const Result<std::shared_ptr<const swarmd::v1::ListVolumeNoticesResponse>>& answer);
  void ReleaseWaiting();
  void ReadPart(const std::string& key);
  void OnPart(const std::string& key, const Result<std::optional<Payload>>& payload);

  const std::shared_ptr<Loop> loop_;
  NoticesByService notices_;
  bool notices_due_ = true;
  std::vector<Function<void()>> waiting_;  // callbacks that wait for the notices
  std::unique_ptr<Timer> notice_timer_;
  std::map<std::string, Listing> listings_;  // by caller
};

}  // namespace swarm::webview
