// The gateway's records in the store, and the problem checks that read them. All records but the
// alerts are internal secrets: they are not listed, no read returns their data, and no service can
// use them. Backups, and managers that are Docker Engines, still preserve them.
#pragma once

#include <string>

#include "domains/certificates.h"
#include "kit/records.h"
#include "swarm/store.h"
#include "swarmd/v1/gateway.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

std::string SecretId(const std::string& name);
constexpr kit::RecordKind SecretKind(const char* prefix) {
  return {.kind = prefix,
          .prefix = prefix,
          .description = "only the gateway reads this",
          .secret = true,
          .max_count = kit::kNoLimit,
          .id_of_name = SecretId};
}

// The key of a host's record is the host. The other kinds have one record, with the empty key.
inline constexpr kit::Records<api::StoredHost> kHostRecords(SecretKind("gateway/host/"));
inline constexpr kit::Records<api::StoredGatewaySettings> kSettingsRecord(
    SecretKind("gateway/settings"));
inline constexpr kit::Records<api::StoredGatewayState> kStateRecord(SecretKind("gateway/state"));
// The alerts are stored as an ordinary resource, not as a secret.
inline constexpr kit::Records<api::CertificateAlerts> kAlertsRecord(
    {.kind = domains::kAlertsResource,
     .prefix = domains::kAlertsResource,
     .description = "What is wrong with certificates: see `swarmctl gateway ls`.",
     .id_of_name = [](const std::string& name) { return name; }});

template <class T>
bool IsUnreadable(const Reader& store, const kit::Records<T>& records, const std::string& key) {
  return records.Has(store, key) && !records.Get(store, key);
}

// Stores `value`. An empty `value` removes the record instead, unless the record is unreadable.
template <class T>
Status PutOrRemove(Transaction& tx, const kit::Records<T>& records, const std::string& key,
                   const T& value) {
  if (value.ByteSizeLong() > 0) return records.Put(tx, key, value);
  return records.Get(tx, key) ? records.Remove(tx, key) : Status::Ok();
}

// Explains why no node serves the domains, and what to do.
std::string NoProxyText(const api::GatewaySettings& settings);

void FindCertificateProblems(const View& view, WallTime now, std::vector<Problem>* out);
// Sets `since` in each alert: to the stored time if the alert is stored already, or else to `now`.
void DateAlerts(const View& view, WallTime now, api::CertificateAlerts* alerts);

}  // namespace swarm::gateway
