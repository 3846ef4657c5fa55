// swarmctl web: the link to a manager's web view, and the tunnel to it.
#include <cctype>
#include <string>
#include <vector>

#include "access/remote.h"
#include "base/encoding.h"
#include "base/host_port.h"
#include "base/strings.h"
#include "cli/registration.h"
#include "manager/adapter.h"
#include "swarmd/v1/webview.calls.h"
#include "web/page_tunnel.h"

namespace swarm::ctl {
namespace {

// Encodes the token, because a token from `token_file` may have any characters.
std::string PercentEncoded(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    const bool plain = std::isalnum(static_cast<unsigned char>(c)) != 0;
    out += plain ? std::string(1, c) : "%" + base::EncodeHex({&c, 1});
  }
  return out;
}

using swarmd::v1::GetLinkResponse;

// Asks for the link to the web view, and sets `manager` to the address of the manager that
// answered. The link works only for that manager, because each manager has its own token.
Result<GetLinkResponse> AskForLink(Invocation& run, std::string* manager) {
  *manager = run.flags.String("socket");
  const std::vector<std::string> addresses = base::SplitNonEmpty(*manager, ", ");
  const ConnectTo connect = [&](const std::string& address) {
    *manager = address;
    return run.environment.connect(address);
  };
  const bool several = IsRemoteAddress(*manager) && addresses.size() > 1;
  Client client([&] { return several ? ConnectToAny(addresses, connect) : connect(*manager); },
                {.timeout = run.client.TimeLeft(), .clock = run.environment.steady});
  auto link = client.Call(swarmd::v1::WebView::kGetLink, swarmd::v1::GetLinkRequest());
  if (IsLacking(link.status())) {
    return Status(Code::kFailedPrecondition,
                  "this manager has no web view\nhint: add `{use: webview, listen: "
                  "\"127.0.0.1:4246\"}` to plugins.control in its YAML file, and restart swarmd");
  }
  if (link.status().code() == Code::kPermissionDenied) {
    return Status(Code::kPermissionDenied,
                  "a grant cannot get this link, because the link gives full access\nhint: ask an "
                  "administrator for the web view's address, and log in there with the file "
                  "`token` of your grant");
  }
  return link;
}

// By default, a tunnel is opened only on a terminal. It keeps the command running, which would
// block a script that reads the link.
bool WantsTunnel(const Invocation& run) {
  if (run.flags.Given("tunnel")) return run.flags.Bool("tunnel");
  const Environment& env = run.environment;
  return env.read_answer && env.output_columns && env.output_columns() > 0;
}

Status OpenWebView(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("web"));
  std::string manager;
  SWARM_ASSIGN_OR_RETURN(const GetLinkResponse link, AskForLink(run, &manager));
  const std::string scheme = link.url().substr(0, link.url().rfind('/') + 1);
  const std::string address = link.url().substr(scheme.size());
  const auto print = [&](const std::string& at) {
    run.out += scheme + at + "/#token=" + PercentEncoded(link.token()) + "\n";
    run.err += "This link gives full access. For other people, use `swarmctl access grant`.\n";
  };
  const base::HostPort parts = base::HostPort::Split(address);
  const bool loopback = parts.host.starts_with("127.") || parts.host == "::1";
  Result<SshAddress> ssh = ParseSshAddress(manager, false);
  if (ssh.ok() && loopback && WantsTunnel(run)) {
    ssh->target = address;
    PageTunnel tunnel(run, *ssh);
    SWARM_ASSIGN_OR_RETURN(const std::string local, tunnel.Open(scheme == "https://"));
    print(local);
    run.err += "The ssh tunnel to " + ssh->destination + " is open. Press Ctrl-C to close it.\n";
    run.Flush();
    return tunnel.Serve();
  }
  print(address);
  if (parts.wildcard()) {
    run.err += "In the link, replace " + parts.host + " with the hostname of " +
               (ssh.ok() ? ssh->destination : "this machine") + ".\n";
  } else if (loopback && ssh.ok()) {
    run.err += "The link works only on " + ssh->destination +
               ". To open it from here, run `swarmctl web --tunnel`.\n";
  } else if (loopback) {
    run.err +=
        "The link works only on this machine. On another machine, run "
        "`swarmctl -s ssh://USER@HOST web`.\n";
  }
  if (run.flags.Bool("tunnel"))
    run.Warn("--tunnel has no effect: it needs an ssh:// manager whose web view is on loopback");
  return Status::Ok();
}

Command WebCommand() {
  Command command{"web",
                  {},
                  "",
                  "Print a link to the web view, and open an ssh tunnel to it",
                  {{"tunnel", 0, FlagKind::kBool, "",
                    "Keep an ssh tunnel open until Ctrl-C (default: only on a terminal)"}},
                  {},
                  OpenWebView};
  command.about =
      "The link logs you in with full access. If swarmctl reaches the manager through\n"
      "ssh, the command also opens a tunnel and runs until you press Ctrl-C. When its\n"
      "output goes to a pipe or a file, it only prints the link, unless you add --tunnel.";
  return command;
}

const RegisteredCommand kWebCommand(WebCommand);

}  // namespace
}  // namespace swarm::ctl
