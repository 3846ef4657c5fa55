#include <atomic>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <unordered_set>
#include <utility>

#include "base/connection_limit.h"
#include "base/tcp_segments.h"
#include "gossip/transport.h"
#include "socket_stream.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;
using asio::ip::tcp;
using asio::ip::udp;

constexpr Duration kStreamLimit = 10s;
constexpr std::size_t kMostIncoming = 256;
// The limit for incoming streams whose frame has not arrived. At the limit, a new stream replaces
// one of them.
constexpr std::size_t kMostUnread = 128;
constexpr std::size_t kMaxIncomingPerAddress = 16;
constexpr std::size_t kMostOutgoing = 64;  // concurrent streams; further requests wait
constexpr int kMostPackets = 1024;         // packets queued for the participant
constexpr int kReceiveBuffer = 2 << 20;

// Converts an IPv4-mapped address, as a dual-stack socket reports it, to IPv4.
asio::ip::address UnmapIpv4(const asio::ip::address& address) {
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return address;
  return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
}

template <class From>
Endpoint EndpointFrom(const From& from) {
  return {UnmapIpv4(from.address()).to_string(), from.port()};
}

// The state on the participant's loop. It lives as long as the transport.
struct Receiver {
  Transport::Handlers handlers;
  std::atomic<int> packets = 0;  // packets posted to that loop and not yet handled
};

class Sockets final : public std::enable_shared_from_this<Sockets> {
 public:
  Sockets(const Clock& clock, Loop& loop, std::weak_ptr<Receiver> receiver, Logger log)
      : clock_(clock),
        loop_(loop),
        receiver_(std::move(receiver)),
        unread_("gossip", kMostUnread, clock, std::move(log)) {}

  Status Open(const Endpoint& listen);
  // The following functions run on the thread that runs `io`.
  void Start();
  void Close();
  void Send(const Endpoint& to, std::string packet);
  struct Question {
    Endpoint to;
    std::string frame;
    bool awaits_answer;
    SteadyTime end;
    SocketStream::Done done;
  };
  void Ask(Question question);

  asio::io_context io{1};

 private:
  struct Reply;

  void Receive();
  void Accept();
  void Serve(const std::shared_ptr<SocketStream>& stream, const Endpoint& from);
  void ForgetIncoming(const std::shared_ptr<SocketStream>& stream, const std::string& from);
  void AskNext();

  const Clock& clock_;
  Loop& loop_;
  const std::weak_ptr<Receiver> receiver_;
  base::ConnectionLimit unread_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{io.get_executor()};
  asio::ip::address address_;
  tcp::acceptor acceptor_{io};
  udp::socket packets_{io};
  asio::steady_timer pause_{io};
  udp::endpoint sender_;
  std::array<char, 64 << 10> packet_;
  std::unordered_set<std::shared_ptr<SocketStream>> streams_;
  // The number of open incoming streams, by the sender's address.
  std::map<std::string, std::size_t> incoming_;
  std::size_t all_incoming_ = 0;
  std::deque<Question> waiting_;
  std::size_t outgoing_count_ = 0;
};

// Closes the stream when the participant has answered or has dropped this object.
struct Sockets::Reply {
  Reply(std::weak_ptr<Sockets> owner, std::shared_ptr<SocketStream> with, std::string address)
      : sockets(std::move(owner)), stream(std::move(with)), from(std::move(address)) {}
  Reply(const Reply&) = delete;
  Reply& operator=(const Reply&) = delete;
  ~Reply() {
    const auto owner = sockets.lock();
    if (!owner) return;
    asio::post(owner->io, [weak = sockets, stream = stream, from = from,
                           answer = std::move(answer)]() mutable {
      answer.empty() ? stream->Close() : stream->Answer(std::move(answer));
      if (const auto self = weak.lock()) self->ForgetIncoming(stream, from);
    });
  }
  const std::weak_ptr<Sockets> sockets;
  const std::shared_ptr<SocketStream> stream;
  const std::string from;
  std::string answer;
};

