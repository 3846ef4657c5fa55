// Code that clients and managers share for the gRPC service swarmd.v1.Deployments, which checks a
// deployment's writes without storing them.
#pragma once

#include <cstddef>
#include <string_view>

#include "swarm/status.h"
#include "swarmd/v1/deployments.pb.h"

namespace swarm::validation {

using Write = ::swarmd::v1::PlannedWrite;
using Refusal = ::swarmd::v1::WriteRefusal;
using Request = ::swarmd::v1::ValidationRequest;
using Response = ::swarmd::v1::ValidationResponse;

// The prefix of the IDs of objects that the deployment would create. No stored object has such an
// ID.
inline constexpr std::string_view kPlannedIdPrefix = "new ";
inline constexpr int kMaxWrites = 2000;
inline constexpr int kMaxRefusals = 200;

// InvalidArgument if the request is beyond a limit, or if a write lacks its request or its ID.
Status CheckRequest(const Request& request);

// These return the request inside the write. They return null if the write only names an image, or
// is empty.
const google::protobuf::Message* RequestIn(const Write& write);
google::protobuf::Message* MutableRequestIn(Write* write);

// Cuts the middle out of a long text. Errors quote parts of the request, but gRPC clients accept
// only 8 KiB of headers.
Status Shortened(const Status& error);

Refusal RefusalOf(int write, const Status& error);
Status StatusOf(const Refusal& refusal);

}  // namespace swarm::validation
