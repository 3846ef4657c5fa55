// What a viewer or a deployer sees of the cluster.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kit/caller.h"
#include "model/stack.h"
#include "privileges/policy.h"
#include "swarm/store.h"

namespace swarm::access {

// A caller, and this manager's state at the time of its call.
struct Viewpoint {
  Caller caller;
  const privileges::Policy* policy = nullptr;  // null without admission-policy
  ViewPtr view;
  const google::protobuf::MethodDescriptor* method = nullptr;  // the called method

  bool Owns(const pb::Annotations& object) const { return caller.Sees(model::StackOf(object)); }
  // A task keeps the labels that its service had at the task's creation, so the service's current
  // labels take precedence.
  bool Owns(const pb::Task& task) const;
  // Whether there is a stack label, even an empty one, that names none of the caller's stacks.
  bool NamesForeignStack(const option::Labels& labels) const {
    const std::string* stack = model::StackLabelIn(labels);
    return stack != nullptr && !caller.Sees(*stack);
  }
  // Returns whether the caller is a deployer whose grant is permitted `asked`. A null `service`
  // means any service.
  bool Permits(const privileges::Asked& asked, const pb::Annotations* service) const;
};

// Returns the part of an answer that the caller may see, or nothing if a message of a stream is to
// be left out.
using AnswerFilter = Result<std::optional<Payload>> (*)(const Viewpoint& from,
                                                        const Payload& answer);

// Returns the filter for a method whose .proto options set `own_checks`. Returns null if every
// caller may see the whole response.
AnswerFilter FilterFor(const google::protobuf::Descriptor& response);

}  // namespace swarm::access
