// A stream from a node to a manager. It is reopened whenever it ends, and moves to another manager
// if the current manager becomes unreachable.
//
//   kit::ManagerStream<Report, Order> stream_{
//       loop_, logger, example::Nodes::kFollow, {}, [this](const auto& order) { ... }};
//   stream_.Attach(managers, runtime.NewRandom());  // from WorkerDuty::BeginDuty
//
// The manager should begin each stream with the whole state, because messages may have been lost.
// Threading: [loop]. Callbacks may call all functions, but must not destroy the stream.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "swarm/agent.h"
#include "swarm/backoff.h"
#include "swarm/log.h"
#include "swarm/method.h"
#include "swarm/rpc.h"

namespace swarm::kit {

struct StreamOptions {
  // The method's path. The constructor that takes the method sets it.
  std::string method = {};
  // Set this for a method that takes a single request instead of a stream of requests.
  std::optional<Payload> request = std::nullopt;
  // If set, the stream ends when no message arrives for this long. Use it if the manager sends
  // messages at regular intervals.
  std::optional<Duration> silence_timeout = std::nullopt;
  Backoff backoff = {std::chrono::milliseconds(100), std::chrono::seconds(2)};
  // The backoff after Unimplemented, which means that the leader lacks the plugin or has not
  // started it yet.
  Backoff unserved_backoff = {std::chrono::seconds(1), std::chrono::seconds(30)};
  // Called when a stream is opened. Send works from then on, though the manager may not have
  // accepted the stream yet.
  Function<void()> on_open = nullptr;
  // Called when a stream has ended by itself. The next attempt is already scheduled.
  Function<void(const Status& why)> on_end = nullptr;
};

// The part of ManagerStream that does not depend on the types.
class UntypedManagerStream {
 public:
  // Connects a worker. The stream picks a manager from `managers`, and reports each manager's
  // successes and failures back to it.
  void Attach(std::shared_ptr<ManagerSource> managers, std::unique_ptr<Random> random);
  // Always uses this channel, such as a manager's own (Gateway::OpenChannel). Null detaches.
  void Attach(std::shared_ptr<Channel> channel);
  void Detach() { Attach(nullptr); }

  // Ends the stream as if it had failed.
  void Fail(const Status& why);
  // These end the stream without calling on_end. ReopenAfter opens the next stream after a delay.
  // ReopenOn opens it immediately on `channel`, which is used for that one stream only.
  void ReopenAfter(Duration delay);
  void ReopenOn(std::shared_ptr<Channel> channel);

  // Returns the current stream's channel, or null while no stream is open.
  std::shared_ptr<Channel> channel() const;
  // Returns a pointer that expires when the current stream ends. Bind a callback to it if the
  // callback must not affect the next stream.
  std::weak_ptr<void> lifetime() const { return attempt_; }

 protected:
  UntypedManagerStream(const std::weak_ptr<Loop>& loop, Logger logger, StreamOptions options,
                       Function<Status(const Payload&)> on_message);
  ~UntypedManagerStream();
  void SendPayload(Payload message, Function<void()> sent);

 private:
  struct Attempt;

  void Open();
  void Close();
  void Read();
  void OnRead(const Result<std::optional<Payload>>& message);
  void Ping(Duration timeout);
  void PingLater();

  const std::weak_ptr<Loop> weak_loop_;
  Loop& loop_;
  const Logger logger_;
  StreamOptions options_;
  Function<Status(const Payload&)> on_message_;
  std::shared_ptr<ManagerSource> managers_;
  std::unique_ptr<Random> random_;
  std::shared_ptr<Channel> fixed_;
  std::shared_ptr<Attempt> attempt_;
  std::unique_ptr<Timer> retry_;
};

template <class Up, class Down>
class ManagerStream final : public UntypedManagerStream {
 public:
  template <MethodKind kKind>
    requires(kKind != MethodKind::kUnary)
  ManagerStream(const std::weak_ptr<Loop>& loop, Logger logger, RpcMethod<Up, Down, kKind> method,
                StreamOptions options,
                Function<void(const std::shared_ptr<const Down>&)> on_message)
      : ManagerStream(loop, std::move(logger), WithMethod(std::move(options), method.path),
                      std::move(on_message)) {}
  ManagerStream(const std::weak_ptr<Loop>& loop, Logger logger, StreamOptions options,
                Function<void(const std::shared_ptr<const Down>&)> on_message)
      : UntypedManagerStream(loop, std::move(logger), std::move(options),
                             [take = std::move(on_message)](const Payload& payload) mutable {
                               const auto message = payload.As<Down>();
                               if (message.ok()) take(*message);
                               return message.status();
                             }) {}

  // Sends the message, or drops it if no stream is open. `sent` runs when the next message may be
  // sent, unless the stream has ended by then.
  void Send(Up message, Function<void()> sent = [] {}) {
    SendPayload(Payload::Of(std::move(message)), std::move(sent));
  }

 private:
  static StreamOptions WithMethod(StreamOptions options, const char* path) {
    options.method = path;
    return options;
  }
};

}  // namespace swarm::kit
