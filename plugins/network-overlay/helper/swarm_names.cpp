// swarm-names: the name server for the tasks of a node. It is a process of its own, so that tasks
// resolve names while swarmd is away.
//
//   swarm-names FOLDER < CHANNEL
//
// Goes to the background, and gets its sockets and all names through the channel (name_channel.h).
// When swarmd is gone, it answers from what it knows, until the next swarmd replaces it or the
// switch ends. It stays in the host's network namespace, and asks the machine's servers from there.
#include <fcntl.h>
#include <poll.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <memory>
#include <mutex>
#include <string>

#include "name_channel.h"
#include "runtime/production.h"
#include "switch_lock.h"

namespace swarm::network_overlay {
namespace {

using links::Descriptor;

// Longer than other servers may take for a question that was passed on.
constexpr int kDrainMilliseconds = 10'000;
// For the predecessor to stop taking questions. swarmd waits longer for this process.
constexpr int kStopMilliseconds = 5'000;

// Lines that swarmd does not take are dropped.
class ChannelSink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  explicit ChannelSink(const Descriptor& channel) : channel_(channel) {}

 private:
  void sink_it_(const spdlog::details::log_msg& line) override {
    NameMessage message = NameMessageOf(NameMessage::LOG);
    message.set_text(line.payload.data(), line.payload.size());
    SendNameMessage(channel_, message, MSG_DONTWAIT);
  }
  void flush_() override {}

  const Descriptor& channel_;
};

// Returns when swarmd is gone.
void Follow(const Descriptor& channel, NameServer& server, NameTable& table) {
  const auto confirm = [&] {
    server.Change([&channel](Names&) {
      SendNameMessage(channel, NameMessageOf(NameMessage::SYNC), MSG_DONTWAIT);
    });
  };
  confirm();
  while (const auto message = ReceiveNameMessage(channel)) {
    if (message->kind() == NameMessage::SYNC) {
      confirm();
    } else {
      ApplyNameMessage(*message, server);
      UpdateNameTable(table, *message);
    }
  }
}

// False: `process` has ended first.
bool AwaitInput(const Descriptor& input, const Descriptor& process) {
  std::array<pollfd, 2> ready{{{input.get(), POLLIN, 0}, {process.get(), POLLIN, 0}}};
  return TEMP_FAILURE_RETRY(poll(ready.data(), ready.size(), -1)) > 0 && ready[1].revents == 0;
}

// Returns when another process answers, or the switch has ended. The sockets would keep its
// namespace.
void AwaitSuccessor(const Descriptor& lock, NameServer& server, NameHandover& state) {
  const Descriptor holder(
      static_cast<int>(syscall(SYS_pidfd_open, LockedBy(lock.get(), LockPart::kHolder), 0)));
  while (holder && AwaitInput(state.listener, holder)) {
    Descriptor next(accept4(state.listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!SendHandover(next, state) || !AwaitInput(next, holder) || !ReceiveNameMessage(next)) {
      continue;
    }
    server.Listen({});
    // The successor takes the end of the connection as the sign that it answers alone.
    server.Change([next = std::move(next)](Names&) {});
    for (Descriptor* socket : {&state.udp, &state.tcp, &state.listener}) socket->Reset();
    pollfd ended{holder.get(), POLLIN, 0};
    poll(&ended, 1, kDrainMilliseconds);
    return;
  }
}

int Run(const std::string& folder) {
  close_range(3, ~0U, 0);
  const Descriptor channel(dup(STDIN_FILENO));
  const Descriptor lock(open((folder + "/lock").c_str(), O_RDONLY | O_CLOEXEC));
  struct flock range = LockRange(LockPart::kNames, F_RDLCK);
  if (!channel || !lock || daemon(0, 0) != 0 || fcntl(lock.get(), F_SETLK, &range) != 0) {
    std::perror("swarm-names");
    return 1;
  }
  auto state = ReceiveHandover(channel);
  if (!state) return 1;
  const auto runtime = MakeRuntime({.threads = 1, .blocking_together = true});
  const Logger log(
      std::make_shared<spdlog::logger>("text", std::make_shared<ChannelSink>(channel)));
  const auto server = NameServer::Make(*runtime, log);
  for (const auto& [key, message] : state->table) ApplyNameMessage(message, *server);
  server->Listen({dup(state->udp.get()), dup(state->tcp.get())});
  if (SendNameMessage(state->predecessor, NameMessageOf(NameMessage::SYNC))) {
    pollfd stopped{state->predecessor.get(), POLLIN, 0};
    poll(&stopped, 1, kStopMilliseconds);
  }
  state->predecessor.Reset();
  Follow(channel, *server, state->table);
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
