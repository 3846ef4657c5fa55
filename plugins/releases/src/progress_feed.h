// The progress of one rollout, for the clients that watch it.
// Threading: [loop].
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "specs.h"
#include "swarm/component.h"
#include "swarm/rpc.h"

namespace swarm::releases {

class ProgressFeed {
 public:
  ProgressFeed(ComponentContext& context, const std::string& rollout_id);

  // Appends the events of `news`, and replaces the list of services that the rollout waits for.
  void Add(api::RolloutProgress news, std::uint64_t release);
  void Add(api::RolloutEvent event, std::uint64_t release);
  void End(const api::StoredRollout& record);

  void Watch(const api::RolloutCursor& cursor, UnaryReply reply);
  // Returns whether a client has watched this rollout, and has not confirmed all events yet.
  bool HasReaderBehind() const { return has_reader_ && confirmed_events_ < events_.size(); }

 private:
  struct Watcher {
    std::size_t events;
    UnaryReply reply;
  };

  void Publish();
  void AnswerAll();
  void Answer(Watcher watcher) const;

  ComponentContext& context_;
  api::RolloutProgress state_;  // without events
  std::deque<api::RolloutEvent> events_;
  std::deque<Watcher> watchers_;
  std::unique_ptr<Timer> timeout_;
  std::size_t confirmed_events_ = 0;
  bool has_reader_ = false;
};

}  // namespace swarm::releases
