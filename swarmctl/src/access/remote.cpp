#include "access/remote.h"

#include <map>
#include <string_view>
#include <utility>

#include "access/grant_text.h"
#include "base/causes.h"
#include "base/host_port.h"
#include "base/strings.h"
#include "cli/errors.h"
#include "pki/certificate.h"

namespace swarm::ctl {
namespace {

constexpr std::string_view kTcp = "tcp://";

std::string AddressOf(const std::string& socket) {
  auto address = base::HostPort::Split(std::string_view(socket).substr(kTcp.size()));
  if (address.port.empty()) address.port = "4242";
  return address.ToString();
}

// Returns the error's text if `socket` looks like a manager's address without tcp:// or ssh://.
std::optional<std::string> MissingSchemeText(const std::string& socket) {
  std::string host = socket.substr(0, socket.find(','));
  if (const std::size_t end = host.find("://"); end != std::string::npos) host.erase(0, end + 3);
  if (host.empty() || host.contains('/') || host.ends_with(".sock")) return std::nullopt;
  const std::string name = base::HostPort::Split(host).host;
  const std::string choices = host.contains('@')
                                  ? "ssh://" + host
                                  : "tcp://" + AddressOf(std::string(kTcp) + host) +
                                        " if you have a grant, or ssh://USER@" +
                                        (!name.contains(':') ? name : "[" + name + "]");
  return socket +
         " is not a valid manager address, because it does not begin with tcp:// or ssh://\nhint: "
         "write " +
         choices;
}

Result<Credentials> ReadGrantFolder(const Environment& environment, const std::string& folder) {
  SWARM_RETURN_IF_ERROR(CheckIsNoGrantText(folder));
  const auto read = [&](const char* file) -> Result<std::string> {
    auto text = environment.read(folder + "/" + file);
    if (text.ok()) return text;
    return Bad(text.status().message() +
               "\nhint: --credentials must name a folder that `swarmctl access grant` has written");
  };
  Credentials credentials;
  SWARM_ASSIGN_OR_RETURN(credentials.certificate_pem, read(kCertificateFile));
  SWARM_ASSIGN_OR_RETURN(credentials.key_pem, read(kKeyFile));
  SWARM_ASSIGN_OR_RETURN(credentials.roots_pem, read(kRootsFile));
  return credentials;
}

Result<Credentials> ReadCredentials(const Environment& environment, const std::string& folder) {
  const bool in_variable = folder == kGrantInVariable;
  SWARM_ASSIGN_OR_RETURN(Credentials credentials,
                         in_variable ? GrantOfVariable() : ReadGrantFolder(environment, folder));
  const std::string place = in_variable ? "SWARM_GRANT" : folder;
  const auto chain = pki::ParseCertificates(credentials.certificate_pem);
  if (!chain.ok())
    return chain.status().WithContext(in_variable ? place : folder + "/" + kCertificateFile);
  if (chain->front().not_after() < environment.now()) {
    return Bad("the grant in " + place +
               " has expired\nhint: ask an administrator to run `swarmctl access renew`");
  }
  return credentials;
}

class RemoteConnector {
 public:
  RemoteConnector(const Environment& environment, std::string folder, const SshOptions& ssh)
      : environment_(environment), folder_(std::move(folder)), ssh_(ssh) {}

  Result<std::shared_ptr<Channel>> Connect(const std::string& address) {
    const bool with_grant = !folder_.empty() && environment_.connect_remote;
    SWARM_RETURN_IF_ERROR(CheckRemoteAddress(address, with_grant));
    if (ssh_.timed_out())
      return Status(Code::kDeadlineExceeded, "the timeout expired before swarmctl could connect");
    if (!with_grant) {
      SWARM_ASSIGN_OR_RETURN(const std::string path, TunnelTo(address));
      return environment_.connect(path);
    }
    SWARM_ASSIGN_OR_RETURN(Credentials credentials, ReadCredentials(environment_, folder_));
    if (address.starts_with(kTcp))
      return environment_.connect_remote(AddressOf(address), std::move(credentials));
    SWARM_ASSIGN_OR_RETURN(const std::string path, TunnelTo(address));
    return environment_.connect_remote("unix://" + path, std::move(credentials));
  }

 private:
  // Reuses tunnels, so that a command that connects several times logs in only once.
  Result<std::string> TunnelTo(const std::string& address) {
    std::unique_ptr<SshTunnel>& tunnel = tunnels_[address];
    if (!tunnel || tunnel->HasEnded()) {
      SWARM_ASSIGN_OR_RETURN(const SshAddress parts, ParseSshAddress(address, !folder_.empty()));
      SWARM_ASSIGN_OR_RETURN(tunnel, SshTunnel::Open(parts, ssh_, environment_));
    }
    return tunnel->path();
  }

