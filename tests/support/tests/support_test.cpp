// Tests two helpers of the integration suites: reserved ports, and logs that outlast a failure.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "support/ports.h"
#include "support/process.h"

namespace swarm::test {
namespace {

// Returns the errno of listening on the port, or 0 on success.
int ListenError(int port, int reuse) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  const bool listens =
      bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 && listen(fd, 1) == 0;
  const int error = listens ? 0 : errno;
  close(fd);
  return error;
}

TEST(FreePortTest, StaysReservedWhileItsServerRestarts) {
  const int port = FreePort();
  for (int start = 0; start < 2; ++start) {
    EXPECT_EQ(ListenError(port, 0), EADDRINUSE);
    EXPECT_EQ(ListenError(port, 1), 0);
  }
}

// Among 500 random ports, two would nearly always be equal.
TEST(FreePortTest, IsNeverGivenTwice) {
  std::set<int> ports;
  for (int count = 0; count < 500; ++count) ASSERT_TRUE(ports.insert(FreePort()).second);
}

TEST(ProcessTest, ItsLogOutlastsItsFolder) {
  const TemporaryFolder kept;
  setenv("SWARM_TEST_LOGS", kept.path().c_str(), 1);
  std::string name;
  {
    const TemporaryFolder folder;
    name = std::filesystem::path(folder.path()).filename();
    EXPECT_EQ(Process({"echo", "last words"}, folder / "node.log").Wait(), 0);
  }
  unsetenv("SWARM_TEST_LOGS");
  EXPECT_EQ(ReadText(kept / ("ProcessTest.ItsLogOutlastsItsFolder/" + name + "/node.log")),
            "last words\n");
}

}  // namespace
}  // namespace swarm::test
