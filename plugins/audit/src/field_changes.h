// The differences between two messages, field by field, without the values that must stay secret.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarmd/v1/audit.pb.h"

namespace swarm::audit {

namespace api = ::swarmd::v1;

inline constexpr std::string_view kHiddenValue = "(hidden)";

// Adds the fields in which two messages of one type differ to the record. `before` is null for an
// object that is new. `prefix` is put before each field's name.
void AddChanges(const google::protobuf::Message* before, const google::protobuf::Message& after,
                const std::string& prefix, api::AuditRecord* record);

// The values in the message that a record must not show: all bytes, registry logins, the values of
// variables and of drivers' options, and tokens.
std::vector<std::string> SecretValues(const google::protobuf::Message& message);

}  // namespace swarm::audit
