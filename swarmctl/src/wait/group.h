// Waits for many services at once. It polls, because a stack may have more services than a manager
// allows streams.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "cli/command.h"
#include "output/display.h"
#include "wait/pacer.h"
#include "wait/tracker.h"

namespace swarm::ctl {

// Threading: one thread, on which it blocks.
class ServiceGroup {
 public:
  enum class Change : unsigned char { kNew, kUpdated, kNone };
  struct Event {
    std::size_t tag;
    Stage stage;
    Status failure;
  };

  explicit ServiceGroup(Invocation& run);

  // `change` is what this command did to the service. It is watched until it has reached `goal` or
  // has failed. Its events carry `tag`.
  void Add(std::size_t tag, const pb::Service& service, Change change, Stage goal);
  bool empty() const { return members_.empty(); }
  // Shows the progress on standard error until some services reach a further stage or fail. It
  // fails on a timeout or an interrupt, and if no manager answers.
  Result<std::vector<Event>> Next();

 private:
  struct Member {
    std::size_t tag;
    std::string name;
    Stage goal;
    Tracker tracker;
    Display log;  // adds a line for each change
    Progress progress = {};
    Stage reported = Stage::kUnderWay;
  };

  Status Look(std::vector<Event>* events);
  // Returns whether the wait for the member is over. `seen` is null if the service is gone.
  bool Advance(const Observation* seen, Member* member, std::vector<Event>* events);
  void ShowWaiting();
  void Print(const std::string& text);

  Invocation& run_;
  Pacer pacer_;
  const int columns_;
  Display block_;                          // on a terminal, the services that are still waited for
  std::map<std::string, Member> members_;  // by ID
  Duration look_took_{-1};                 // negative before the first look
};

}  // namespace swarm::ctl
