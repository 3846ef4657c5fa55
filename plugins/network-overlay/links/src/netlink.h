// Netlink requests and replies. Does not depend on the core, so small programs can use it.
#pragma once

#include <absl/functional/function_ref.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <type_traits>

#include "base/ip_address.h"

namespace swarm::links {

// Aborts the process if a message has outgrown its memory page, or if memory has run out. A message
// about one object always fits.
inline void MustFit(bool fits) {
  if (!fits) std::abort();
}

class NetlinkMessage {
 public:
  template <class Header>
  NetlinkMessage(int type, int flags, Header header)
      : message_(nlmsg_alloc_simple(type, flags), &nlmsg_free) {
    MustFit(message_ && nlmsg_append(message_.get(), &header, sizeof header, NLMSG_ALIGNTO) == 0);
  }

  void Put(int attribute, const void* data, std::size_t size) {
    MustFit(nla_put(message_.get(), attribute, static_cast<int>(size), data) == 0);
  }
  template <class Value>
    requires std::is_arithmetic_v<Value>
  void Put(int attribute, Value value) {
    Put(attribute, &value, sizeof value);
  }
  void PutText(int attribute, const std::string& text) {
    Put(attribute, text.c_str(), text.size() + 1);
  }
  void PutAddress(int attribute, const base::IpAddress& address) {
    Put(attribute, address.data(), address.size());
  }
  // Returns false unless `mac` has the form "02:42:0a:00:01:07".
  bool PutMac(int attribute, const std::string& mac);
  template <class Header>
  void PutHeader(Header header) {
    MustFit(nlmsg_append(message_.get(), &header, sizeof header, NLMSG_ALIGNTO) == 0);
  }
  void Nest(int attribute, absl::FunctionRef<void()> content) {
    nlattr* start = nla_nest_start(message_.get(), attribute);
    content();
    nla_nest_end(message_.get(), start);
  }

  nl_msg* get() { return message_.get(); }

 private:
  std::unique_ptr<nl_msg, decltype(&nlmsg_free)> message_;
};

class NetlinkSocket {
 public:
  // Opens a socket in the calling thread's namespace. Returns null and sets errno on failure.
  static std::unique_ptr<NetlinkSocket> Open(int protocol = NETLINK_ROUTE);

  // Returns the kernel's errno, or 0 for success. `on_answer` is called for each object returned.
  int Ask(NetlinkMessage& message, absl::FunctionRef<void(nlmsghdr*)> on_answer);
  int Ask(NetlinkMessage& message) {
    return Ask(message, [](nlmsghdr*) {});
  }

 private:
  explicit NetlinkSocket(nl_sock* socket) : socket_(socket, &nl_socket_free) {}

  std::unique_ptr<nl_sock, decltype(&nl_socket_free)> socket_;
};

std::string MacText(const nlattr* attribute);
// Returns the unspecified address if the attribute holds none.
base::IpAddress AddressIn(const nlattr* attribute);

}  // namespace swarm::links
