// The result of one read of a cluster's keys `position` and `state/` (see layout.h), and the checks
// whether a manager may use that log.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "context.h"
#include "etcd_records.pb.h"

namespace swarm::etcd {

template <class T>
struct Stored {
  T value{};
  std::int64_t revision = 0;  // of the last write; 0 if the key is absent

  bool exists() const { return revision != 0; }
};

struct State {
  std::int64_t revision = 0;  // etcd's revision when this state was read
  Stored<records::Position> position;
  Stored<records::SealedGroup> group;
  Stored<records::Snapshot> snapshot;
  Stored<std::uint64_t> leader;
  std::set<std::uint64_t> alive;
};

// Returns DataLoss if a value is not what its key should hold.
Result<State> ParseState(const Layout& layout, const api::RangeResponse& response);

// Returns the group if the prefix holds the log that `local` belongs to, at least as far as `local`
// has seen it. NotFound if the group has removed this manager. Other errors say what to do.
Result<records::Group> CheckState(const Context& context, const State& state,
                                  const records::LocalState& local,
                                  const std::vector<std::string>& log_keys);

// These build the errors for an unusable prefix, each with a remedy.
Status PrefixInUse(const Context& context, const State& state);
Status PrefixDamaged(const Context& context, const std::string& what);
Status PrefixOlder(const Context& context, const std::string& evidence);

}  // namespace swarm::etcd
