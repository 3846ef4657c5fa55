// A connection to a server, optionally with TLS, on which the caller speaks HTTP itself. It is for
// requests that upgrade the connection to a raw byte stream. An ordinary request (Transfer) cannot
// hand its connection over.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/transfer.h"
#include "swarm/status.h"

namespace swarm::http {

// No function blocks. Threading: one thread at a time.
class RawConnection {
 public:
  // Uses the address, the TLS files and the connect timeout of `options`.
  explicit RawConnection(const TransferOptions& options);
  ~RawConnection();

  // Returns nothing while it is still connecting. Call it until it returns a status.
  std::optional<Status> Connect();
  // Returns -1 until the connection is established.
  int socket() const { return socket_; }
  // Returns how many bytes it has taken, or nothing if the connection is lost.
  std::optional<std::size_t> Send(std::string_view bytes);
  // Returns how many bytes it has put into `buffer`: 0 at the end, nothing if it has to wait.
  std::optional<std::size_t> Receive(std::string& buffer);

 private:
  struct Handles;
  const std::unique_ptr<Handles> curl_;
  int socket_ = -1;
};

}  // namespace swarm::http
