// A *lenient writer* is a service whose tasks wrote their data without being strict: under a
// Docker Engine, or before that mark existed. It may go on sharing a database with other lenient
// writers, but gains no new partner. A record in the store says so, because a deployment or a
// rollback would drop a label of the service.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "swarm/store.h"

namespace swarm::volumes {

// For the migration of the store: records the data that the service's tasks have written without
// the label, if there is any. Does nothing if the service already has a record.
Status RecordLenientWriter(Transaction& tx, const std::string& service_id);
// Returns whether `container` writes some of the data in the service's record.
bool IsLenientWriter(const Reader& store, const std::string& service_id,
                     const pb::ContainerSpec& container);
// Removes the service's record, if it has one.
Status ForgetLenientWriter(Transaction& tx, const std::string& service_id);

}  // namespace swarm::volumes
