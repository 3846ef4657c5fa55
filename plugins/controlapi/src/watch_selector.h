// Selects the changes that a watch asks for.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swarm/status.h"
#include "swarm/store.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::controlapi {

pb::WatchActionKind ActionOf(Change change);

// An event fits if it matches all filters of at least one entry of the request. A filter that does
// not apply to an entry's kind is ignored.
class WatchSelector {
 public:
  // InvalidArgument, with SwarmKit's texts, when the entries do not make sense.
  static Result<WatchSelector> From(const pb::WatchRequest& request);

  bool Fits(const Event& event) const;
  // Returns the tables whose changes can fit. The result may be empty.
  std::vector<Table> tables() const;

 private:
  struct Entry {
    Table table = Table::kResource;
    std::string kind;  // the kind of resource; empty unless `table` is kResource
    std::uint32_t actions = 0;
    std::vector<pb::SelectBy> filters;
  };
  static Result<Entry> Read(const pb::WatchRequest::WatchEntry& entry);

  std::vector<Entry> entries_;
};

}  // namespace swarm::controlapi
