// The TLS certificates that users provide themselves, in secrets.
// Threading: one user at a time.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "bundle.h"
#include "swarm/store.h"

namespace swarm::gateway {

struct OwnCertificate {
  std::string secret_name;
  std::string stack;  // if empty, the certificate may serve the hosts of all stacks
  Bundle bundle;      // empty if there is a fault
  std::string fault;  // such as "has no private key"
  // The remaining fields rank the versions of a stack's secret (see service/payload_version.h).
  std::string name_in_stack;
  bool is_mounted = false;  // by the current definition of a service of its stack
  std::string deployed_at;
};

// Returns whether `candidates` has a preferred version of the same secret that is valid now. A
// mounted version is preferred, because a rollback changes only the services. Otherwise the version
// that was deployed last is preferred.
bool IsSuperseded(const OwnCertificate& own, const std::vector<const OwnCertificate*>& candidates,
                  Millis now);

class OwnCertificates {
 public:
  static bool IsCertificateSecret(const pb::Secret& secret);

  // Reads the secret again, or forgets it if it was removed.
  void Read(const Reader& store, const std::string& id);
  // Returns the certificates that may serve a host of this stack, including those that are not
  // valid now. The latest expiry comes first.
  std::vector<const OwnCertificate*> For(const std::string& host, const std::string& stack) const;

  // Returns all certificates, keyed by secret ID.
  const std::map<std::string, OwnCertificate>& all() const { return all_; }

 private:
  std::map<std::string, OwnCertificate> all_;
  std::map<std::string, std::set<std::string>> ids_by_name_;
};

}  // namespace swarm::gateway
