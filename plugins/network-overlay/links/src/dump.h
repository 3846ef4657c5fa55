// Lists of kernel objects, read whole.
#pragma once

#include <cerrno>
#include <string>
#include <utility>
#include <vector>

#include "errors.h"
#include "netlink.h"

namespace swarm::links {

// `what`: "list interfaces". `ask` makes the question, `read` appends what one answer tells. A list
// that changed while it was read is read again.
template <class T, class Ask, class Read>
Result<std::vector<T>> Dump(NetlinkSocket& socket, const char* what, Ask ask, Read read) {
  int error = EAGAIN;
  for (int attempt = 0; attempt < 20 && error == EAGAIN; ++attempt) {
    std::vector<T> out;
    NetlinkMessage message = ask();
    error = socket.Ask(message, [&](nlmsghdr* answer) { read(answer, out); });
    if (error == 0) return out;
  }
  return Refusal(error, what);
}

}  // namespace swarm::links
