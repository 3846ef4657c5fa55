// A library for LD_PRELOAD that simulates a kernel without some nftables features. It renames a
// feature in the program's netlink messages, so that the kernel does not recognise it.
// KERNEL_WITHOUT lists the features: names of expressions, "timeout" and "bridge".
#include <linux/netlink.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <span>
#include <sstream>
#include <string>

namespace {

void HideFeature(const std::string& name, nlmsghdr* message) {
  constexpr int kNewRule = 0xa06;
  constexpr int kNewObject = 0xa12;
  constexpr char kBridgeFamily = 7;
  char& family = *static_cast<char*>(NLMSG_DATA(message));
  if (name == "bridge" && family == kBridgeFamily) family = 'x';
  const bool object = name == "timeout";
  if (message->nlmsg_type != (object ? kNewObject : kNewRule)) return;
  // The bytes to search for: the netlink attribute with the object's type, or the attribute with
  // the expression's name.
  const std::string known = object ? std::string{3, 0, 0, 0, 0, 7} : std::string{1, 0} + name;
  if (void* at = memmem(message, message->nlmsg_len, known.data(), known.size()))
    static_cast<char*>(at)[known.size() - 1] = 'x';
}

}  // namespace

extern "C" __attribute__((visibility("default"))) ssize_t sendmsg(int fd, const msghdr* message,
                                                                  int flags) {
  int protocol = 0;
  socklen_t size = sizeof protocol;
  getsockopt(fd, SOL_SOCKET, SO_PROTOCOL, &protocol, &size);
  const char* without = std::getenv("KERNEL_WITHOUT");
  std::istringstream names(protocol == NETLINK_NETFILTER && without != nullptr ? without : "");
  for (std::string name; names >> name;) {
    for (const iovec& part : std::span(message->msg_iov, message->msg_iovlen)) {
      std::size_t left = part.iov_len;
      for (auto* at = static_cast<nlmsghdr*>(part.iov_base); NLMSG_OK(at, left);
           at = NLMSG_NEXT(at, left))
        HideFeature(name, at);
    }
  }
  return syscall(SYS_sendmsg, fd, message, flags);
}
