// What the broker's calls have in common.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "orders.h"
#include "swarm/function.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"

namespace swarm::task_streams {

// Who has a stream, and to which node. A call of Relay tells the holder in its metadata.
struct Holder {
  std::string name;      // "grant:ci"
  bool limited = false;  // it is no administrator
  std::string node_id;
};
inline constexpr char kHolderKey[] = "swarm-stream-holder";
inline constexpr char kLimitedKey[] = "swarm-stream-limited";

struct OtherManager {
  std::string node_id;
  std::shared_ptr<Channel> channel;
};

// Threading: [loop].
class Call {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Orders& orders;
    ServerStreamPtr caller;
    Holder holder;
    Function<void()> ended;  // the owner lets go of the call
  };

  virtual ~Call() = default;
  // Ends it for the caller and for the node. Whoever calls this must hold the call.
  virtual void End(const Status& status) = 0;
};

}  // namespace swarm::task_streams
