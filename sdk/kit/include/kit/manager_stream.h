// A stream from a node to the managers. It is opened again when it ends, and at another manager
// when the first one's machine stops answering.
//
//   kit::ManagerStream<Report, Order> stream_{loop_, logger, {.method =
//   "/example.v1.Nodes/Follow"},
//                                             [this](const auto& order) { ... }};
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
#include "swarm/rpc.h"

namespace swarm::kit {

struct StreamOptions {
  std::string method;
  // For a method that takes a single request.
  std::optional<Payload> request = std::nullopt;
  // For a manager that sends something at intervals: a longer silence ends the stream.
  std::optional<Duration> silence_timeout = std::nullopt;
  Backoff backoff = {std::chrono::milliseconds(100), std::chrono::seconds(2)};
  // After Unimplemented: the leader lacks the plugin, or has not started it yet.
  Backoff unserved_backoff = {std::chrono::seconds(1), std::chrono::seconds(30)};
  // A stream begins, and Send works. The manager may not have it yet.
  Function<void()> on_open = nullptr;
  // It has ended by itself, and the next one is scheduled.
  Function<void(const Status& why)> on_end = nullptr;
};

// The part of ManagerStream that does not depend on the types.
class UntypedManagerStream {
 public:
  // On a worker: chooses among the managers, and tells `managers` how each does.
  void Attach(std::shared_ptr<ManagerSource> managers, std::unique_ptr<Random> random);
  // Always uses this channel, such as a manager's own (Gateway::OpenChannel). Null detaches.
  void Attach(std::shared_ptr<Channel> channel);
  void Detach() { Attach(nullptr); }

  // Ends the stream as if it had failed.
  void Fail(const Status& why);
  // These end it without on_end. The first has the next one opened after a delay, and the second at
  // once, on a channel that is used for that one only.
  void ReopenAfter(Duration delay);
  void ReopenOn(std::shared_ptr<Channel> channel);

  // Null between two streams.
  std::shared_ptr<Channel> channel() const;
  // Expires when the present stream ends. Bind to it what must not reach the next one.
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
  ManagerStream(const std::weak_ptr<Loop>& loop, Logger logger, StreamOptions options,
                Function<void(const std::shared_ptr<const Down>&)> on_message)
      : UntypedManagerStream(loop, std::move(logger), std::move(options),
                             [take = std::move(on_message)](const Payload& payload) mutable {
                               const auto message = payload.As<Down>();
                               if (message.ok()) take(*message);
                               return message.status();
                             }) {}

  // Drops the message between two streams. `sent` runs when the next may follow, unless the stream
  // has ended by then.
  void Send(Up message, Function<void()> sent = [] {}) {
    SendPayload(Payload::Of(std::move(message)), std::move(sent));
  }
};

}  // namespace swarm::kit
