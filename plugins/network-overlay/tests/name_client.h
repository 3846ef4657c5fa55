// A DNS client that queries a name server on loopback. As with a task, its address identifies it.
#pragma once

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <resolv.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <cstdint>
#include <string>
#include <vector>

#include "dns/message.h"

namespace swarm::network_overlay {

inline sockaddr_in Loopback(const std::string& address, std::uint16_t port) {
  sockaddr_in out{};
  out.sin_family = AF_INET;
  out.sin_port = htons(port);
  EXPECT_EQ(inet_pton(AF_INET, address.c_str(), &out.sin_addr), 1);
  return out;
}

// Returns a socket of `type` bound to `address`, or -1 if the port is taken. Port 0 picks a free
// port.
inline int BindTo(int type, const std::string& address, std::uint16_t port = 0) {
  const int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
  EXPECT_GE(fd, 0);
  const int yes = 1;
  if (type == SOCK_STREAM) setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  const timeval patience{20, 0};
  EXPECT_EQ(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
  const sockaddr_in to = Loopback(address, port);
  if (bind(fd, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0) return fd;
  close(fd);
  return -1;
}

inline std::uint16_t PortOf(int fd) {
  sockaddr_in own{};
  socklen_t size = sizeof own;
  EXPECT_EQ(getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size), 0);
  return ntohs(own.sin_port);
}

inline std::string MakeQuery(const std::string& name, dns::Type type = dns::Type::kAddress,
                             std::uint16_t udp_limit = 0) {
  std::string out(512, '\0');
  const int size =
      res_mkquery(ns_o_query, name.c_str(), ns_c_in, static_cast<int>(type), nullptr, 0, nullptr,
                  reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(out.size()));
  EXPECT_GT(size, 0);
  out.resize(static_cast<std::size_t>(size));
  if (udp_limit == 0) return out;
  out[11] = 1;
  const char options[] = {
      0, 0, 41, static_cast<char>(udp_limit >> 8), static_cast<char>(udp_limit & 0xFF), 0, 0, 0,
      0, 0, 0};
  return out.append(options, sizeof options);
}

// A parsed answer.
struct ParsedAnswer {
  dns::Outcome outcome = dns::Outcome::kOk;
  bool truncated = false;
  std::vector<std::string> data;  // addresses and names
  std::uint32_t seconds = 0;
  std::string message;
};

inline ParsedAnswer ParseAnswer(const std::string& message) {
  ParsedAnswer parsed_answer;
  parsed_answer.message = message;
  const auto* begin = reinterpret_cast<const unsigned char*>(message.data());
  const auto* end = begin + message.size();
  const auto head = dns::ReadHead(message);
  ns_msg parsed{};
  if (!head || !head->is_answer || ns_initparse(begin, static_cast<int>(message.size()), &parsed)) {
    ADD_FAILURE() << "no answer: " << testing::PrintToString(message);
    return parsed_answer;
  }
  parsed_answer.outcome = head->outcome;
  parsed_answer.truncated = head->truncated;
  for (int i = 0; i < ns_msg_count(parsed, ns_s_an); ++i) {
    ns_rr record{};
    EXPECT_EQ(ns_parserr(&parsed, ns_s_an, i, &record), 0);
    parsed_answer.seconds = ns_rr_ttl(record);
    char text[NS_MAXDNAME] = "";
    if (ns_rr_type(record) == ns_t_a) {
      inet_ntop(AF_INET, ns_rr_rdata(record), text, sizeof text);
    } else {
      EXPECT_GT(dn_expand(begin, end, ns_rr_rdata(record), text, sizeof text), 0);
    }
    parsed_answer.data.emplace_back(text);
  }
  return parsed_answer;
}

class NameClient {
 public:
  // `address` is the task's address.
  NameClient(std::string address, sockaddr_in by_udp, sockaddr_in by_tcp)
      : address_(std::move(address)), by_tcp_(by_tcp), udp_(BindTo(SOCK_DGRAM, address_)) {
    EXPECT_EQ(connect(udp_, reinterpret_cast<const sockaddr*>(&by_udp), sizeof by_udp), 0);
  }
  ~NameClient() { close(udp_); }
  NameClient(const NameClient&) = delete;
  NameClient& operator=(const NameClient&) = delete;

  void Send(const std::string& message) const {
    EXPECT_EQ(send(udp_, message.data(), message.size(), 0), static_cast<ssize_t>(message.size()));
  }
  ParsedAnswer Receive() const {
    std::string answer(dns::kLargestMessage, '\0');
    const ssize_t size = recv(udp_, answer.data(), answer.size(), 0);
    EXPECT_GT(size, 0) << "the name server is silent";
    answer.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    return ParseAnswer(answer);
  }
  ParsedAnswer Ask(const std::string& name, dns::Type type = dns::Type::kAddress,
                   std::uint16_t udp_limit = 0) const {
    const std::string query = MakeQuery(name, type, udp_limit);
    Send(query);
    ParsedAnswer parsed_answer = Receive();
    EXPECT_EQ(parsed_answer.message.substr(0, 2), query.substr(0, 2));
    return parsed_answer;
  }
  ParsedAnswer AskByTcp(const std::string& name, dns::Type type = dns::Type::kAddress) const {
    const int fd = BindTo(SOCK_STREAM, address_);
    EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&by_tcp_), sizeof by_tcp_), 0);
    const std::string query = MakeQuery(name, type);
    const std::string whole = std::string{0, static_cast<char>(query.size())} + query;
    EXPECT_EQ(write(fd, whole.data(), whole.size()), static_cast<ssize_t>(whole.size()));
    unsigned char size[2] = {};
    EXPECT_EQ(recv(fd, size, 2, MSG_WAITALL), 2);
    std::string answer(static_cast<std::size_t>(size[0] << 8 | size[1]), '\0');
    EXPECT_EQ(recv(fd, answer.data(), answer.size(), MSG_WAITALL),
              static_cast<ssize_t>(answer.size()));
    close(fd);
    return ParseAnswer(answer);
  }

 private:
  const std::string address_;
  const sockaddr_in by_tcp_;
  const int udp_;
};

}  // namespace swarm::network_overlay
