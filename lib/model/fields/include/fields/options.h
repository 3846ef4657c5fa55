// Reads the options that .proto files set on methods and fields (sdk/v1/options.proto).
// Threading: [any].
#pragma once

#include <google/protobuf/message.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "sdk/v1/options.pb.h"
#include "swarm/rpc.h"

namespace swarm::fields {

// Returns null unless the method exists and has the option `rules`. `path` is
// "/package.Service/Method".
const google::protobuf::MethodDescriptor* MethodWithRules(std::string_view path);
inline const sdk::Rules& RulesOf(const google::protobuf::MethodDescriptor& method) {
  return method.options().GetExtension(sdk::rules);
}
inline const sdk::Field& OptionsOf(const google::protobuf::FieldDescriptor& field) {
  return field.options().GetExtension(sdk::field);
}

// Parses the payload into a new, mutable message of this type.
Result<std::shared_ptr<google::protobuf::Message>> ParseAs(const google::protobuf::Descriptor& type,
                                                           const Payload& payload);
// Returns the values of the message's top-level fields that are marked as stack names.
std::vector<std::string> StacksOf(const google::protobuf::Message& message);

}  // namespace swarm::fields
