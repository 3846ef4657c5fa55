// A feed of the changes to a cluster's objects. If the manager supports Watch, the feed listens to
// that stream. Otherwise it polls all objects.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "manager/client.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::ctl {

// Threading: one thread, which its calls block.
class Feed {
 public:
  struct Options {
    std::vector<std::string> kinds;  // "node", "service" and so on, as Watch names them
    bool present = false;            // first report existing objects, as if just created
    bool past = false;               // first replay the changes still in the manager's log
    // If set, only this service and its tasks are watched. While listens() is false, the caller
    // must then fetch them itself.
    std::string service_id = {};
  };
  struct Change {
    pb::WatchMessage::Event event;  // includes the old object, if that is known
    WallTime at;                    // by the manager's clock, if that is known
  };
  struct News {
    // True for the first batch, and after a gap in which changes may have been lost.
    bool anew = false;
    std::vector<Change> changes;
  };

  Feed(Client& client, Options options, std::function<WallTime()> now)
      : client_(client), options_(std::move(options)), now_(std::move(now)) {}

  // Returns the changes since the last call.
  Result<News> Take();
  // Returns whether the feed has a Watch stream, so that Take costs the manager nothing.
  bool listens() const { return changes_.has_value(); }
  // Returns whether Take has news, after `patience` at the latest. Call it only while it listens.
  bool Wait(Duration patience) { return changes_ && changes_->Wait(patience); }

 private:
  Status Begin(News* out);
  Status Listen(News* out);
  void AddChanges(const pb::WatchMessage& message, News* out);
  void CompleteReplayedChange(Change* change);
  // Lists all objects, and compares them with the previous list.
  Status PollAndCompare(News* out);
  Result<std::vector<pb::Object>> All();

  Client& client_;
  const Options options_;
  const std::function<WallTime()> now_;
  bool watch_unsupported_ = false;  // the manager does not support Watch
  bool replaying_ = false;
  bool has_begun_ = false;
  std::optional<Answers> changes_;
  WallTime latest_;  // the latest time seen while replaying the past
  // The previous version of each object, by ID. Used only where the manager does not send it.
  std::map<std::string, pb::Object> known_;
};

// Calls `use` with the message inside `object`, whatever its kind.
template <class Use>
decltype(auto) WithObject(const pb::Object& object, Use use) {
  switch (object.Object_case()) {
    case pb::Object::kNode:
      return use(object.node());
    case pb::Object::kService:
      return use(object.service());
    case pb::Object::kTask:
      return use(object.task());
    case pb::Object::kNetwork:
      return use(object.network());
    case pb::Object::kSecret:
      return use(object.secret());
    case pb::Object::kConfig:
      return use(object.config());
    case pb::Object::kVolume:
      return use(object.volume());
    case pb::Object::kCluster:
      return use(object.cluster());
    case pb::Object::kExtension:
      return use(object.extension());
    default:
      return use(object.resource());
  }
}

}  // namespace swarm::ctl
