// The gateway's records in the store. Each is an internal secret: no list has it, no read returns
// its data, no service can use it, and backups and Docker Engines among the managers keep it.
#pragma once

#include <string>

#include "swarm/store.h"
#include "swarmd/v1/gateway.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

// No user can give a secret a name with a slash.
inline constexpr char kSettingsRecord[] = "gateway/settings";  // a StoredGatewaySettings
inline constexpr char kStateRecord[] = "gateway/state";        // a StoredGatewayState
inline constexpr char kHostRecords[] = "gateway/host/";        // with the host: a StoredHost

// Leaves `out` empty if there is no such record.
void ReadRecord(const Reader& store, const std::string& name, google::protobuf::Message* out);
// Empty data removes the record.
Status WriteRecord(Transaction& tx, const std::string& name, const std::string& data);

api::CertificateAlerts ReadAlerts(const Reader& store);
Status WriteAlerts(Transaction& tx, const api::CertificateAlerts& alerts);

}  // namespace swarm::gateway
