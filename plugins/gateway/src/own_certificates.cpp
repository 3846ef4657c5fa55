#include "own_certificates.h"

#include <algorithm>
#include <utility>

#include "domain_table.h"
#include "domains/certificates.h"

namespace swarm::gateway {

bool OwnCertificates::IsCertificateSecret(const pb::Secret& secret) {
  return secret.spec().annotations().labels().count(domains::kCertificateLabel) != 0;
}

void OwnCertificates::Set(const std::string& id, const pb::Secret* secret) {
  if (const auto earlier = all_.extract(id)) {
    for (const std::string& name : earlier.mapped().bundle.names) {
      ids_by_name_[name].erase(id);
      if (ids_by_name_[name].empty()) ids_by_name_.erase(name);
    }
  }
  if (secret == nullptr || !IsCertificateSecret(*secret)) return;
  OwnCertificate& own = all_[id];
  own.secret_name = secret->spec().annotations().name();
  own.stack = StackOf(secret->spec().annotations());
  if (secret->spec().has_driver()) {
    own.fault = "has a driver, but the gateway reads only stored values";
  } else if (auto bundle = ReadBundle(secret->spec().data()); bundle.ok()) {
    own.bundle = *std::move(bundle);
  } else {
    own.fault = bundle.status().message();
  }
  for (const std::string& name : own.bundle.names) ids_by_name_[name].insert(id);
}

std::vector<const OwnCertificate*> OwnCertificates::For(const std::string& host,
                                                        const std::string& stack) const {
  std::vector<const OwnCertificate*> out;
  for (const std::string& name : NamesCovering(host)) {
    const auto ids = ids_by_name_.find(name);
    if (ids == ids_by_name_.end()) continue;
    for (const std::string& id : ids->second) {
      const OwnCertificate& own = all_.at(id);
      if (own.stack.empty() || own.stack == stack) out.push_back(&own);
    }
  }
  std::ranges::stable_sort(out, std::greater(), [](auto* own) { return own->bundle.ends_at; });
  return out;
}

}  // namespace swarm::gateway
