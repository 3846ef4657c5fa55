// One client of the server: reads a request, has it answered, and reads the next.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>

#include "base/connection_limit.h"
#include "http/server.h"
#include "http/wire.h"
#include "sockets.h"

namespace swarm::http {

class Connection;

// What the connections of one server share. Threading: [io].
struct ServerState {
  ServerState(ServerOptions given, const Clock& given_clock);

  const Clock& clock;
  const ServerOptions options;
  const std::shared_ptr<Sockets> sockets = Sockets::Make();
  base::ConnectionLimit clients;
  // The pending handshakes on the listeners that require a certificate.
  base::ConnectionLimit handshakes;
  std::size_t streams = 0;  // the number of responses that are being streamed
  bool accepting = true;
  std::unordered_set<std::shared_ptr<Connection>> connections;
};

// Threading: [io].
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(ServerState& server, std::shared_ptr<AcceptedStream> stream, std::string host);

  // `tls` is the listener's TLS configuration.
  void Start(const ServerTls& tls);
  void Close();
  // Closes the connection if it has had a response, and no byte of the next request has come.
  void CloseIfIdle();

 private:
  class Handle;
  class ExchangeImpl;
  using Step = void (Connection::*)();
  struct Piece {
    std::string bytes;
    Function<void(bool)> done;
  };

  // Closes the connection after this time. It replaces the limit that was set before.
  void SetDeadline(std::optional<Duration> limit);
  void SetTimer(Duration delay);
  void CloseIfLate();
  // These close the connection if they fail, and otherwise go on with `next`.
  void Receive(Step next);
  void Send(std::string bytes, Step next);
  void Finish();
  // Removes this connection from the server.
  void Detach();

  void Identify(const ServerTls& tls);
  void ReadRequest();
  void ReadHead();
  void ApplyRoute(const Route& route);
  void BeginBody();
  void ReadBody();
  void CallHandler();
  void ReadPiece(Function<void(Result<std::string>)> done);
  void Refuse(int status, const std::string& why);
  void RefuseLargeBody();

  void Reply(const Response& response);
  void BeginStream(const Response& head, bool duplex);
  void WatchForEnd();
  void WriteNextPiece();
  void OnPieceWritten();

  ServerState& server_;
  const Limits& limits_;
  const std::string host_;
  std::shared_ptr<AcceptedStream> stream_;  // null once it is closed or handed over
  base::ConnectionLimit::Ticket ticket_;
  std::optional<SteadyTime> deadline_;
  std::unique_ptr<Timer> timer_;  // fires at or before `deadline_`
  SteadyTime timer_due_;
  std::string input_;
  std::unique_ptr<Parser> parser_;
  std::shared_ptr<ServerRequest> request_;  // null once the whole response is sent
  bool idle_ = false;                       // no byte of the request has come
  bool answered_ = false;                   // an earlier request has had its response
  bool stream_body_ = false;                // see Route::stream_body
  Function<void()> on_gone_;

  // These belong to a streamed response.
  enum class End : unsigned char { kNotYet, kWhole, kAborted };
  bool streaming_ = false;
  bool duplex_ = false;
  End end_ = End::kNotYet;
  std::deque<Piece> pieces_;  // the first one is being written
};

}  // namespace swarm::http
