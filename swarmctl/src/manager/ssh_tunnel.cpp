#include "manager/ssh_tunnel.h"

#include <absl/strings/ascii.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <set>
#include <utility>
#include <vector>

#include "access/local_socket.h"
#include "base/child_process.h"
#include "base/host_port.h"
#include "cli/errors.h"
#include "cli/programs.h"
#include "output/output.h"

namespace swarm::ctl {
namespace {

constexpr std::string_view kLoginMark = "swarmctl-is-logged-in";
constexpr std::size_t kMaxSshLine = 4096;

// Returns whether `word` is safe to pass to ssh. ssh reads a leading hyphen as an option, and may
// pass names to a shell in a ProxyCommand.
bool IsPlainSshWord(std::string_view word, std::string_view punctuation) {
  return !word.empty() && word[0] != '-' && std::ranges::all_of(word, [punctuation](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || punctuation.contains(c);
  });
}

Status CannotRunSsh() {
  if (errno == ENOENT) return Bad("ssh is not installed\nhint: install the package openssh-client");
  return Bad(std::string("cannot run ssh: ") + std::strerror(errno));
}

}  // namespace

Result<SshAddress> ParseSshAddress(const std::string& text, bool with_grant) {
  const std::string rest = text.starts_with(kSshScheme) ? text.substr(kSshScheme.size()) : "";
  const std::string authority = rest.substr(0, rest.find('/'));
  const std::string user = authority.substr(0, authority.rfind('@') + 1);
  const auto server = base::HostPort::Split(authority.substr(user.size()));
  std::string target = rest.substr(authority.size());
  if (target.size() <= 1) target = with_grant ? "/127.0.0.1:4242" : "/var/run/swarmd.sock";
  if (with_grant) target.erase(0, 1);
  const bool valid_target = with_grant
                                ? IsPlainSshWord(target, "._-:[]") && base::HostPort::Parse(target)
                                : IsPlainSshWord(target, "._-/");
  if (!valid_target || !IsPlainSshWord(server.host, "._-:") ||
      (!user.empty() && !IsPlainSshWord(user, "._-@")) ||
      (!server.port.empty() && server.port_number().value_or(0) == 0)) {
    return Bad(text + " is not a valid ssh address\nhint: write ssh://[USER@]HOST[:PORT]" +
               (with_grant ? "[/ADDRESS:PORT]" : "[/SOCKET]"));
  }
  return SshAddress{user + server.host, server.port, std::move(target)};
}

std::vector<std::string> SshCommand(const SshAddress& address,
                                    const std::vector<std::string>& options,
                                    const std::string& remote) {
  std::vector<std::string> command = {"ssh", "-T", "-oRemoteCommand=none", "-oConnectTimeout=10",
                                      "-oServerAliveInterval=5"};
  command.insert(command.end(), options.begin(), options.end());
  if (!address.port.empty()) command.push_back("-p" + address.port);
  command.insert(command.end(), {"--", address.destination, remote});
  return command;
}

std::string SshHint(const SshAddress& address) {
  const std::string port = address.port.empty() ? "" : "-p " + address.port + " ";
  return "check that `ssh " + port + address.destination + " true` works";
}

Result<std::unique_ptr<SshTunnel>> SshTunnel::Open(const SshAddress& address,
                                                   const SshOptions& options,
                                                   const Environment& environment) {
  if (!environment.runs_programs) return Bad("ssh cannot be run here");
  std::unique_ptr<SshTunnel> tunnel(new SshTunnel(address));
  // Reuse the connection that an earlier command may have left.
  tunnel->socket_.Reset(open(tunnel->sharing_.ForwardedPath().c_str(), O_PATH | O_CLOEXEC));
  if (tunnel->socket_ && !tunnel->HasEnded()) return tunnel;
  tunnel->socket_.Reset();
  Status status;
  if (tunnel->sharing_.Persists()) status = tunnel->OpenShared(address, options, environment);
  // Without a shared connection, open a connection for this command alone. This also covers a
  // replacement for ssh that accepts the sharing options but ignores them.
  if (status.ok() && !tunnel->socket_) {
    tunnel->Stop();
    status = tunnel->OpenForOneCommand(address, options, environment);
  }
  if (status.ok() && !tunnel->socket_)
    status = {Code::kUnavailable, "ssh did not forward the socket"};
  if (status.ok()) return tunnel;
  if (!tunnel->child_) return status;
  return Status(status.code(), status.message() + "\n" + SshHint(address));
}

Status SshTunnel::OpenShared(const SshAddress& address, const SshOptions& options,
                             const Environment& environment) {
  std::vector<std::string> more = sharing_.Options();
  // Drop the port forwardings of the user's configuration. The shared connection would keep their
  // ports open after this command has exited.
  more.emplace_back("-oClearAllForwardings=yes");
  SWARM_RETURN_IF_ERROR(Start(address, options, std::move(more)));
  SWARM_RETURN_IF_ERROR(AwaitLogin(options, environment));
  if (sharing_.Forward()) socket_.Reset(open(sharing_.ForwardedPath().c_str(), O_PATH | O_CLOEXEC));
  return {};
}

Status SshTunnel::OpenForOneCommand(const SshAddress& address, const SshOptions& options,
                                    const Environment& environment) {
  // Use /tmp, because TMPDIR may be too long for the path of a socket.
  std::string folder = "/tmp/swarmctl-ssh-XXXXXX";
  if (mkdtemp(folder.data()) == nullptr)
    return Bad(std::string("cannot create a folder for ssh in /tmp: ") + std::strerror(errno));
  const std::string socket = folder + "/socket";
  own_forwarding_ = socket + ":" + address.target;
  // This ssh may use a connection that the user has opened. It must not become a master for other
  // ssh processes, because it exits with the command.
  Status status = Start(address, options,
                        {"-oControlMaster=no", "-oClearAllForwardings=no", "-L" + own_forwarding_});
  if (status.ok()) status = AwaitLogin(options, environment);
  // Keep a descriptor and unlink the socket, so that nothing needs to be cleaned up later.
  socket_.Reset(open(socket.c_str(), O_PATH | O_CLOEXEC));
  unlink(socket.c_str());
  rmdir(folder.c_str());
  return status;
}

SshTunnel::~SshTunnel() { Stop(); }

void SshTunnel::Stop() {
  if (!child_) return;
  if (!own_forwarding_.empty()) sharing_.Cancel(own_forwarding_);
  child_.Signal(SIGTERM);
  child_.Wait(std::chrono::seconds(1));
}

std::string SshTunnel::path() const {
  return std::string(kTunnelPathPrefix) + std::to_string(socket_.get());
}

bool SshTunnel::HasEnded() const {
  if (own_forwarding_.empty()) return !ConnectToSocket(path());
  pollfd closed{output_.get(), 0, 0};
  return poll(&closed, 1, 0) > 0;
}

Status SshTunnel::Start(const SshAddress& address, const SshOptions& options,
                        std::vector<std::string> more) {
  // ssh makes its descriptors non-blocking, so it must not share those of swarmctl.
  base::Fd child_input;
  base::Fd child_output;
  if (!base::MakePipe(child_input, input_) || !base::MakePipe(output_, child_output))
    return CannotRunSsh();
  // Nobody reads ssh's output after the login, so verbose output would fill the pipe.
  more.emplace_back("-oLogLevel=INFO");
  if (!options.interactive) more.emplace_back("-oBatchMode=yes");
  auto command = SshCommand(address, more, "echo " + std::string(kLoginMark) + "; exec cat");
  child_ = base::Spawn({.command = std::move(command),
                        .descriptors = {child_input.get(), child_output.get(), child_output.get()},
                        .search_path = true,
                        .inherits_environment = true});
  return child_ ? Status::Ok() : CannotRunSsh();
}

Status SshTunnel::AwaitLogin(const SshOptions& options, const Environment& environment) const {
  constexpr int kPollMilliseconds = 100;
  // Show each message once: a command may try an unreachable machine several times.
  thread_local std::set<std::string> shown;
  std::string line;
  while (!options.timed_out()) {
    pollfd readable{output_.get(), POLLIN, 0};
    if (poll(&readable, 1, kPollMilliseconds) <= 0) continue;
    char c = 0;
    if (read(output_.get(), &c, 1) <= 0) return {Code::kUnavailable, "ssh could not log in"};
    if (c != '\n') {
      if (c != '\r' && line.size() < kMaxSshLine) line += c;
      continue;
    }
    if (line.ends_with(kLoginMark)) return Status::Ok();
    if (options.interactive && environment.show && shown.insert(line).second)
      environment.show("", Escaped(line) + "\n");
    line.clear();
  }
  return {Code::kDeadlineExceeded, "the ssh login timed out"};
}

}  // namespace swarm::ctl
