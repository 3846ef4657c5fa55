// Takes questions by UDP and TCP, and carries the answers back. Knows nothing of names.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <functional>
#include <memory>
#include <string>

#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::network_overlay {

struct NameQuery {
  std::string message;
  std::string asker;  // address
  bool by_tcp = false;
  // Takes one answer. Without one, the asker hears nothing.
  Function<void(std::string)> answer;
};

// Everything here runs on the thread of the sockets. A handler outlives it.
using NameHandler = std::function<void(NameQuery)>;

class NameListener {
 public:
  virtual ~NameListener() = default;
  // Takes no more questions. Those that were taken may still be answered.
  virtual void Close() = 0;
};

std::shared_ptr<NameListener> ListenByUdp(boost::asio::ip::udp::socket socket,
                                          const NameHandler& handler);
std::shared_ptr<NameListener> ListenByTcp(boost::asio::ip::tcp::acceptor acceptor,
                                          const Clock& clock, Logger log,
                                          const NameHandler& handler);

// Messages on a stream: two bytes with the length, then the message. `done(whether it worked)` must
// keep the stream and `message` alive.
void ReadMessage(boost::asio::ip::tcp::socket& stream, std::string& message,
                 Function<void(bool)> done);
void WriteMessage(boost::asio::ip::tcp::socket& stream, std::string message,
                  Function<void(bool)> done);

}  // namespace swarm::network_overlay
