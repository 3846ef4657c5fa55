// The HTTP server on a unix socket, set up as for Docker's API.
#include "http/server.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <thread>

#include "base/fd.h"
#include "http/stream.h"
#include "kit/http.h"
#include "runtime/production.h"

namespace swarm::http {
namespace {

class LocalServerTest : public testing::Test {
 protected:
  LocalServerTest() {
    char name[] = "/tmp/http.XXXXXX";
    folder_ = mkdtemp(name);
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const sockaddr_un address = Address();
    EXPECT_EQ(bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(listen(listener, SOMAXCONN), 0);
    server_.Listen(listener);
  }
  ~LocalServerTest() override {
    server_.Stop();
    std::filesystem::remove_all(folder_);
  }

  std::string Path() const { return folder_ + "/s.sock"; }
  sockaddr_un Address() const {
    sockaddr_un out{};
    out.sun_family = AF_UNIX;
    Path().copy(out.sun_path, sizeof out.sun_path - 1);
    return out;
  }
  Result<http::Reply> Ask(http::Request request) {
    request.socket = Path();
    if (request.method.empty()) request.method = "GET";
    std::promise<Result<http::Reply>> promise;
    client_->Send(std::move(request),
                  [&promise](Result<http::Reply> reply) { promise.set_value(std::move(reply)); });
    return promise.get_future().get();
  }
  // Opens a raw connection to the server.
  int Connect() const {
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const sockaddr_un address = Address();
    EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    return fd;
  }
  static std::string ReadUntil(int fd, const std::string& end) {
    std::string out;
    char byte = 0;
    while (!out.ends_with(end) && read(fd, &byte, 1) == 1) out += byte;
    return out;
  }

  base::Fd Say(const std::string& bytes) const {
    base::Fd fd(Connect());
    EXPECT_TRUE(base::WriteAll(fd.get(), bytes));
    return fd;
  }

  void Choose(ServerRequest& head, const std::function<void(Route)>& go) {
    if (head.path == "/unrouted") return;
    if (head.path == "/refused") return go({.refusal = Response{403, "no"}});
    if (head.path == "/old") head.path = "/new";
    if (head.path != "/taken") return go({});
    // The request is passed on to this server again.
    go({.take_over = [this](HandOver taken) {
      taken.head.target = "/relayed";
      const auto inner = std::make_shared<std::shared_ptr<Stream>>();
      *inner = taken.io.Dial({Path(), "", 0, {}}, [inner, taken](const Status& status) {
        EXPECT_TRUE(status.ok()) << status;
        Relay(taken.client, *inner, FormatRequestHead(taken.head) + taken.rest);
      });
    }});
  }

  void Handle(const std::shared_ptr<Exchange>& exchange) {
    const ServerRequest& request = exchange->request();
    if (request.path == "/stream") {
      exchange->OnGone([this] { gone_ = true; });
      exchange->Begin({200, "", "text/plain", {}});
      exchange->Write("one", [exchange](bool) { exchange->Write("two", [](bool) {}); });
      const std::lock_guard lock(mutex_);
      stream_ = exchange;
      return;
    }
    if (request.path == "/aborted") {
      exchange->Begin({});
      exchange->Write("half", [](bool) {});
      return exchange->Abort();
    }
    if (request.path == "/last") server_.StopAccepting();
    if (request.path == "/dropped") return;
    if (request.path == "/throws") throw std::runtime_error("a fault of the handler");
    if (request.path == "/large") {  // larger than a socket's buffer
      return exchange->Reply({200, std::string(16 << 20, 'x'), "text/plain", {}});
    }
    exchange->Reply(
        {200, request.method + " " + request.path + " " + request.body, "text/plain", {}});
  }

  std::string folder_;
  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::atomic<bool> gone_ = false;
  std::mutex mutex_;
  std::shared_ptr<Exchange> stream_;  // guarded by mutex_
  std::unique_ptr<http::Transport> client_ = http::MakeTransport(*runtime_, {});
  Server server_{*runtime_,
                 {.name = "test",
                  .handler = [this](const std::shared_ptr<Exchange>& e) { Handle(e); },
                  .router = [this](ServerRequest& head,
                                   const std::function<void(Route)>& go) { Choose(head, go); },
                  .limits = {.count_only_idle_clients = true,
                             .header = 64 << 10,
                             .body = 4 << 20,
                             .idle = std::chrono::seconds(2),
                             .request = std::chrono::seconds(1),
                             .response = std::chrono::seconds(1),
                             .piece = {}}}};
};

TEST_F(LocalServerTest, AnswersOneRequestAfterAnother) {
  for (const std::string path : {"/a", "/b"}) {
    const auto reply = Ask({"POST", "http://x" + path, {}, "body", ""});
    ASSERT_TRUE(reply.ok()) << reply.status();
    EXPECT_EQ(reply->status, 200);
    EXPECT_EQ(reply->body, "POST " + path + " body");
  }
  const int fd = Connect();
  const std::string two = "GET /a HTTP/1.1\r\nHost: x\r\n\r\nGET /b HTTP/1.1\r\nHost: x\r\n\r\n";
  ASSERT_EQ(write(fd, two.data(), two.size()), static_cast<ssize_t>(two.size()));
  EXPECT_NE(ReadUntil(fd, "GET /a ").find("200 OK"), std::string::npos);
  EXPECT_NE(ReadUntil(fd, "GET /b ").find("200 OK"), std::string::npos);
  close(fd);
}

TEST_F(LocalServerTest, ARequestThatIsTooLargeIsRefused) {
  const auto reply = Ask({"POST", "http://x/a", {}, std::string(5 << 20, 'x'), ""});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->status, 413);
  EXPECT_EQ(Ask({"GET", "http://x/a", {{"X-Long", std::string(70'000, 'x')}}, "", ""})->status,
            431);
}

TEST_F(LocalServerTest, ADroppedRequestClosesTheConnection) {
  EXPECT_EQ(Ask({"GET", "http://x/dropped", {}, "", ""}).status().code(), Code::kUnavailable);
}

TEST_F(LocalServerTest, AnExceptionEndsOnlyItsConnection) {
  EXPECT_EQ(Ask({"GET", "http://x/throws", {}, "", ""}).status().code(), Code::kUnavailable);
  EXPECT_EQ(Ask({"GET", "http://x/a", {}, "", ""})->status, 200);
}

// A client that stalls in its request, or reads nothing, is disconnected. Other clients get their
// answers meanwhile.
TEST_F(LocalServerTest, SlowAndHalfOpenClientsHoldUpNobody) {
  const std::string post = "POST /a HTTP/1.1\r\nHost: x\r\n";
  std::vector<int> slow;
  for (const std::string& begin : {
           std::string(),
           std::string("G"),
           std::string("GET /a HTTP/1.1\r\nHost: "),
           post + "Content-Length: 9\r\n\r\nhalf",
           post + "Transfer-Encoding: chunked\r\n\r\n5\r\nab",
           std::string("GET /large HTTP/1.1\r\nHost: x\r\n\r\n"),
       }) {
    for (int i = 0; i < 20; ++i) {
      slow.push_back(Connect());
      ASSERT_EQ(write(slow.back(), begin.data(), begin.size()), static_cast<ssize_t>(begin.size()));
    }
  }
  for (int i = 0; i < 50; ++i) {
    const auto reply = Ask({"GET", "http://x/a", {}, "", ""});
    ASSERT_TRUE(reply.ok()) << reply.status();
    EXPECT_EQ(reply->status, 200);
  }
  for (const int fd : slow) {
    pollfd closed{fd, 0, 0};
    EXPECT_EQ(poll(&closed, 1, -1), 1);
    EXPECT_TRUE(closed.revents & POLLHUP);
    close(fd);
  }
}

TEST_F(LocalServerTest, AStreamGoesOnUntilTheClientLeaves) {
  const int fd = Connect();
  const std::string get = "GET /stream HTTP/1.1\r\nHost: x\r\n\r\n";
  ASSERT_EQ(write(fd, get.data(), get.size()), static_cast<ssize_t>(get.size()));
  EXPECT_NE(ReadUntil(fd, "\r\n\r\n").find("Transfer-Encoding: chunked"), std::string::npos);
  EXPECT_EQ(ReadUntil(fd, "two\r\n"), "3\r\none\r\n3\r\ntwo\r\n");
  EXPECT_FALSE(gone_);
  close(fd);
  while (!gone_) std::this_thread::yield();
  const std::lock_guard lock(mutex_);
  stream_.reset();
}

TEST_F(LocalServerTest, AStreamEnds) {
  const int fd = Connect();
  const std::string get = "GET /stream HTTP/1.1\r\nHost: x\r\n\r\n";
  ASSERT_EQ(write(fd, get.data(), get.size()), static_cast<ssize_t>(get.size()));
  ReadUntil(fd, "two\r\n");
  {
    const std::lock_guard lock(mutex_);
    std::exchange(stream_, nullptr)->End();
  }
  EXPECT_EQ(ReadUntil(fd, "never"), "0\r\n\r\n");
  EXPECT_FALSE(gone_);
  close(fd);
}

TEST_F(LocalServerTest, AnAbortedStreamLacksItsLastChunk) {
  const base::Fd fd = Say("GET /aborted HTTP/1.1\r\n\r\n");
  EXPECT_TRUE(base::ReadAll(fd.get()).ends_with("\r\n\r\n4\r\nhalf\r\n"));
}

TEST_F(LocalServerTest, TheRouterChangesRefusesOrDropsARequest) {
  EXPECT_EQ(Ask({"GET", "http://x/old", {}, "", ""})->body, "GET /new ");
  const auto refused = Ask({"GET", "http://x/refused", {}, "", ""});
  EXPECT_EQ(refused->status, 403);
  EXPECT_EQ(refused->headers.at("connection"), "close");
  EXPECT_EQ(Ask({"GET", "http://x/unrouted", {}, "", ""}).status().code(), Code::kUnavailable);
}

TEST_F(LocalServerTest, AConnectionIsHandedOverWithTheBytesAfterItsHead) {
  const base::Fd fd = Say("PUT /taken HTTP/1.1\r\nContent-Length: 9\r\n\r\nfirst");
  ASSERT_TRUE(base::WriteAll(fd.get(), " end"));
  // The answer comes although the client has ended its side.
  shutdown(fd.get(), SHUT_WR);
  EXPECT_TRUE(base::ReadAll(fd.get()).ends_with("PUT /relayed first end"));
}

TEST_F(LocalServerTest, StopClosesConnectionsThatWereHandedOver) {
  const base::Fd fd = Say("GET /taken HTTP/1.1\r\n\r\n");
  EXPECT_NE(ReadUntil(fd.get(), "GET /relayed ").find("200 OK"), std::string::npos);
  server_.Stop();
  EXPECT_EQ(base::ReadAll(fd.get()), "");
}

TEST_F(LocalServerTest, AnswersExpectWith100Continue) {
  const base::Fd fd = Say("PUT /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n");
  EXPECT_EQ(ReadUntil(fd.get(), "\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
}

TEST_F(LocalServerTest, AfterStopAcceptingTheResponseIsTheLastOne) {
  const auto last = Ask({"GET", "http://x/last", {}, "", ""});
  EXPECT_EQ(last->body, "GET /last ");
  EXPECT_EQ(last->headers.at("connection"), "close");
  EXPECT_EQ(Ask({"GET", "http://x/a", {}, "", ""}).status().code(), Code::kUnavailable);
}

}  // namespace
}  // namespace swarm::http
