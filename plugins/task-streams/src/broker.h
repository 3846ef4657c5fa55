// Accepts the streaming calls of clients, nodes and other managers, and owns them until they end.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "call.h"
#include "checks.h"
#include "orders.h"
#include "swarm/consensus.h"
#include "swarm/network.h"
#include "swarm/store.h"

namespace swarm::task_streams {

class Broker : public std::enable_shared_from_this<Broker> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Runtime& runtime;
    Network& network;
    const Store& store;
    const Consensus& consensus;
    std::size_t max_streams;
    Duration node_timeout;
  };
  explicit Broker(Parts parts);

  // `kind` is the type of first request that the called method expects.
  void OnClient(ServerStreamPtr stream, Request::StartCase kind);
  void OnListen(ServerStreamPtr stream);
  void OnAttach(ServerStreamPtr stream);
  void OnRelay(ServerStreamPtr stream);
  void Stop();

 private:
  // A call that has not sent its first message yet.
  struct Opening {
    ServerStreamPtr stream;
    std::unique_ptr<Timer> timeout;
  };
  struct OpenCall {
    std::shared_ptr<Call> call;
    Holder holder;
  };
  using Calls = std::map<std::uint64_t, OpenCall>;

  // Passes the stream's first message to `then`. If `then` returns an error, the call ends with it.
  void ReadFirst(ServerStreamPtr stream,
                 Function<Status(const ServerStreamPtr&, const Payload&)> then);
  Status StartClient(const ServerStreamPtr& stream, const Payload& first, Request::StartCase kind);
  // Creates a call, which stays in `calls` until it ends or its caller disconnects.
  template <class Kind, class... Arguments>
  std::shared_ptr<Kind> Add(Calls* calls, const ServerStreamPtr& stream, const Holder& holder,
                            Arguments... arguments);
  // These fail if the holder may not open another stream. Part of each limit is reserved for
  // administrators.
  Status CheckManagerLimit(const Holder& holder) const;
  Status CheckNodeLimit(const Holder& holder) const;
  std::vector<OtherManager> OtherManagers();

  const Parts parts_;
  const std::shared_ptr<Orders> orders_;
  std::uint64_t next_key_ = 0;
  std::map<std::uint64_t, Opening> opening_;
  Calls clients_;
  Calls relays_;
  std::map<std::string, std::shared_ptr<Channel>> channels_;  // to other managers, by address
  bool stopped_ = false;
};

}  // namespace swarm::task_streams
