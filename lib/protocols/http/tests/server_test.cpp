#include "http/server.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <mutex>

#include "kit/http.h"
#include "runtime/production.h"

namespace swarm::http {
namespace {

using testing::HasSubstr;

class HttpServerTest : public testing::Test {
 protected:
  HttpServerTest() : address_(server_.Listen("127.0.0.1:0").value()) {}
  ~HttpServerTest() override { server_.Stop(); }

  Result<http::Reply> Ask(http::Request request) {
    request.url = "http://" + address_ + request.url;
    if (request.method.empty()) request.method = "GET";
    std::promise<Result<http::Reply>> promise;
    client_->Send(std::move(request),
                  [&promise](Result<http::Reply> reply) { promise.set_value(std::move(reply)); });
    return promise.get_future().get();
  }
  // Opens a raw connection to the server.
  int Connect() const { return Connect(address_); }
  static int Connect(const std::string& address) {
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    to.sin_port =
        htons(static_cast<std::uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))));
    EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
    return fd;
  }
  static void Say(int fd, const std::string& text) {
    EXPECT_EQ(write(fd, text.data(), text.size()), static_cast<ssize_t>(text.size()));
  }
  static std::string ReadAll(int fd) {
    std::string out;
    char bytes[4096];
    for (ssize_t got = 0; (got = read(fd, bytes, sizeof bytes)) > 0;)
      out.append(bytes, static_cast<std::size_t>(got));
    return out;
  }

  void Handle(const std::shared_ptr<Exchange>& exchange) {
    const ServerRequest& request = exchange->request();
    if (request.path == "/dropped") return;
    if (request.path == "/large") return exchange->Reply({200, std::string(16 << 20, 'x')});
    if (request.path == "/other-stream") return exchange->Begin({});
    if (request.path == "/stream") {
      exchange->OnGone([this] { gone_.set_value(); });
      exchange->Begin({});
      exchange->Write("one ", [exchange](bool) { exchange->Write("two", [](bool) {}); });
      const std::lock_guard lock(mutex_);
      stream_ = exchange;
      return;
    }
    if (request.path == "/end") {
      const std::lock_guard lock(mutex_);
      stream_->End();
      stream_.reset();
    }
    exchange->Reply({200, request.method + " " + request.path + " " +
                              std::string(request.Query("a")) + " " + request.body});
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime({.threads = 1});
  const std::unique_ptr<http::Transport> client_ = http::MakeTransport(*runtime_, {});
  std::mutex mutex_;
  std::shared_ptr<Exchange> stream_;
  std::promise<void> gone_;
  Server server_{
      *runtime_,
      {.name = "test",
       .handler = [this](const std::shared_ptr<Exchange>& exchange) { Handle(exchange); },
       .limits = {.clients = 8, .streams = 1, .body = 1000}}};
  const std::string address_;
};

TEST_F(HttpServerTest, AnswersRequests) {
  const auto reply = Ask({.method = "PUT", .url = "/a%20b?a=1%2b1&b", .headers = {}, .body = "hi"});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->body, "PUT /a b 1+1 hi");
  EXPECT_EQ(reply->headers.at("content-type"), "text/plain; charset=utf-8");
}

TEST_F(HttpServerTest, RefusesWhatIsWrongOrTooLarge) {
  EXPECT_EQ(
      Ask({.method = "PUT", .url = "/", .headers = {}, .body = std::string(2000, 'x')})->status,
      413);
  EXPECT_EQ(Ask({.method = "", .url = "/%zz", .headers = {}, .body = ""})->status, 400);
  EXPECT_FALSE(Ask({.method = "", .url = "/dropped", .headers = {}, .body = ""}).ok());
}

TEST_F(HttpServerTest, AnswersInPieces) {
  const int fd = Connect();
  Say(fd, "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n");
  std::string text;
  char byte = 0;
  while (!text.ends_with("two") && read(fd, &byte, 1) == 1) text += byte;
  EXPECT_TRUE(Ask({.method = "", .url = "/end", .headers = {}, .body = ""}).ok());
  EXPECT_THAT(text + ReadAll(fd), HasSubstr("4\r\none \r\n3\r\ntwo\r\n0\r\n\r\n"));
  close(fd);
}

TEST_F(HttpServerTest, NoticesThatAStreamsClientHasDisconnected) {
  const int fd = Connect();
  Say(fd, "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n");
  char byte = 0;
  EXPECT_EQ(read(fd, &byte, 1), 1);
  close(fd);
  gone_.get_future().wait();
  const std::lock_guard lock(mutex_);
  stream_.reset();
}

// Neither half a request nor an answer that nobody reads keeps others waiting.
TEST_F(HttpServerTest, SlowClientsHoldUpNobody) {
  std::vector<int> slow;
  for (int i = 0; i < 3; ++i) {
    slow.push_back(Connect());
    Say(slow.back(), "GET /large HTTP/1.1\r\nHost: a\r\n\r\n");
    slow.push_back(Connect());
    Say(slow.back(), "GET /wait");
  }
  const auto reply = Ask({.method = "", .url = "/quick", .headers = {}, .body = ""});
  ASSERT_TRUE(reply.ok()) << reply.status();
  EXPECT_EQ(reply->body, "GET /quick  ");
  for (const int fd : slow) close(fd);
}

