// The base class and the shared types of the calls that the broker (broker.h) serves: a client's
// stream to a task, or such a stream that another manager relays through this one.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "orders.h"
#include "swarm/function.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"

namespace swarm::task_streams {

// The user who holds a stream, and the stream's node. A Relay call names the holder in its
// metadata.
struct Holder {
  std::string name;      // "grant:ci"
  bool limited = false;  // the user is not an administrator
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
    Function<void()> ended;  // tells the owner to release the call
  };

  virtual ~Call() = default;
  // Ends the call for both the client and the node. The owner releases the call meanwhile, so hold
  // a reference to it.
  virtual void End(const Status& status) = 0;
};

}  // namespace swarm::task_streams
