// Appends the warnings of admission servers to a response, as the extra fields of
// swarmd.v1.AdmissionWarnings, and reads them back.
// Threading: [any]; pure functions.
#pragma once

#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include <algorithm>
#include <string>
#include <vector>

#include "swarm/rpc.h"
#include "swarmd/v1/admission.pb.h"

namespace swarm::admission {

inline Payload WithWarnings(Payload response, const std::vector<std::string>& warnings) {
  if (warnings.empty()) return response;
  swarmd::v1::AdmissionWarnings more;
  more.mutable_warnings()->Assign(warnings.begin(), warnings.end());
  return Payload::FromBytes(response.Bytes() + more.SerializeAsString());
}

inline std::vector<std::string> WarningsIn(const google::protobuf::Message& response) {
  std::string bytes;
  response.GetReflection()->GetUnknownFields(response).SerializeToString(&bytes);
  swarmd::v1::AdmissionWarnings more;
  if (!more.ParseFromString(bytes)) return {};
  // Drop duplicates, because the leader and the manager that forwarded the call may both warn that
  // no server was asked.
  std::vector<std::string> out;
  for (const std::string& warning : more.warnings()) {
    if (std::ranges::count(out, warning) == 0) out.push_back(warning);
  }
  return out;
}

}  // namespace swarm::admission
