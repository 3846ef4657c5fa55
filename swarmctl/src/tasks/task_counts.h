// How far the tasks of many services are, asked for in a few calls.
#pragma once

#include <google/protobuf/repeated_ptr_field.h>

#include <map>
#include <string>

#include "manager/client.h"
#include "services/service_summary.h"

namespace swarm::ctl {

// By the services' ids. Tasks on nodes that are down do not run, whatever they last reported.
Result<std::map<std::string, TaskCounts>> CountTasks(
    Client& client, const google::protobuf::RepeatedPtrField<pb::Service>& services);

}  // namespace swarm::ctl
