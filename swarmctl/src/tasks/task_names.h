// Names for the tasks whose logs are shown.
#pragma once

#include <optional>

#include "manager/client.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace swarm::ctl {

// Tasks of the selected services are named all at once, so that the newest of a place has the short
// name. Others are named by the client when they are met.
// Threading: one thread, on which it blocks.
class TaskNames {
 public:
  // `follow`: also those that are still to be created. If the manager reports them, no task needs a
  // call of its own, and one that is removed again at once has a name too.
  TaskNames(Client& client, const pb::LogSelector& selector, bool follow);
  // Names what was created since the last call.
  void CatchUp();

 private:
  Client& client_;
  std::optional<Answers> created_;
};

}  // namespace swarm::ctl
