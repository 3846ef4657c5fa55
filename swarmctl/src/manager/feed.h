// What happens to the objects of a cluster. A manager that reports changes is only listened to; any
// other is asked for all objects again and again.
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

// Threading: one thread, on which it blocks.
class Feed {
 public:
  struct Options {
    std::vector<std::string> kinds;  // "node", "service" and so on, as Watch names them
    bool present = false;            // begins with what is there, as if it were created now
    bool past = false;               // begins with what the manager's log still has
    // If set, only this service and its tasks are watched. The reader then asks for them itself
    // while the feed does not listen.
    std::string service_id = {};
  };
  struct Change {
    pb::WatchMessage::Event event;  // with what was before, where that is known
    WallTime at;                    // by the manager's clock, if that is known
  };
  struct News {
    bool anew = false;  // these are the first, or some between them and those before are missing
    std::vector<Change> changes;
  };

  Feed(Client& client, Options options, std::function<WallTime()> now)
      : client_(client), options_(std::move(options)), now_(std::move(now)) {}

  // What has happened since the last call.
  Result<News> Take();
  // Whether taking costs the manager nothing.
  bool listens() const { return changes_.has_value(); }

 private:
  Status Begin(News* out);
  Status Listen(News* out);
  void Hear(const pb::WatchMessage& message, News* out);
  void Remember(Change* change);
  // Compares all objects with those of the last time.
  Status Compare(News* out);
  Result<std::vector<pb::Object>> All();

  Client& client_;
  const Options options_;
  const std::function<WallTime()> now_;
  bool unsupported_ = false;  // the manager reports no changes
  bool in_past_ = false;
  bool has_begun_ = false;
  std::optional<Answers> changes_;
  WallTime latest_;                          // in the past
  std::map<std::string, pb::Object> known_;  // by ID; only where the manager does not tell it
};

// Calls `use` with the object, whatever kind it is of.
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
