#include "node/own_gateway.h"

#include <filesystem>
#include <string>

#include "tls/sockets.h"

namespace swarm::node {

std::shared_ptr<Channel> OwnGateway::OpenChannel() noexcept {
  return loopback_.NewChannel({Listener::kLocal, std::nullopt, "@"});
}

Result<int> OwnGateway::ListenBesideControl(std::string_view name) noexcept {
  if (control_.socket.empty()) {
    return Status(Code::kFailedPrecondition, "this node has no control socket");
  }
  const std::filesystem::path control = control_.socket;
  const std::string file =
      control.stem().string() + "-" + std::string(name) + control.extension().string();
  const tls::UnixSocketOptions options{control.parent_path() / file, control_.mode, control_.group};
  if (kept_) return kept_->Listen(options);
  SWARM_ASSIGN_OR_RETURN(base::Fd fd, tls::ListenUnix(options));
  return fd.Release();
}

Membership* OwnGateway::membership() noexcept {
  membership_.Use();
  return &membership_;
}

}  // namespace swarm::node
