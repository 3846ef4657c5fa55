#include "web/web_command.h"

#include <cctype>
#include <string>

#include "base/encoding.h"
#include "base/host_port.h"
#include "swarmd/v1/webview.pb.h"

namespace swarm::ctl {
namespace {

// A token from `token_file` may have any characters.
std::string PercentEncoded(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    const bool plain = std::isalnum(static_cast<unsigned char>(c)) != 0;
    out += plain ? std::string(1, c) : "%" + base::EncodeHex({&c, 1});
  }
  return out;
}

Status PrintLink(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("web"));
  const auto link = run.client.CallService<swarmd::v1::GetLinkResponse>(
      "/swarmd.v1.WebView/GetLink", swarmd::v1::GetLinkRequest());
  if (link.status().code() == Code::kUnimplemented) {
    return {Code::kFailedPrecondition,
            "this manager has no web view: add `{use: webview, listen: \"127.0.0.1:4246\"}` to "
            "plugins.control in its YAML file, and restart it"};
  }
  if (link.status().code() == Code::kPermissionDenied) {
    return {Code::kPermissionDenied,
            "this link has all rights, so only a manager's own socket gets it\nhint: ask an "
            "administrator for the web view's address, and log in there with the file `token` of "
            "your grant"};
  }
  if (!link.ok()) return link.status();
  run.out += link->url() + "/#token=" + PercentEncoded(link->token()) + "\n";
  const std::string address = link->url().substr(link->url().rfind('/') + 1);
  const base::HostPort parts = base::HostPort::Split(address);
  run.err += "The link has all rights. For other people, use `swarmctl access grant`.\n";
  if (parts.wildcard()) {
    run.err += "Put this machine's name in the place of " + parts.host + ".\n";
  } else if (parts.host.starts_with("127.") || parts.host == "::1") {
    run.err +=
        "From another machine, first run: ssh -L " + parts.port + ":" + address + " MANAGER\n";
  }
  return Status::Ok();
}

}  // namespace

Command WebCommand() {
  return {"web", {}, "", "Print the link that opens the web view", {}, {}, PrintLink};
}

}  // namespace swarm::ctl
