// Reaching a manager on another machine with the folder of a grant.
#pragma once

#include <optional>
#include <string>

#include "run.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The files of a grant's folder. Docker's client looks for the first three.
inline constexpr char kRootsFile[] = "ca.pem";
inline constexpr char kCertificateFile[] = "cert.pem";
inline constexpr char kKeyFile[] = "key.pem";
inline constexpr char kTokenFile[] = "token";

// Returns an environment whose `connect` also takes "tcp://HOST:PORT". `folder` may be empty.
// `environment` outlives the result.
Environment WithCredentials(const Environment& environment, const std::string& folder);

// The text of an error that is about the connection to such an address; nothing for any other.
std::optional<std::string> RemoteErrorText(const Status& status, const std::string& socket);

}  // namespace swarm::ctl
