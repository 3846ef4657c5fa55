// Admission servers in the store. Each is a resource, so only admins can read it, and it is
// preserved by backups and by managers that are Docker Engines.
// Threading: [any]; pure functions.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarm/store.h"
#include "swarmd/v1/admission.pb.h"

namespace swarm::admission {

inline constexpr char kServerKind[] = "swarm-admission";
inline constexpr Duration kDefaultTimeout = std::chrono::seconds(5);
inline constexpr Duration kShortestTimeout = std::chrono::milliseconds(100);
inline constexpr Duration kLongestTimeout = std::chrono::seconds(30);

struct Server {
  // Identifies the resource and its version.
  std::string key;
  swarmd::v1::AdmissionServer settings;
};

std::string ResourceNameOf(const std::string& server_name);
// A resource that cannot be read gives a server without a URL, which fails and can be removed.
Server ServerOf(const pb::Resource& resource);
// Returns the servers, sorted by name.
std::vector<Server> StoredServers(const Reader& store);

// Returns the settings without the parts of the URL that may be secret.
swarmd::v1::AdmissionServer WithoutUrlSecrets(swarmd::v1::AdmissionServer settings);
Status NoSuchServer(const std::string& name);

// Applies the failure policy of a server that cannot judge a service. Returns an error, or returns
// OK and adds a warning.
Status OnFailure(const Server& server, const std::string& service, const std::string& why,
                 std::vector<std::string>* warnings);
inline constexpr char kLeaderDoesNotAsk[] =
    "the leader asks no servers, because it is a Docker Engine or lacks the plugin "
    "admission-http";

}  // namespace swarm::admission
