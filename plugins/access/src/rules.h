// Who may call which method. A method without a rule is denied to every grant.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "request_checks.h"
#include "visibility.h"

namespace swarm::access {

struct Rule {
  // "package.Service/Method", or "package.Service/" for all of its methods.
  std::string_view method;
  // The weakest role that may call. Nothing: the method is for nodes, or for the socket.
  std::optional<Role> least = std::nullopt;
  // For callers who are limited to stacks. Of a stream, it gets the first message.
  RequestCheck check = nullptr;
  // For all callers but admins.
  AnswerFilter filter = nullptr;
  // Gets the further messages of a stream whose first one was checked.
  Status (*check_later)(Payload* message) = nullptr;
  // Set if the role comes from the .proto file.
  const google::protobuf::MethodDescriptor* declared = nullptr;
};

// `method` is the full name. Nothing if it has no rule.
std::optional<Rule> RuleFor(std::string_view method);
// The table. Most methods of plugins are not in it.
std::span<const Rule> AllRules();

}  // namespace swarm::access
