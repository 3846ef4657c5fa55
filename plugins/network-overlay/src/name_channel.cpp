#include "name_channel.h"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <string>

namespace swarm::network_overlay {
namespace {

// The other end counts as hung if it does not react within this time.
constexpr timeval kChannelTimeout{10, 0};
// Holds the changes of thousands of tasks, so that the sender need not wait.
constexpr int kChannelBytes = 4 << 20;

using HandoverFds = std::array<int, 4>;

// The first packet of a handover: one byte, with the descriptors.
struct FdPacket {
  FdPacket() {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }

  char byte = 0;
  iovec data{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(HandoverFds))> control{};
  msghdr header{};
};

}  // namespace

base::Fd AdoptNameChannel(int fd) {
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &kChannelTimeout, sizeof kChannelTimeout);
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &kChannelTimeout, sizeof kChannelTimeout);
  setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &kChannelBytes, sizeof kChannelBytes);
  return base::Fd(fd);
}

bool SendNameMessage(const base::Fd& channel, const NameMessage& message, int flags) {
  const std::string bytes = message.SerializeAsString();
  return TEMP_FAILURE_RETRY(send(channel.get(), bytes.data(), bytes.size(), flags | MSG_NOSIGNAL)) >
         0;
}

std::optional<NameMessage> ReceiveNameMessage(const base::Fd& channel, int flags) {
  ssize_t size = 0;
  // If the other end has died with unread packets, one ECONNRESET precedes the packets that it
  // sent.
  do {
    size = recv(channel.get(), nullptr, 0, flags | MSG_PEEK | MSG_TRUNC);
  } while (size < 0 && (errno == EINTR || errno == ECONNRESET));
  if (size < 0) return std::nullopt;
  std::string bytes(static_cast<std::size_t>(size), '\0');
  while (recv(channel.get(), bytes.data(), bytes.size(), MSG_DONTWAIT) < 0 && errno == ECONNRESET) {
  }
  NameMessage message;
  if (size > 0 && message.ParseFromString(bytes)) return message;
  errno = EPIPE;
  return std::nullopt;
}

bool SendHandover(const base::Fd& channel, const NameHandover& handover) {
  const HandoverFds fds{handover.udp.get(), handover.tcp.get(), handover.listener.get(),
                        handover.predecessor.get()};
  const std::size_t size = sizeof(int) * (handover.predecessor ? fds.size() : fds.size() - 1);
  FdPacket packet;
  cmsghdr* rights = CMSG_FIRSTHDR(&packet.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(size);
  std::memcpy(CMSG_DATA(rights), fds.data(), size);
  packet.header.msg_controllen = CMSG_SPACE(size);
  if (TEMP_FAILURE_RETRY(sendmsg(channel.get(), &packet.header, MSG_NOSIGNAL)) < 0) return false;
  for (const auto& [key, message] : handover.table) {
    if (!SendNameMessage(channel, message)) return false;
  }
  return SendNameMessage(channel, NameMessageOf(NameMessage::SYNC));
}

std::optional<NameHandover> ReceiveHandover(const base::Fd& channel) {
  FdPacket packet;
  if (TEMP_FAILURE_RETRY(recvmsg(channel.get(), &packet.header, MSG_CMSG_CLOEXEC)) <= 0) {
    return std::nullopt;
  }
  const cmsghdr* rights = CMSG_FIRSTHDR(&packet.header);
  if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS) return std::nullopt;
  HandoverFds fds{-1, -1, -1, -1};
  std::memcpy(fds.data(), CMSG_DATA(rights), rights->cmsg_len - CMSG_LEN(0));
  NameHandover out{base::Fd(fds[0]), base::Fd(fds[1]), base::Fd(fds[2]), base::Fd(fds[3]),
                   NameTable()};
  if (!out.listener) return std::nullopt;
  while (const auto message = ReceiveNameMessage(channel)) {
    if (message->kind() == NameMessage::SYNC) return out;
    UpdateNameTable(out.table, *message);
  }
  return std::nullopt;
}

}  // namespace swarm::network_overlay
