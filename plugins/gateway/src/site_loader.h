// Makes a running HAProxy serve the wanted sites, through its runtime API. The process's map also
// says which certificates it has, so a new swarmd changes only what differs.
// Threading: [blocking], one caller at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "swarm/function.h"
#include "swarm/status.h"
#include "swarmd/v1/gateway_nodes.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

struct WantedSites {
  std::map<std::string, api::Site> by_host;
  std::string account_thumbprint;
};

struct RequestCounts {
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;
};

// Whether all texts of the site fit into commands. The leader sends no other.
bool IsWellFormed(const api::Site& site);

class SiteLoader {
 public:
  using Ask = Function<Result<std::string>(const std::string& command)>;

  explicit SiteLoader(Ask ask) : ask_(std::move(ask)) {}

  // Learns what the process has. Call it first, and use a new loader after any error.
  Status Read();
  // What the process was started with; empty until it is set.
  std::string fingerprint() const;
  Status SetFingerprint(const std::string& fingerprint);

  // Makes some of the changes, and returns whether none is left. The sites must be well-formed.
  Result<bool> Step(const WantedSites& wanted);
  // By host, why the process has refused its certificate. It keeps an earlier one.
  const std::map<std::string, std::string>& refusals() const { return refusals_; }

  // By host, since the process has started.
  Result<std::map<std::string, RequestCounts>> Counts();

 private:
  Status Expect(const std::string& command, std::string_view ending);
  Status Put(const std::string& key, const std::string& value);
  Status Erase(const std::string& key);
  Status LoadCertificate(const api::Site& site, const std::string& digest);
  Status UnloadCertificate(const std::string& host);

  Ask ask_;
  std::map<std::string, std::string> entries_;          // of the process's map
  std::map<std::string, std::string> refused_digests_;  // by host
  std::map<std::string, std::string> refusals_;
};

}  // namespace swarm::gateway
