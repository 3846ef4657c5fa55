// Lists of kernel objects, read whole.
#pragma once

#include <cerrno>
#include <string>
#include <utility>
#include <vector>

#include "errors.h"
#include "netlink.h"

namespace swarm::links {

// Reads a list, and retries if the list changed meanwhile. `ask` builds the request, and `read`
// appends the content of one reply. `what` describes the action for errors: "list interfaces".
template <class T, class Ask, class Read>
Result<std::vector<T>> Dump(NetlinkSocket& socket, const char* what, Ask ask, Read read) {
  int error = EAGAIN;
  for (int attempt = 0; attempt < 20 && error == EAGAIN; ++attempt) {
    std::vector<T> out;
    NetlinkMessage message = ask();
    error = socket.Ask(message, [&](nlmsghdr* answer) { read(answer, out); });
    if (error == 0) return out;
  }
  return KernelError(error, what);
}

}  // namespace swarm::links
