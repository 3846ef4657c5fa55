#include "access/local_socket.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "rpc/network.h"

namespace swarm::ctl {

base::Fd ConnectToSocket(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return {};
  path.copy(address.sun_path, path.size());
  base::Fd fd(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd && connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    fd.Reset();
  return fd;
}

bool AcceptsPlaintext(const std::string& path) {
  constexpr int kOfferTimeoutMilliseconds = 50;
  // Close the sending side without sending anything. A swarmd that accepts plaintext answers that
  // with kPlaintextOffer.
  const base::Fd fd = ConnectToSocket(path);
  pollfd readable{fd.get(), POLLIN, 0};
  if (!fd || shutdown(fd.get(), SHUT_WR) != 0 || poll(&readable, 1, kOfferTimeoutMilliseconds) != 1)
    return false;
  std::string answer(rpc::kPlaintextOffer.size(), '\0');
  return read(fd.get(), answer.data(), answer.size()) > 0 && answer == rpc::kPlaintextOffer;
}

}  // namespace swarm::ctl
