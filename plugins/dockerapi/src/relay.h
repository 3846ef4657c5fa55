// Carries bytes both ways between two streams: terminals, uploads and whatever else a client and a
// server say to each other after their headers.
#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/socket_base.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/stream_traits.hpp>
#include <functional>
#include <memory>
#include <string>
#include <utility>

namespace swarm::dockerapi {

// What a server closes when it stops.
class Closable {
 public:
  virtual ~Closable() = default;
  virtual void Close() = 0;
};

// Runs on the streams' thread, and lives until it has ended.
template <class Client, class Server = boost::asio::local::stream_protocol::socket>
class Relay final : public Closable, public std::enable_shared_from_this<Relay<Client, Server>> {
 public:
  // Tells the client that nothing follows, where its protocol has words for it.
  using Farewell = std::function<void(Client&, std::function<void()> done)>;
  // Tells the server that the client says no more, but still listens. Null: it is a plain socket.
  using Silence = std::function<void(Server&)>;

  Relay(Client client, Server server, Farewell farewell = nullptr, Silence silence = nullptr)
      : client_(std::move(client)),
        server_(std::move(server)),
        farewell_(std::move(farewell)),
        silence_(std::move(silence)) {}

  // Sends `to_client` and `to_server` first.
  void Begin(std::string to_client, std::string to_server) {
    WriteToServer(std::move(to_server));
    WriteToClient(std::move(to_client));
  }

  void Close() override {
    boost::system::error_code ignored;
    boost::beast::get_lowest_layer(client_).close(ignored);
    boost::beast::get_lowest_layer(server_).close(ignored);
  }

 private:
  using Error = boost::system::error_code;

  void WriteToServer(std::string bytes) {
    Write(server_, std::move(bytes), [](Relay& self) { self.ReadFromClient(); });
  }
  void WriteToClient(std::string bytes) {
    Write(client_, std::move(bytes), [](Relay& self) { self.ReadFromServer(); });
  }

  void ReadFromClient() {
    client_.async_read_some(boost::asio::buffer(from_client_),
                            [self = this->shared_from_this()](Error error, std::size_t size) {
                              if (!error) {
                                return self->WriteToServer({self->from_client_.data(), size});
                              }
                              // The answer may still be on its way.
                              self->EndToServer();
                            });
  }
  void EndToServer() {
    if (silence_) return silence_(server_);
    Error ignored;
    boost::beast::get_lowest_layer(server_).shutdown(boost::asio::socket_base::shutdown_send,
                                                     ignored);
  }
  void ReadFromServer() {
    server_.async_read_some(boost::asio::buffer(from_server_),
                            [self = this->shared_from_this()](Error error, std::size_t size) {
                              if (!error) {
                                return self->WriteToClient({self->from_server_.data(), size});
                              }
                              if (!self->farewell_) return self->Close();
                              self->farewell_(self->client_, [self] { self->Close(); });
                            });
  }

  template <class To, class Next>
  void Write(To& to, std::string bytes, Next next) {
    auto kept = std::make_shared<const std::string>(std::move(bytes));
    boost::asio::async_write(
        to, boost::asio::buffer(*kept),
        [self = this->shared_from_this(), kept, next](Error error, std::size_t) {
          if (error) return self->Close();
          next(*self);
        });
  }

  Client client_;
  Server server_;
  const Farewell farewell_;
  const Silence silence_;
  std::array<char, 16384> from_client_;
  std::array<char, 16384> from_server_;
};

}  // namespace swarm::dockerapi