Status Sockets::Open(const Endpoint& listen) {
  const std::string where = listen.address + " port " + std::to_string(listen.port);
  error_code error;
  address_ = asio::ip::make_address(listen.address, error);
  if (error) return {Code::kInvalidArgument, "not an address: \"" + listen.address + "\""};
  const tcp::endpoint streams(address_, listen.port);
  const udp::endpoint packets(address_, listen.port);
  acceptor_.open(streams.protocol(), error);
  if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) base::LimitTcpSegments(acceptor_.native_handle(), streams.data());
  if (!error) acceptor_.bind(streams, error);
  if (!error) acceptor_.listen(asio::socket_base::max_listen_connections, error);
  if (!error) packets_.open(packets.protocol(), error);
  if (!error) packets_.bind(packets, error);
  // Sends must not block. Packets for a dead neighbour fill the send buffer while the kernel waits
  // for its ARP reply.
  if (!error) packets_.non_blocking(true, error);
  if (error) {
    const char* hint = error == asio::error::address_in_use
                           ? "; perhaps a Docker Engine in a swarm runs on this machine"
                           : "; check that an interface has that address";
    return {Code::kUnavailable, "cannot listen on " + where + ": " + error.message() + hint};
  }
  error_code ignored;  // the system may allow only a smaller buffer
  packets_.set_option(asio::socket_base::receive_buffer_size(kReceiveBuffer), ignored);
  return Status::Ok();
}

void Sockets::Start() {
  Accept();
  Receive();
}

void Sockets::Close() {
  error_code ignored;
  acceptor_.close(ignored);
  packets_.close(ignored);
  pause_.cancel();
  waiting_.clear();
  for (const auto& stream : std::exchange(streams_, {})) stream->Close();
  work_.reset();
}

void Sockets::Receive() {
  packets_.async_receive_from(
      asio::buffer(packet_), sender_,
      [self = shared_from_this()](error_code error, std::size_t size) {
        if (!self->packets_.is_open()) return;
        const auto receiver = self->receiver_.lock();
        // Ignore errors: they concern a packet that was sent earlier to a closed port.
        if (!error && receiver && ++receiver->packets <= kMostPackets) {
          self->loop_.Post([weak = self->receiver_, from = EndpointFrom(self->sender_),
                            packet = std::string(self->packet_.data(), size)]() mutable {
            const auto to = weak.lock();
            if (!to) return;
            --to->packets;
            to->handlers.packet(from, std::move(packet));
          });
        } else if (!error && receiver) {
          --receiver->packets;
        }
        self->Receive();
      });
}

void Sockets::Send(const Endpoint& to, std::string packet) {
  error_code error;
  const auto address = asio::ip::make_address(to.address, error);
  // A failed send is treated like a lost packet.
  if (!error) packets_.send_to(asio::buffer(packet), {address, to.port}, 0, error);
}

void Sockets::Accept() {
  acceptor_.async_accept([self = shared_from_this()](error_code error, tcp::socket socket) {
    if (!self->acceptor_.is_open()) return;
    if (error) {
      // Retry after a pause, because the error is temporary, such as too many open files.
      self->unread_.LogAcceptFailure(error.message());
      self->pause_.expires_after(100ms);
      return self->pause_.async_wait([self](error_code stopped) {
        if (!stopped) self->Accept();
      });
    }
    error_code gone;
    const Endpoint from = EndpointFrom(socket.remote_endpoint(gone));
    if (!gone) self->Serve(std::make_shared<SocketStream>(std::move(socket)), from);
    self->Accept();
  });
}

void Sockets::Serve(const std::shared_ptr<SocketStream>& stream, const Endpoint& from) {
  if (all_incoming_ >= kMostIncoming || incoming_[from.address] >= kMaxIncomingPerAddress) {
    return unread_.LogRefusal(from.address, "too many streams are open");
  }
  auto ticket = unread_.Add(from.address, [open = stream.get()] { open->Close(); });
  streams_.insert(stream);
  ++all_incoming_;
  ++incoming_[from.address];
  stream->Read(kStreamLimit, [weak = weak_from_this(), stream = std::weak_ptr(stream), from,
                              ticket = std::move(ticket)](Result<std::string> frame) {
    const auto self = weak.lock();
    const auto open = stream.lock();
    if (!self || !open) return;
    if (!frame.ok()) return self->ForgetIncoming(open, from.address);
    auto reply = std::make_shared<Reply>(self, open, from.address);
    self->loop_.Post([receiver = self->receiver_, from, frame = *std::move(frame),
                      reply = std::move(reply)]() mutable {
      const auto to = receiver.lock();
      if (!to) return;
      to->handlers.frame(from, std::move(frame), [reply = std::move(reply)](std::string answer) {
        reply->answer = std::move(answer);
      });
    });
  });
}

