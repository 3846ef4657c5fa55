// swarm-names: the name server for the tasks of a node. It is a separate process, so that tasks can
// resolve names while swarmd is not running.
//
//   swarm-names FOLDER < CHANNEL
//
// It goes to the background, and gets its sockets and all names through the channel
// (name_channel.h). When swarmd is gone, it answers from the names that it has, until the next
// swarmd replaces it or the switch (the network namespace that carries the tasks' traffic, see
// switch.h) is removed. It stays in the host's network namespace, and queries the machine's name
// servers from there.
#include <fcntl.h>
#include <poll.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <initializer_list>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "name_channel.h"
#include "switch_lock.h"

namespace swarm::network_overlay {
namespace {

using base::Fd;

// How long a replaced process finishes its pending queries. Longer than the timeout of a forwarded
// query.
constexpr Duration kDrainTime = std::chrono::seconds(10);
constexpr Duration kForever = std::chrono::years(100);
// How long the previous swarm-names gets to stop accepting queries. swarmd waits longer than this
// for the new process.
constexpr int kStopMilliseconds = 5'000;

// Sends log lines to swarmd, and drops the lines that swarmd does not read.
class ChannelSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit ChannelSink(const Fd& channel) : channel_(channel) {}

 private:
  void sink_it_(const spdlog::details::log_msg& line) override {
    NameMessage message = NameMessageOf(NameMessage::LOG);
    message.set_text(line.payload.data(), line.payload.size());
    SendNameMessage(channel_, message, MSG_DONTWAIT);
  }
  void flush_() override {}

  const Fd& channel_;
};

// A helper program has no Runtime, so it needs its own clock.
class HelperClock final : public Clock {
 public:
  WallTime Now() const noexcept override { return WallTime(Read(CLOCK_REALTIME)); }
  SteadyTime SteadyNow() const noexcept override { return SteadyTime(Read(CLOCK_MONOTONIC)); }

 private:
  static Duration Read(clockid_t clock) {
    timespec now{};
    clock_gettime(clock, &now);
    return std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec);
  }
};

// Answers queries until one of `fds` is readable, and returns that descriptor, or -1 on timeout.
int ServeUntil(NameServer& server, std::initializer_list<int> fds, Duration limit = kForever) {
  const auto ready = std::make_shared<int>(-1);
  std::list<boost::asio::posix::stream_descriptor> watched;
  for (const int fd : fds) {
    watched.emplace_back(server.io(), fd)
        .async_wait(boost::asio::posix::descriptor_base::wait_read,
                    [ready, fd](auto) { *ready = fd; });
  }
  const auto end = boost::asio::steady_timer(server.io(), limit).expiry();
  while (*ready < 0 && server.io().run_one_until(end) > 0) {
  }
  for (auto& one : watched) one.release();
  return *ready;
}

// Answers queries, and applies the changes of names that swarmd sends. Returns when swarmd is gone.
void FollowSwarmd(const Fd& channel, NameServer& server, NameTable& table) {
  const auto confirm = [&] {
    server.Change([&channel](Names&) {
      SendNameMessage(channel, NameMessageOf(NameMessage::SYNC), MSG_DONTWAIT);
    });
  };
  confirm();
  for (;;) {
    const auto message = ReceiveNameMessage(channel, MSG_DONTWAIT);
    if (!message) {
      if (errno != EAGAIN) return;
      ServeUntil(server, {channel.get()});
    } else if (message->kind() == NameMessage::SYNC) {
      confirm();
    } else {
      ApplyNameMessage(*message, server);
      UpdateNameTable(table, *message);
    }
  }
}

// Answers queries until another process has taken over. Also returns when swarm-switch exits,
// because the sockets would otherwise keep the switch's namespace alive.
void AwaitSuccessor(const Fd& lock, NameServer& server, NameHandover& state) {
  const Fd holder(
      static_cast<int>(syscall(SYS_pidfd_open, LockedBy(lock.get(), LockPart::kHolder), 0)));
  const auto has_input = [&](const Fd& input) {
    return ServeUntil(server, {input.get(), holder.get()}) != holder.get();
  };
  while (holder && has_input(state.listener)) {
    Fd next = AdoptNameChannel(accept4(state.listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!SendHandover(next, state) || !has_input(next) || !ReceiveNameMessage(next)) continue;
    server.Listen({});
    // Closing the connection tells the successor that it now answers alone.
    server.Change([next = std::move(next)](Names&) {});
    for (Fd* socket : {&state.udp, &state.tcp, &state.listener}) socket->Reset();
    ServeUntil(server, {holder.get()}, kDrainTime);
    return;
  }
}

int Run(const std::string& folder) {
  close_range(3, ~0U, 0);
  const Fd channel(dup(STDIN_FILENO));
  const Fd lock(open((folder + "/lock").c_str(), O_RDONLY | O_CLOEXEC));
  struct flock range = LockRange(LockPart::kNames, F_RDLCK);
  if (!channel || !lock || daemon(0, 0) != 0 || fcntl(lock.get(), F_SETLK, &range) != 0) {
    std::perror("swarm-names");
    return 1;
  }
  auto state = ReceiveHandover(channel);
  if (!state) return 1;
  const Logger log(
      std::make_shared<spdlog::logger>("text", std::make_shared<ChannelSink>(channel)));
  const HelperClock clock{};
  const auto server = NameServer::Make(clock, log);
  for (const auto& [key, message] : state->table) ApplyNameMessage(message, *server);
  server->Listen({dup(state->udp.get()), dup(state->tcp.get())});
  if (SendNameMessage(state->predecessor, NameMessageOf(NameMessage::SYNC))) {
    pollfd stopped{state->predecessor.get(), POLLIN, 0};
    poll(&stopped, 1, kStopMilliseconds);
  }
  state->predecessor.Reset();
  FollowSwarmd(channel, *server, state->table);
  AwaitSuccessor(lock, *server, *state);
  return 0;
}

}  // namespace
}  // namespace swarm::network_overlay

int main(int argc, char** argv) {
  if (argc == 2) return swarm::network_overlay::Run(argv[1]);
  std::fputs("usage: swarm-names FOLDER < CHANNEL (started by swarmd, not by hand)\n", stderr);
  return 2;
}
