#include "simulated_network.h"

#include <chrono>
#include <utility>

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

// Runs `fn` on the loop after `delay`. The caller need not keep a timer.
void Later(Loop& loop, Duration delay, Function<void()> fn) {
  auto timer = std::make_shared<std::unique_ptr<Timer>>();
  *timer = loop.After(delay, [timer, fn = std::move(fn)]() mutable {
    const auto own = std::move(*timer);
    fn();
  });
}

}  // namespace

class SimulatedNetwork::SimulatedTransport final : public Transport {
 public:
  SimulatedTransport(SimulatedNetwork& network, Loop& loop, Endpoint at)
      : network_(network), loop_(loop), at_(std::move(at)) {}
  ~SimulatedTransport() override {
    if (open_) network_.open_.erase(at_);
  }

  Status Open(Handlers handlers) override {
    if (!network_.open_.emplace(at_, this).second) {
      return {Code::kUnavailable, "cannot listen on " + at_.address + ": in use"};
    }
    open_ = true;
    handlers_ = std::move(handlers);
    return Status::Ok();
  }

  void Send(const Endpoint& to, std::string packet) override {
    Traffic& traffic = network_.traffic_[at_.address];
    ++traffic.packets;
    traffic.packet_bytes += packet.size();
    const bool lost =
        static_cast<double>(network_.simulation_.random().Below(1'000'000)) < network_.loss_ * 1e6;
    SimulatedTransport* target = network_.Find(at_, to);
    if (lost || target == nullptr) return;
    target->Receive(network_.Latency(),
                    [from = at_, packet = std::move(packet)](SimulatedTransport& other) mutable {
                      other.handlers_.packet(from, std::move(packet));
                    });
  }

  void Ask(const Endpoint& to, std::string frame, bool awaits_answer, Duration at_most,
           Function<void(Result<std::string>)> done) override {
    Traffic& traffic = network_.traffic_[at_.address];
    ++traffic.streams;
    traffic.stream_bytes += frame.size();
    auto call = std::make_shared<Call>(Call{*this, alive_, awaits_answer, std::move(done)});
    if (frame.empty()) return End(call, Status(Code::kInvalidArgument, "nothing to send"), 0s);
    SimulatedTransport* target = network_.Find(at_, to);
    if (target == nullptr) {
      // The connection is refused, or the machine is unreachable.
      const bool refused = network_.Reaches(at_, to);
      const Status status(refused ? Code::kUnavailable : kSilentMachine, "no connection");
      return End(call, status, refused ? network_.Latency() : at_most);
    }
    // Connecting costs an extra round trip.
    const Duration delay = 2 * network_.Latency() + network_.Latency();
    End(call, Status(Code::kDeadlineExceeded, "no answer"), at_most);
    target->Receive(
        delay, [from = at_, frame = std::move(frame), call](SimulatedTransport& other) mutable {
          auto reply = std::make_shared<Reply>(Reply{call, other.at_});
          other.handlers_.frame(from, std::move(frame), [reply](std::string answer) {
            reply->call->answer = std::move(answer);
          });
        });
  }

 private:
  struct Call {
    SimulatedTransport& asker;
    std::weak_ptr<bool> alive;
    bool awaits_answer;
    Function<void(Result<std::string>)> done;
    std::string answer = {};
  };
  // The stream ends when the other side drops this object.
  struct Reply {
    Reply(std::shared_ptr<Call> call, Endpoint at) : call(std::move(call)), at(std::move(at)) {}
    Reply(Reply&&) = default;
    Reply& operator=(Reply&&) = delete;
    ~Reply() {
      if (!call || call->alive.expired()) return;
      SimulatedTransport& asker = call->asker;
      asker.network_.traffic_[at.address].stream_bytes += call->answer.size();
      if (!asker.network_.Reaches(at, asker.at_)) return;
      Result<std::string> result = call->answer;
      if (call->answer.empty() && call->awaits_answer) {
        result = Status(Code::kUnavailable, "the stream ended without an answer");
      }
      End(call, std::move(result), asker.network_.Latency());
    }
    std::shared_ptr<Call> call;
    Endpoint at;
  };

  // Only the first result of a call counts.
  static void End(const std::shared_ptr<Call>& call, Result<std::string> result, Duration delay) {
    Later(call->asker.loop_, delay, [call, result = std::move(result)]() mutable {
      if (call->alive.expired() || !call->done) return;
      auto done = std::exchange(call->done, nullptr);
      done(std::move(result));
    });
  }

  void Receive(Duration delay, Function<void(SimulatedTransport&)> fn) {
    Later(loop_, delay, [this, alive = std::weak_ptr<bool>(alive_), fn = std::move(fn)]() mutable {
      if (!alive.expired()) fn(*this);
    });
  }

  SimulatedNetwork& network_;
  Loop& loop_;
  const Endpoint at_;
  bool open_ = false;
  Handlers handlers_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

SimulatedNetwork::SimulatedTransport* SimulatedNetwork::Find(const Endpoint& from,
                                                             const Endpoint& to) const {
  const auto found = open_.find(to);
  return found == open_.end() || !Reaches(from, to) ? nullptr : found->second;
}

Duration SimulatedNetwork::Latency() { return simulation_.random().Between(200us, 2ms); }

std::unique_ptr<Transport> SimulatedNetwork::NewTransport(Loop& loop, Endpoint at) {
  return std::make_unique<SimulatedTransport>(*this, loop, std::move(at));
}

SimulatedNetwork::Traffic SimulatedNetwork::Total() const {
  Traffic total;
  for (const auto& [address, sent] : traffic_) {
    total.packets += sent.packets;
    total.packet_bytes += sent.packet_bytes;
    total.streams += sent.streams;
    total.stream_bytes += sent.stream_bytes;
  }
  return total;
}

}  // namespace swarm::gossip
