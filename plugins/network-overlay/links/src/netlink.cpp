#include "netlink.h"

#include <netlink/attr.h>
#include <netlink/handlers.h>
#include <netlink/socket.h>

#include <array>
#include <cerrno>
#include <cstdio>

namespace swarm::links {
namespace {

struct Exchange {
  absl::FunctionRef<void(nlmsghdr*)> on_answer;
  bool done = false;
  bool interrupted = false;  // the list changed while it was read
  int error = 0;
};

int OnAnswer(nl_msg* message, void* data) {
  static_cast<Exchange*>(data)->on_answer(nlmsg_hdr(message));
  return NL_OK;
}

int OnEnd(nl_msg* /*message*/, void* data) {
  static_cast<Exchange*>(data)->done = true;
  return NL_OK;
}

int OnInterrupted(nl_msg* /*message*/, void* data) {
  static_cast<Exchange*>(data)->interrupted = true;
  return NL_OK;
}

int OnRefusal(sockaddr_nl* /*peer*/, nlmsgerr* error, void* data) {
  auto* exchange = static_cast<Exchange*>(data);
  exchange->done = true;
  exchange->error = -error->error;
  return NL_STOP;
}

}  // namespace

bool NetlinkMessage::PutMac(int attribute, const std::string& mac) {
  std::array<unsigned, 6> parts{};
  int read = 0;
  if (std::sscanf(mac.c_str(), "%2x:%2x:%2x:%2x:%2x:%2x%n", &parts[0], &parts[1], &parts[2],
                  &parts[3], &parts[4], &parts[5], &read) != 6 ||
      static_cast<std::size_t>(read) != mac.size()) {
    return false;
  }
  std::array<std::uint8_t, 6> bytes{};
  for (std::size_t i = 0; i < parts.size(); ++i) bytes[i] = static_cast<std::uint8_t>(parts[i]);
  Put(attribute, bytes.data(), bytes.size());
  return true;
}

base::IpAddress AddressIn(const nlattr* attribute) {
  const int size = attribute ? nla_len(attribute) : 0;
  if (size != 4 && size != 16) return {};
  return base::IpAddress::FromBytes(nla_data(attribute), size == 16);
}

std::string MacText(const nlattr* attribute) {
  if (!attribute || nla_len(attribute) != 6) return {};
  const auto* bytes = static_cast<const std::uint8_t*>(nla_data(attribute));
  std::array<char, 18> text{};
  std::snprintf(text.data(), text.size(), "%02x:%02x:%02x:%02x:%02x:%02x", bytes[0], bytes[1],
                bytes[2], bytes[3], bytes[4], bytes[5]);
  return text.data();
}

std::unique_ptr<NetlinkSocket> NetlinkSocket::Open(int protocol) {
  nl_sock* socket = nl_socket_alloc();
  if (!socket) return nullptr;
  std::unique_ptr<NetlinkSocket> out(new NetlinkSocket(socket));
  if (nl_connect(socket, protocol) < 0) return nullptr;
  nl_socket_enable_msg_peek(socket);
  return out;
}

int NetlinkSocket::Ask(NetlinkMessage& message, absl::FunctionRef<void(nlmsghdr*)> on_answer) {
  Exchange exchange{on_answer};
  const std::unique_ptr<nl_cb, decltype(&nl_cb_put)> callbacks(nl_cb_alloc(NL_CB_DEFAULT),
                                                               &nl_cb_put);
  if (!callbacks) return ENOMEM;
  nl_cb_set(callbacks.get(), NL_CB_VALID, NL_CB_CUSTOM, &OnAnswer, &exchange);
  nl_cb_set(callbacks.get(), NL_CB_FINISH, NL_CB_CUSTOM, &OnEnd, &exchange);
  nl_cb_set(callbacks.get(), NL_CB_ACK, NL_CB_CUSTOM, &OnEnd, &exchange);
  nl_cb_set(callbacks.get(), NL_CB_DUMP_INTR, NL_CB_CUSTOM, &OnInterrupted, &exchange);
  nl_cb_err(callbacks.get(), NL_CB_CUSTOM, &OnRefusal, &exchange);
  if (nl_send_auto(socket_.get(), message.get()) < 0) return errno != 0 ? errno : EIO;
  while (!exchange.done) {
    if (nl_recvmsgs(socket_.get(), callbacks.get()) < 0 && !exchange.done) return EIO;
  }
  return exchange.error != 0 ? exchange.error : exchange.interrupted ? EAGAIN : 0;
}

}  // namespace swarm::links
