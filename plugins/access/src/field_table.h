// The table of the fields that a deployer may set in a spec. Unlisted fields are refused.
#pragma once

#include <google/protobuf/message.h>

#include <string>

#include "visibility.h"

namespace swarm::access {

bool IsListed(const google::protobuf::FieldDescriptor& field);

// Returns PermissionDenied, with the field and a remedy, if `spec` sets a field that a deployer may
// not set. `spec` belongs to a service, network, secret or config, which `subject` names. Values
// that `stored` already has are accepted. `stored` may be null.
Status CheckFields(const Viewpoint& from, const std::string& subject,
                   const google::protobuf::Message& spec, const google::protobuf::Message* stored);

// Clears the fields that a deployer may change even on a service to which an administrator gave
// privileges that the deployer lacks.
void ClearChangeable(google::protobuf::Message* spec);

}  // namespace swarm::access
