// What a viewer or a deployer sees of the cluster.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kit/caller.h"
#include "privileges/policy.h"
#include "swarm/store.h"

namespace swarm::access {

// The stack that the labels name; empty for none.
const std::string& StackOf(const pb::Annotations& annotations);

// A caller, and this manager's state at the time of its call.
struct Viewpoint {
  Caller caller;
  const privileges::Policy* policy = nullptr;  // null without admission-policy
  ViewPtr view;
  const google::protobuf::MethodDescriptor* method = nullptr;  // see Rule::declared

  bool Owns(const pb::Annotations& object) const { return caller.Sees(StackOf(object)); }
  // A task keeps the labels that its service had when it was made, so the service counts first.
  bool Owns(const pb::Task& task) const;
  // Whether a rule that names the grant permits this. `service` null: for any service.
  bool Permits(const privileges::Asked& asked, const pb::Annotations* service) const;
};

// Returns the part of an answer that the caller may see, or nothing if a message of a stream is to
// be left out.
using AnswerFilter = Result<std::optional<Payload>> (*)(const Viewpoint& from,
                                                        const Payload& answer);

// It exists for the responses that rules.cpp names.
template <class Response>
Result<std::optional<Payload>> Visible(const Viewpoint& from, const Payload& answer);

}  // namespace swarm::access
