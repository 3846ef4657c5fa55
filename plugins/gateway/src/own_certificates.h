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
};

class OwnCertificates {
 public:
  static bool IsCertificateSecret(const pb::Secret& secret);

  // Reads the secret again. `secret` is null if it was removed.
  void Set(const std::string& id, const pb::Secret* secret);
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