TEST_F(HttpServerTest, TheClientLimitEvictsTheOldestIdleClientButNoStream) {
  const int stream = Connect();
  Say(stream, "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n");
  std::string text;
  char byte = 0;
  while (!text.ends_with("two") && read(stream, &byte, 1) == 1) text += byte;
  std::vector<int> idle(8);
  for (int& fd : idle) fd = Connect();
  EXPECT_TRUE(Ask({.method = "", .url = "/end", .headers = {}, .body = ""}).ok());
  EXPECT_EQ(ReadAll(idle[0]), "");
  Say(idle[1], "GET /next HTTP/1.0\r\n\r\n");
  EXPECT_THAT(ReadAll(idle[1]), HasSubstr("GET /next"));
  EXPECT_EQ(ReadAll(stream), "\r\n0\r\n\r\n");
  for (const int fd : idle) close(fd);
  close(stream);
}

TEST_F(HttpServerTest, ANewDeadlineReplacesALongerOrShorterDeadline) {
  using std::chrono::milliseconds;
  // Returns how long the server keeps the connection of a client that sends `text`.
  const auto kept = [this](milliseconds idle, milliseconds request, const std::string& text) {
    Server server{
        *runtime_,
        {.name = "test",
         .handler = [](const std::shared_ptr<Exchange>& exchange) { exchange->Reply({}); },
         .limits = {.idle = idle, .request = request}}};
    const SteadyTime begun = runtime_->clock().SteadyNow();
    const int fd = Connect(server.Listen("127.0.0.1:0").value());
    Say(fd, text);
    ReadAll(fd);
    close(fd);
    server.Stop();
    return runtime_->clock().SteadyNow() - begun;
  };
  EXPECT_GE(kept(std::chrono::hours(1), milliseconds(20), "GET /wait"), milliseconds(20));
  EXPECT_GE(kept(milliseconds(100), milliseconds(20), "GET / HTTP/1.1\r\nHost: a\r\n\r\n"),
            milliseconds(100));
}

TEST_F(HttpServerTest, AStreamBeyondTheLimitIsRefused) {
  const int fd = Connect();
  Say(fd, "GET /stream HTTP/1.1\r\nHost: a\r\n\r\n");
  char byte = 0;
  EXPECT_EQ(read(fd, &byte, 1), 1);
  EXPECT_EQ(Ask({.method = "", .url = "/other-stream", .headers = {}, .body = ""})->status, 503);
  EXPECT_TRUE(Ask({.method = "", .url = "/end", .headers = {}, .body = ""}).ok());
  EXPECT_THAT(ReadAll(fd), testing::EndsWith("0\r\n\r\n"));
  close(fd);
}

TEST_F(HttpServerTest, SaysWhatIsWrongWithAnAddress) {
  EXPECT_THAT(server_.Listen(address_).status().message(), HasSubstr(address_ + ": Address"));
  EXPECT_THAT(server_.Listen("127.0.0.1").status().message(), HasSubstr("\"127.0.0.1\""));
  EXPECT_THAT(server_.Listen("127.0.0.1:0", {.certificate = "/no/file", .key = "", .authority = ""})
                  .status()
                  .message(),
              HasSubstr("certificate in \"/no/file\""));
}

TEST(MessageTest, ATargetHasPathAndQuery) {
  ServerRequest request;
  ASSERT_TRUE(ReadTarget("/a%20b+c?x=a+b%2Bc&&flag&x=2", &request));
  EXPECT_EQ(request.path, "/a b+c");
  EXPECT_EQ(request.Query("x"), "a b+c");
  EXPECT_EQ(request.query.count("x"), 2U);
  EXPECT_EQ(request.query.size(), 3U);
  for (const char* wrong : {"", "info", "/a%2", "/a%zz", "/a?b=%"}) {
    EXPECT_FALSE(ReadTarget(wrong, &request)) << wrong;
  }
}

TEST(MessageTest, RecognisesLoopbackAddresses) {
  for (const char* address : {"127.0.0.1:1", "localhost:1", "[::1]:1", "127.9.9.9", "localhost"})
    EXPECT_TRUE(IsLoopback(address)) << address;
  for (const char* address :
       {"0.0.0.0:1", ":1", "", "10.0.0.1:1", "[::]:1", "127.0.0.1.evil.org:1"})
    EXPECT_FALSE(IsLoopback(address)) << address;
}

TEST(MessageTest, RecognisesCrossSiteRequests) {
  const auto with = [](std::map<std::string, std::string, std::less<>> headers) {
    ServerRequest request;
    request.headers = std::move(headers);
    return IsCrossSite(request);
  };
  EXPECT_FALSE(with({{"host", "localhost:1"}}));
  EXPECT_FALSE(with({{"host", "localhost:1"}, {"origin", "http://localhost:1"}}));
  EXPECT_FALSE(with({{"host", "localhost:1"}, {"sec-fetch-site", "same-origin"}}));
  EXPECT_TRUE(with({{"host", "localhost:1"}, {"origin", "http://localhost:2"}}));
  EXPECT_TRUE(with({{"host", "localhost:1"}, {"origin", "null"}}));
  EXPECT_TRUE(with({{"host", "localhost:1"}, {"sec-fetch-site", "cross-site"}}));
}

}  // namespace
}  // namespace swarm::http
