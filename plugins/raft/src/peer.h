// The way to one member. Messages go one after the other, so that their order is kept; what
// piles up behind one on its way is joined where raft allows it, so a slow way costs round trips
// but not throughput. Snapshots have a way of their own: heartbeats must not wait behind them.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <string>

#include "core/types.h"
#include "swarm/network.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "transport.h"

namespace swarm::raft {

// The way to a manager. Each connection shows and trusts what the node does at that moment, so the
// way outlives certificates and roots. The certificate at `address` must be that of `node_id`,
// because a new machine may have taken over the address.
Result<std::shared_ptr<Channel>> DialManager(Network& network, const std::string& address,
                                             const std::string& node_id);
// As a `node_id`: every manager of the cluster is accepted.
inline constexpr char kAnyManager[] = "";

// Whether a manager has answered that the caller was removed.
bool SaysRemoved(const Status& outcome);

// Where connections come from, and who hears of what becomes of messages. Threading: [any].
struct PeerParts {
  Function<Result<std::shared_ptr<Channel>>(const std::string& address, const std::string& node_id)
               const>
      dial;
  std::shared_ptr<TransportEvents> events;
  const Clock* clock = nullptr;
};

class SnapshotStream;

class Peer : public std::enable_shared_from_this<Peer> {
 public:
  Peer(RaftId id, std::string address, std::string node_id, std::shared_ptr<PeerParts> parts);

  // [any]
  void SetAddress(std::string address, std::string node_id);
  void Send(Message message);
  // Asks whether it is up, and tells that it was reached or not.
  void Probe();
  // It has spoken: if it could not be reached last time, the next try does not wait its turn.
  void Heard();
  // The last messages still leave; then nothing is told any more.
  void Stop();
  std::shared_ptr<Channel> channel();
  // A connection of its own; null if the address makes no sense.
  std::shared_ptr<Channel> NewChannel();
  std::string address();

 private:
  void SendNext(std::unique_lock<std::mutex> lock);
  void SendUnary(const std::shared_ptr<Channel>& channel, Message message);
  void AskWhoeverIsThere(const Message& message);
  void SendSnapshot(Message message);
  void OnSent(const Status& outcome);
  void OnSnapshotSent(const Status& outcome);
  void OnProbed(const Status& outcome);
  void Note(const Status& outcome);
  void RedialIfRefused();
  void Tell(const Status& outcome);
  Result<std::shared_ptr<Channel>> Connect(std::unique_lock<std::mutex>& lock);

  const RaftId id_;
  const std::shared_ptr<PeerParts> parts_;

  std::mutex mutex_;  // guards all below; no call is made under it
  std::string address_;
  std::string node_id_;  // kAnyManager until the log names the member
  std::shared_ptr<Channel> channel_;
  std::deque<Message> queue_;
  bool sending_ = false;
  bool sending_snapshot_ = false;
  std::weak_ptr<SnapshotStream> snapshot_;  // on its way
  bool probing_ = false;
  Code last_try_ = Code::kOk;
  bool wrong_node_possible_ = false;  // the last try has failed in the TLS handshake
  SteadyTime next_question_{};
  bool stopped_ = false;
};

// Puts `message` behind those in `queue`, joined with the last if both say one thing.
void Enqueue(std::deque<Message>& queue, Message message);

}  // namespace swarm::raft