  const Environment& environment_;
  const std::string folder_;
  const SshOptions ssh_;
  std::map<std::string, std::unique_ptr<SshTunnel>> tunnels_;
};

}  // namespace

bool IsRemoteAddress(const std::string& socket) {
  return socket.starts_with(kTcp) || socket.starts_with(kSshScheme);
}

Status CheckRemoteAddress(const std::string& address, bool with_grant) {
  if (address.starts_with(kSshScheme)) return ParseSshAddress(address, with_grant).status();
  if (!address.starts_with(kTcp))
    return Bad(address +
               " is not a valid manager address\nhint: write ssh://USER@HOST or tcp://HOST:4242");
  if (with_grant) return Status::Ok();
  return Bad(address +
             " needs a grant\nhint: set SWARM_GRANT, or name a grant's folder with --credentials. "
             "An administrator creates a grant with `swarmctl access grant`");
}

Environment WithCredentials(const Environment& environment, const std::string& folder,
                            const SshOptions& ssh, const CheckCluster& check) {
  const auto connector = std::make_shared<RemoteConnector>(environment, folder, ssh);
  Environment out = environment;
  out.connect_unchecked = [connector](const std::string& address) {
    return connector->Connect(address);
  };
  out.connect = [&environment, folder, check,
                 connector](const std::string& socket) -> Result<std::shared_ptr<Channel>> {
    if (!IsRemoteAddress(socket)) {
      if (folder.empty()) return environment.connect(socket);
      if (const auto text = MissingSchemeText(socket)) return Bad(*text);
      // Refuse, because a user who names a grant does not expect to act with the local socket's
      // full rights.
      return Bad(
          "a grant needs a manager's network address, but " + socket +
          " is a local socket\nhint: add -s tcp://HOST:4242 or set SWARM_SOCKET. To use the "
          "socket, remove " +
          (folder == kGrantInVariable ? "SWARM_GRANT" : "--credentials and SWARM_CREDENTIALS"));
    }
    if (!socket.contains(',')) {
      SWARM_ASSIGN_OR_RETURN(auto channel, connector->Connect(socket));
      if (check) SWARM_RETURN_IF_ERROR(ProbeManager(*channel, socket, check));
      return channel;
    }
    return ConnectToAny(
        base::SplitNonEmpty(socket, ", "),
        [connector](const std::string& address) { return connector->Connect(address); }, check);
  };
  return out;
}

std::optional<std::string> RemoteErrorText(const Status& status, const std::string& socket) {
  if (!IsRemoteAddress(socket)) {
    const bool is_missing =
        base::IsConnectionFailure(status) && status.cause() == Cause::kNoSuchFile;
    return is_missing ? MissingSchemeText(socket) : std::nullopt;
  }
  const std::string& text = status.message();
  const Cause cause = status.cause();
  const bool unconnected = base::IsConnectionFailure(status);
  // Reword the error: the transport's text names the local end of the tunnel, which means nothing
  // to the user.
  if (cause == Cause::kConnectionLost && !socket.starts_with(kTcp)) {
    return "the connection to the manager at " + socket +
           " was lost\nhint: check the state with `swarmctl status`, then run the command "
           "again";
  }
  if (unconnected && !socket.starts_with(kTcp)) {
    return "ssh has logged in, but no manager answers at " + socket +
           "\nhint: check that swarmd runs there, and that sshd allows forwarding. The user must "
           "be root, "
           "be in the group swarmd, or have a valid grant. If you have just added the user to the "
           "group, "
           "run no commands for a minute, so that swarmctl logs in again";
  }
  if (!socket.starts_with(kTcp)) return std::nullopt;
  if (cause == Cause::kWrongRole) {
    return "the manager at " + socket +
           " does not support grants, because it is a Docker Engine\nhint: "
           "connect to another manager";
  }
  // A manager's TCP port does not serve the methods of some commands. Reword their error, which
  // would claim that the node is a Docker Engine.
  if (status.code() == Code::kFailedPrecondition && cause == Cause::kUnknownMethod) {
    return "this command works only on the node's own socket, not through " + socket +
           "\nhint: log in to the node, and run the command there";
  }
  if (!unconnected) return std::nullopt;
  if (cause == Cause::kUnknownAuthority || cause == Cause::kCertificateRefused) {
    return text +
           "\nhint: check that this address is a manager of the grant's cluster. If it is, the "
           "cluster's "
           "root CA was rotated, and an administrator must renew the grant";
  }
  // Mention the grant too: with TLS 1.3, the manager's reason for refusing a certificate can be
  // lost with the connection.
  return text +
         "\nhint: check that a manager listens at this address and port (4242 by default), or try "
         "another "
         "manager. A manager also closes the connection if the grant is past its expiry or the "
         "root CA "
         "was rotated; an administrator must then renew the grant";
}

}  // namespace swarm::ctl
