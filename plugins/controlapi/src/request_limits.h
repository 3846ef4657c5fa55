// The limits that the control API applies to requests. docs/reference/limits.md lists them.
#pragma once

#include <google/protobuf/message.h>

#include <string_view>

#include "swarm/status.h"
#include "swarm/store.h"

namespace swarm::controlapi {

// Checks every list, duration, size and number of a request that writes, and that its texts are
// UTF-8: not every manager can read other text. `name` is the name of the object, if the request
// has one.
Status CheckFieldLimits(const google::protobuf::Message& request, std::string_view name);

// Checks the number and the size of the service's tasks, alone and with those of the other
// services. `stored` is null for a new service.
Status CheckTaskLimits(const pb::ServiceSpec& spec, const pb::Service* stored, const Reader& view);

// Checks that the object fits into one entry of the log.
Status CheckObjectSize(const google::protobuf::Message& object);

// Refuses blank filters. A blank prefix would match every object, and a client might go on to
// remove what it finds.
Status CheckFiltersNotBlank(const google::protobuf::Message& filters);

}  // namespace swarm::controlapi