void Sockets::ForgetIncoming(const std::shared_ptr<SocketStream>& stream, const std::string& from) {
  if (streams_.erase(stream) == 0) return;
  --all_incoming_;
  if (--incoming_[from] == 0) incoming_.erase(from);
}

void Sockets::Ask(Question question) {
  waiting_.push_back(std::move(question));
  AskNext();
}

void Sockets::AskNext() {
  while (outgoing_count_ < kMostOutgoing && !waiting_.empty()) {
    Question question = std::move(waiting_.front());
    waiting_.pop_front();
    const Duration rest = question.end - clock_.SteadyNow();
    error_code error;
    const auto address = asio::ip::make_address(question.to.address, error);
    if (error || question.frame.empty()) {
      question.done(Status(Code::kInvalidArgument, error ? "not an address" : "nothing to send"));
      continue;
    }
    ++outgoing_count_;
    auto stream = std::make_shared<SocketStream>(io);
    streams_.insert(stream);
    stream->Ask(address_, {address, question.to.port}, std::move(question.frame),
                question.awaits_answer, std::max(rest, Duration::zero()),
                [weak = weak_from_this(), stream = std::weak_ptr(stream),
                 done = std::move(question.done)](Result<std::string> answer) mutable {
                  done(std::move(answer));
                  const auto self = weak.lock();
                  if (!self) return;
                  if (const auto open = stream.lock()) {
                    open->Close();
                    self->streams_.erase(open);
                  }
                  --self->outgoing_count_;
                  asio::post(self->io, [weak] {
                    if (const auto again = weak.lock()) again->AskNext();
                  });
                });
  }
}

class SocketTransport final : public Transport {
 public:
  SocketTransport(Runtime& runtime, Loop& loop, Endpoint listen, Logger log)
      : clock_(runtime.clock()),
        loop_(loop),
        listen_(std::move(listen)),
        receiver_(std::make_shared<Receiver>()),
        sockets_(std::make_shared<Sockets>(clock_, loop, receiver_, std::move(log))),
        thread_(runtime.NewLoop("gossip-io", LoopKind::kThread)) {}
  ~SocketTransport() override {
    receiver_.reset();
    asio::post(sockets_->io, [sockets = std::weak_ptr(sockets_)] {
      if (const auto open = sockets.lock()) open->Close();
    });
    thread_->Stop();
  }

  Status Open(Handlers handlers) override {
    receiver_->handlers = std::move(handlers);
    SWARM_RETURN_IF_ERROR(sockets_->Open(listen_));
    thread_->Post([sockets = sockets_] {
      sockets->Start();
      sockets->io.run();
    });
    return Status::Ok();
  }

  void Send(const Endpoint& to, std::string packet) override {
    asio::post(sockets_->io, [sockets = std::weak_ptr(sockets_), to, packet = std::move(packet)] {
      if (const auto open = sockets.lock()) open->Send(to, packet);
    });
  }

  void Ask(const Endpoint& to, std::string frame, bool awaits_answer, Duration at_most,
           Function<void(Result<std::string>)> done) override {
    // Asio copies handlers, so the move-only question is shared.
    auto question = std::make_shared<Sockets::Question>(
        Sockets::Question{to, std::move(frame), awaits_answer, clock_.SteadyNow() + at_most,
                          OnParticipantLoop(std::move(done))});
    asio::post(sockets_->io, [sockets = std::weak_ptr(sockets_), question] {
      if (const auto open = sockets.lock()) open->Ask(std::move(*question));
    });
  }

 private:
  // Wraps `done` so that it runs on the participant's loop.
  SocketStream::Done OnParticipantLoop(Function<void(Result<std::string>)> done) {
    return [&loop = loop_, receiver = std::weak_ptr(receiver_),
            done = std::move(done)](Result<std::string> answer) mutable {
      loop.Post([receiver, done = std::move(done), answer = std::move(answer)]() mutable {
        if (!receiver.expired()) done(std::move(answer));
      });
    };
  }

  const Clock& clock_;
  Loop& loop_;
  const Endpoint listen_;
  std::shared_ptr<Receiver> receiver_;
  const std::shared_ptr<Sockets> sockets_;
  const std::unique_ptr<Loop> thread_;
};

}  // namespace

std::unique_ptr<Transport> MakeSocketTransport(Runtime& runtime, Loop& loop, Endpoint listen,
                                               Logger log) {
  return std::make_unique<SocketTransport>(runtime, loop, std::move(listen), std::move(log));
}

}  // namespace swarm::gossip
