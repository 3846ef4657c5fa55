// Tests swarm-gate, which delays a container's program until swarmd opens the gate. Also tests the
// files through which swarmd talks to the gate and its container.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>

#include "attachment/start_gate.h"
#include "name_files.h"
#include "support/process.h"

namespace swarm::executor_docker {
namespace {

using namespace std::chrono_literals;
using test::Eventually;
using test::Process;
using test::ReadText;
using test::TemporaryFolder;
using test::WriteText;

class StartGateTest : public testing::Test {
 protected:
  StartGateTest() { EXPECT_EQ(mkfifo((folder_ / "pipe").c_str(), 0600), 0); }

  Process Gate(const std::vector<std::string>& program) const {
    std::vector<std::string> argv = {test::BuildDirectory() + "/bin/swarm-gate", folder_ / "pipe"};
    argv.insert(argv.end(), program.begin(), program.end());
    return Process(argv, folder_ / "log", {{"PATH", "/no/such:/usr/bin:/bin"}, {"GIVEN", "1"}});
  }
  bool Open(const std::string& start) const {
    return Eventually([&] {
      const auto opened = attachment::OpenGate(folder_ / "pipe", start);
      EXPECT_TRUE(opened.ok()) << opened.status();
      return opened.ok() && *opened;
    });
  }
  // Waits until the gate has opened the pipe. Then opens and closes the pipe, like a swarmd that
  // exits before writing.
  void OpenPipeWithoutWriting() const {
    EXPECT_TRUE(Eventually([&] {
      const int pipe = open((folder_ / "pipe").c_str(), O_WRONLY | O_NONBLOCK);
      return pipe >= 0 && close(pipe) == 0;
    }));
  }
  std::string Log() const { return ReadText(folder_ / "log"); }

  const TemporaryFolder folder_;
};

TEST_F(StartGateTest, TheProgramBeginsWhenTheGateIsOpenedAndInheritsEverything) {
  Process gate = Gate({"sh", "-c", "echo $0 $* $GIVEN $$; trap 'exit 7' TERM; kill $$", "a b", ""});
  OpenPipeWithoutWriting();
  EXPECT_EQ(Log(), "");
  EXPECT_TRUE(Open("first"));
  EXPECT_EQ(gate.Wait(), 7);
  EXPECT_EQ(Log(), "a b 1 " + std::to_string(gate.pid()) + "\n");
}

TEST_F(StartGateTest, EachStartWaitsAnew) {
  Process first = Gate({"true"});
  EXPECT_TRUE(Open("first"));
  EXPECT_EQ(first.Wait(), 0);
  EXPECT_TRUE(attachment::WasOpened(folder_ / "pipe", "first"));
  EXPECT_TRUE(*attachment::OpenGate(folder_ / "pipe", "first")) << "this start is already open";
  EXPECT_FALSE(*attachment::OpenGate(folder_ / "pipe", "second")) << "no gate waits yet";
  Process second = Gate({"true"});
  EXPECT_EQ(second.Wait(200ms), -1);
  EXPECT_TRUE(Open("second"));
  EXPECT_EQ(second.Wait(), 0);
}

TEST_F(StartGateTest, TheGateOpensAfterEarlierAttemptsWereInterrupted) {
  Process gate = Gate({"true"});
  // The first swarmd has recorded the start, but has not opened the gate.
  WriteText(folder_ / "started", "first");
  for (int i = 0; i < 3; ++i) OpenPipeWithoutWriting();
  EXPECT_EQ(gate.Wait(100ms), -1);
  EXPECT_TRUE(Open("first"));
  EXPECT_EQ(gate.Wait(), 0);
}

TEST_F(StartGateTest, FailsAtOnceIfTheProgramCannotRun) {
  EXPECT_EQ(Gate({"nothing-like-this"}).Wait(), 127);
  EXPECT_EQ(Log(), "exec: \"nothing-like-this\": executable file not found in $PATH\n");
  EXPECT_EQ(Gate({"/no/such"}).Wait(), 127);
  EXPECT_EQ(Gate({"/etc/passwd"}).Wait(), 126);
  EXPECT_EQ(Gate({"/etc"}).Wait(), 126);
}

TEST_F(StartGateTest, ExitsOnATerminatingSignal) {
  Process gate = Gate({"sleep", "100"});
  OpenPipeWithoutWriting();
  gate.Signal(SIGWINCH);
  EXPECT_EQ(gate.Wait(50ms), -1);
  gate.Signal(SIGQUIT);
  EXPECT_EQ(gate.Wait(), 128 + SIGQUIT);
}

TEST_F(StartGateTest, NamesAreWrittenOnce) {
  ContainerView container;
  container.hostname = "web";
  container.domain = "example.com";
  container.hosts_path = folder_ / "hosts";
  container.resolv_conf_path = folder_ / "resolv.conf";
  WriteText(container.hosts_path, "127.0.0.1\tlocalhost");
  WriteText(container.resolv_conf_path, "nameserver 192.0.2.1\n");
  const ConnectedTask connected{{"10.0.1.7/24", "10.0.2.7/24"}, "", {}};
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(WriteNames(container, connected).ok());
    EXPECT_EQ(ReadText(container.hosts_path),
              "127.0.0.1\tlocalhost\n10.0.1.7\tweb.example.com web\n"
              "10.0.2.7\tweb.example.com web\n");
  }
  EXPECT_EQ(ReadText(container.resolv_conf_path), "nameserver 192.0.2.1\n") << "unchanged";
  container.resolv_conf_path = folder_ / "none";
  EXPECT_THAT(WriteNames(container, {{}, "nameserver 127.0.0.11\n", {}}).message(),
              testing::HasSubstr("/none: No such file"));
}

}  // namespace
}  // namespace swarm::executor_docker
