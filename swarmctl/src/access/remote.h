// Reaching a manager on another machine, with a grant or through ssh.
#pragma once

#include <optional>
#include <string>

#include "cli/environment.h"
#include "manager/failover.h"
#include "manager/ssh_tunnel.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The files of a grant's folder. Docker's client looks for the first three.
inline constexpr char kRootsFile[] = "ca.pem";
inline constexpr char kCertificateFile[] = "cert.pem";
inline constexpr char kKeyFile[] = "key.pem";
inline constexpr char kTokenFile[] = "token";

// Whether the text begins with tcp:// or ssh://.
bool IsRemoteAddress(const std::string& socket);
// Checks the syntax of one tcp:// or ssh:// address, without connecting.
Status CheckRemoteAddress(const std::string& address, bool with_grant);

// Returns an environment whose `connect` also accepts remote addresses, singly or separated by
// commas. `folder` is a grant's folder, kGrantInVariable, or empty for no grant. `check` verifies
// that a manager belongs to the intended cluster, and may be null. `environment` must outlive the
// result, and the result must outlive its channels.
Environment WithCredentials(const Environment& environment, const std::string& folder,
                            const SshOptions& ssh, const CheckCluster& check);

// Returns the message for a failed connection to a remote address, also if the address lacks its
// scheme, or nullopt for any other error.
std::optional<std::string> RemoteErrorText(const Status& status, const std::string& socket);

}  // namespace swarm::ctl
