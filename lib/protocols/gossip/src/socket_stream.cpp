#include "socket_stream.h"

#include <poll.h>

#include <boost/asio/write.hpp>
#include <chrono>
#include <utility>

#include "base/tcp_segments.h"
#include "gossip/frame.h"

namespace swarm::gossip {

void SocketStream::SetTimeout(Duration at_most) {
  timeout_.expires_after(at_most);
  timeout_.async_wait([self = shared_from_this()](error_code error) {
    if (error) return;
    // Poll the socket: on a busy machine, this timeout may run before the handler of a connect that
    // has finished.
    pollfd answer{self->socket_.native_handle(), POLLOUT, 0};
    const bool silent = self->connecting_ && poll(&answer, 1, 0) == 0;
    self->End(Status(silent ? kSilentMachine : Code::kDeadlineExceeded, "it does not answer"));
    self->Close();
  });
}

void SocketStream::End(Result<std::string> result) {
  if (!done_) return;
  auto done = std::exchange(done_, nullptr);
  done(std::move(result));
}

void SocketStream::Fail(const char* what, const error_code& error) {
  End(Status(Code::kUnavailable, std::string(what) + ": " + error.message()));
  Close();
}

void SocketStream::Close() {
  error_code ignored;
  timeout_.cancel();
  socket_.close(ignored);
}

void SocketStream::Ask(const asio::ip::address& from, const asio::ip::tcp::endpoint& to,
                       std::string frame, bool awaits_answer, Duration at_most, Done done) {
  done_ = std::move(done);
  SetTimeout(at_most);
  error_code error;
  socket_.open(to.protocol(), error);
  if (!error && !from.is_unspecified()) socket_.bind({from, 0}, error);
  if (error) return Fail("no socket", error);
  base::LimitTcpSegments(socket_.native_handle(), to.data());
  // A timeout proves that the machine is unreachable only if the attempt had enough time. A request
  // that was queued may have little time left.
  connecting_ = at_most >= std::chrono::milliseconds(500);
  socket_.async_connect(to, [self = shared_from_this(), frame = std::move(frame),
                             awaits_answer](error_code refused) mutable {
    self->connecting_ = false;
    if (refused == asio::error::host_unreachable) {
      self->End(Status(kSilentMachine, "it cannot be reached: " + refused.message()));
    }
    if (refused) return self->Fail("it cannot be reached", refused);
    self->Write(std::move(frame),
                [self, awaits_answer] { awaits_answer ? self->ReadFrame() : self->AwaitEnd(); });
  });
}

void SocketStream::Write(std::string frame, Function<void()> then) {
  frame_ = std::move(frame);
  // Asio copies handlers, so the move-only callback is shared.
  auto shared = std::make_shared<Function<void()>>(std::move(then));
  asio::async_write(socket_, asio::buffer(frame_),
                    [self = shared_from_this(), shared](error_code error, std::size_t) {
                      if (error) return self->Fail("it ended the stream", error);
                      self->frame_.clear();
                      (*shared)();
                    });
}

void SocketStream::Read(Duration at_most, Done done) {
  done_ = std::move(done);
  SetTimeout(at_most);
  ReadFrame();
}

void SocketStream::ReadFrame() {
  socket_.async_read_some(
      asio::buffer(buffer_), [self = shared_from_this()](error_code error, std::size_t count) {
        if (error) return self->Fail("it ended the stream without an answer", error);
        self->frame_.append(self->buffer_.data(), count);
        const auto size = FrameSize(self->frame_);
        if (!size.ok()) {
          self->End(size.status());
          return self->Close();
        }
        if (!*size || self->frame_.size() < **size) return self->ReadFrame();
        if (self->frame_.size() > **size) {
          self->End(Status(Code::kInvalidArgument, "it sent more than one message"));
          return self->Close();
        }
        self->End(std::exchange(self->frame_, {}));
      });
}

void SocketStream::AwaitEnd() {
  socket_.async_read_some(asio::buffer(buffer_),
                          [self = shared_from_this()](error_code error, std::size_t) {
                            if (error && error != asio::error::eof)
                              return self->Fail("it did not take it", error);
                            // Any bytes from the other side, or its closing of the stream, show
                            // that it has taken the frame.
                            self->End(std::string());
                            self->Close();
                          });
}

void SocketStream::Answer(std::string frame) {
  Write(std::move(frame), [this] { Close(); });
}

}  // namespace swarm::gossip
