// Asks other name servers, one after the other, until one of them answers.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "dns/message.h"
#include "name_server.h"
#include "swarm/function.h"

namespace swarm::network_overlay {

struct ForwardedQuestion {
  std::string message;
  dns::Question question;  // parsed from `message`
  std::vector<std::string> servers;
  bool by_tcp = false;
  NamespacePath from = {};
};

// Threading: the thread that runs `io`. Pending queries end when `io` is destroyed.
class NameForwarder {
 public:
  NameForwarder(boost::asio::io_context& io, NameServerOptions options);

  // `done` gets the answer, or nothing if no server gave one.
  void Ask(ForwardedQuestion question, Function<void(std::string)> done);

 private:
  class Inquiry;

  boost::asio::io_context& io_;
  const NameServerOptions options_;
  std::array<char, dns::kLargestMessage> receive_buffer_;  // buffer for one datagram
};

// Returns the first three servers in a file like /etc/resolv.conf.
std::vector<std::string> ReadNameServers(std::string_view resolv_conf);

}  // namespace swarm::network_overlay
