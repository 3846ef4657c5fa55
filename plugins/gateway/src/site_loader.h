// Makes a running HAProxy serve the wanted sites (hosts with their routes and certificates),
// through its runtime API. The process's lookup map (see site_map.h) also says which certificates
// it has, so a new swarmd changes only what differs.
// Threading: [blocking], one caller at a time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "site_map.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm::gateway {

struct RequestCounts {
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;
};

class SiteLoader {
 public:
  using Ask = Function<Result<std::string>(const std::string& command)>;

  explicit SiteLoader(Ask ask) : ask_(std::move(ask)) {}

  // Reads the process's current state. Call Read first, and use a new loader after any error.
  Status Read();
  // Get and Put access the map entries that describe the process, such as kFingerprintKey.
  std::string Get(const std::string& key) const;
  Status Put(const std::string& key, const std::string& value);
  // Returns how many certificates this loader has removed. HAProxy does not free their memory.
  int unloaded() const { return unloaded_; }

  // Applies a batch of changes, and returns true if none is left. The sites must be well-formed.
  Result<bool> Step(const WantedSites& wanted);
  // Returns, by host, why the process refused a certificate. The host keeps its earlier
  // certificate.
  const std::map<std::string, std::string>& refusals() const { return refusals_; }

  // Returns the counts since the process started, by host.
  Result<std::map<std::string, RequestCounts>> Counts();

 private:
  Status Expect(const std::string& command, std::string_view ending);
  Status Erase(const std::string& key);
  Status LoadCertificate(const api::Site& site, const std::string& digest);
  Status UnloadCertificate(const std::string& host);

  Ask ask_;
  int unloaded_ = 0;
  // The entries of HAProxy's lookup map.
  std::map<std::string, std::string> entries_;
  std::map<std::string, std::string> refused_digests_;  // by host
  std::map<std::string, std::string> refusals_;
};

}  // namespace swarm::gateway
