#include "tls/dial.h"

#include <gtest/gtest.h>
#include <netinet/tcp.h>
#include <poll.h>

#include <future>
#include <list>
#include <vector>

namespace swarm::tls {
namespace {

using boost::asio::ip::tcp;

class DialTest : public testing::Test {
 protected:
  tcp::endpoint Refusing() {
    listeners_.emplace_back(io_.context(), tcp::v4())
        .bind({boost::asio::ip::address_v4::loopback(), 0});
    return Last();
  }
  tcp::endpoint Listening(int backlog = 8) {
    Refusing();
    listeners_.back().listen(backlog);
    return Last();
  }
  // Returns an address that never answers: the kernel drops packets for a listener whose queue is
  // full.
  tcp::endpoint Silent() {
    fillers_.emplace_back(io_.context()).connect(Listening(0));
    pollfd queued{listeners_.back().native_handle(), POLLIN, 0};
    EXPECT_EQ(poll(&queued, 1, 60'000), 1);
    return Last();
  }
  tcp::endpoint Last() const { return listeners_.back().local_endpoint(); }

  // Returns the address that was reached.
  Result<tcp::endpoint> Dial(const std::vector<tcp::endpoint>& addresses,
                             Duration timeout = std::chrono::seconds(60)) {
    std::promise<Result<Fd>> done;
    std::shared_ptr<void> attempt;
    io_.RunAndWait([&] {
      attempt = Connect(io_, addresses, timeout,
                        [&done](Result<Fd> socket) { done.set_value(std::move(socket)); });
    });
    Result<Fd> socket = done.get_future().get();
    io_.RunAndWait([&] { attempt.reset(); });
    if (!socket.ok()) return socket.status();
    return tcp::socket(io_.context(), tcp::v4(), socket->Release()).remote_endpoint();
  }

 private:
  IoThread io_;
  std::list<tcp::acceptor> listeners_;
  std::list<tcp::socket> fillers_;
};

TEST(ListenTest, OnlyANonLoopbackListenerLimitsTheSegmentSize) {
  const auto segment_size = [](const std::string& host) {
    const Result<Fd> listener = ListenTcp({host, "0"});
    int size = 0;
    socklen_t length = sizeof size;
    getsockopt(listener->get(), IPPROTO_TCP, TCP_MAXSEG, &size, &length);
    return size;
  };
  EXPECT_EQ(segment_size("0.0.0.0"), 1220);
  EXPECT_NE(segment_size("127.0.0.1"), 1220);
}

TEST_F(DialTest, SilentAndRefusingAddressesArePassedOver) {
  const tcp::endpoint working = Listening();
  const auto reached = Dial({Silent(), Refusing(), Silent(), working, Listening()});
  ASSERT_TRUE(reached.ok()) << reached.status();
  EXPECT_EQ(*reached, working);
}

TEST_F(DialTest, ASilentAddressIsAwaitedAfterTheOthersHaveRefused) {
  EXPECT_EQ(Dial({Silent(), Refusing()}, std::chrono::milliseconds(600)).status().message(),
            "no answer in time");
}

TEST_F(DialTest, ReportsConnectionRefusedIfAllAddressesRefuse) {
  EXPECT_EQ(Dial({Refusing(), Refusing()}).status().cause(), CauseOfErrno(ECONNREFUSED));
}

}  // namespace
}  // namespace swarm::tls
