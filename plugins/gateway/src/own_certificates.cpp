#include "own_certificates.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "domain_table.h"
#include "model/service.h"
#include "service/payload_version.h"

namespace swarm::gateway {
namespace {

// Returns whether a service of the stack uses the secret. Jobs do not count, because a rollback
// does not change them.
bool IsMounted(const Reader& store, const std::string& secret_id, const std::string& stack) {
  const auto users = store.Find<pb::Service>(By::ReferencedSecret(secret_id));
  return users.ok() && std::ranges::any_of(*users, [&stack](const ServicePtr& service) {
           return !model::Of(*service).IsJob() && model::StackOf(*service) == stack;
         });
}

}  // namespace

bool IsSuperseded(const OwnCertificate& own, const std::vector<const OwnCertificate*>& candidates,
                  Millis now) {
  return std::ranges::any_of(candidates, [&own, now](const OwnCertificate* other) {
    return other->stack == own.stack && other->name_in_stack == own.name_in_stack &&
           other->bundle.begins_at <= now && now < other->bundle.ends_at &&
           std::tie(other->is_mounted, other->deployed_at) >
               std::tie(own.is_mounted, own.deployed_at);
  });
}

bool OwnCertificates::IsCertificateSecret(const pb::Secret& secret) {
  return option::kCertificate.In(secret.spec().annotations()).has_value();
}

void OwnCertificates::Read(const Reader& store, const std::string& id) {
  if (const auto earlier = all_.extract(id)) {
    for (const std::string& name : earlier.mapped().bundle.names) {
      ids_by_name_[name].erase(id);
      if (ids_by_name_[name].empty()) ids_by_name_.erase(name);
    }
  }
  const auto secret = store.Get<pb::Secret>(id);
  if (secret == nullptr || !IsCertificateSecret(*secret)) return;
  OwnCertificate& own = all_[id];
  own.secret_name = secret->spec().annotations().name();
  own.stack = model::StackOf(*secret);
  own.name_in_stack = services::NameInStack(*secret);
  own.is_mounted = IsMounted(store, id, own.stack);
  own.deployed_at = option::kVersionDeployed.In(secret->spec().annotations()).value_or("");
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
