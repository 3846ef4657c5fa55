// Tests that programs which a plugin starts have no signal blocked or ignored, whichever thread
// starts them.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

#include "transport_fixture.h"

namespace swarm::rpc {
namespace {

char* const kShowStatus[] = {const_cast<char*>("cat"), const_cast<char*>("/proc/self/status"),
                             nullptr};

pid_t Fork(int output) {
  const pid_t child = fork();
  if (child != 0) return child;
  dup2(output, STDOUT_FILENO);
  execv("/bin/cat", kShowStatus);
  _exit(127);
}

pid_t Spawn(int output) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  pid_t child = -1;
  EXPECT_EQ(posix_spawn(&child, "/bin/cat", &files, nullptr, kShowStatus, environ), 0);
  posix_spawn_file_actions_destroy(&files);
  return child;
}

// The signals that a program started by this thread blocks or ignores, a bit for each.
std::uint64_t SignalsOf(pid_t (*start)(int)) {
  int ends[2];
  EXPECT_EQ(pipe2(ends, O_CLOEXEC), 0);
  const pid_t child = start(ends[1]);
  close(ends[1]);
  std::string status;
  char part[4096];
  for (ssize_t size; (size = read(ends[0], part, sizeof part)) > 0;) {
    status.append(part, static_cast<std::size_t>(size));
  }
  close(ends[0]);
  waitpid(child, nullptr, 0);
  std::uint64_t out = 0;
  for (const std::string_view name : {"SigBlk:", "SigIgn:"}) {
    const std::size_t at = status.find(name);
    EXPECT_NE(at, std::string::npos) << status;
    if (at != std::string::npos) out |= std::stoull(status.substr(at + name.size()), nullptr, 16);
  }
  // glibc keeps 32 and 33 for itself, and its posix_spawn ignores them.
  return out & ~(std::uint64_t{3} << 31);
}

std::uint64_t Signals() { return SignalsOf(&Fork) | SignalsOf(&Spawn); }

class SpawningStreams final : public StreamHandler {
 public:
  void Open(ServerStreamPtr stream) noexcept override {
    signals.Taker()(Signals());
    stream->Finish(Status::Ok());
  }
  Arriving<std::uint64_t> signals;
};

class ChildSignalsTest : public TransportTest {
 protected:
  // The test runner may have blocked or ignored some signals.
  static void SetUpTestSuite() {
    sigset_t none;
    sigemptyset(&none);
    pthread_sigmask(SIG_SETMASK, &none, nullptr);
    for (int number = 1; number < NSIG; ++number) {
      struct sigaction action{};
      if (sigaction(number, nullptr, &action) == 0 && action.sa_handler == SIG_IGN) {
        signal(number, SIG_DFL);
      }
    }
  }
};

TEST_F(ChildSignalsTest, HandlersStartProgramsWithDefaultSignals) {
  Register(kGetNode, MakeUnaryHandler<pb::GetNodeRequest>([](auto, auto, UnaryReply reply) {
             reply(Payload::FromBytes(std::to_string(Signals())));
           }));
  auto streams = std::make_shared<SpawningStreams>();
  Register(kSession, streams);
  auto channel = Dial(Serve(UnixOptions()));
  EXPECT_EQ(Call(*channel)->Bytes(), "0");
  const auto stream = channel->Open(kSession, {});
  EXPECT_EQ(streams->signals.Get(), 0u);
}

TEST_F(ChildSignalsTest, RepliesStartProgramsWithDefaultSignals) {
  ServeWhoAmI();
  auto channel = Dial(Serve(UnixOptions()));
  Arriving<std::uint64_t> signals;
  channel->Call(kGetNode, {}, {}, [&](const auto&) { signals.Taker()(Signals()); });
  EXPECT_EQ(signals.Get(), 0u);
}

TEST_F(ChildSignalsTest, LoopsStartProgramsWithDefaultSignals) {
  for (const LoopKind kind : {LoopKind::kShared, LoopKind::kBlocking}) {
    const auto loop = runtime_->NewLoop("spawning", kind);
    Arriving<std::uint64_t> signals;
    loop->Post([&] { signals.Taker()(Signals()); });
    EXPECT_EQ(signals.Get(), 0u);
    loop->Stop();
  }
}

}  // namespace
}  // namespace swarm::rpc
