// Who may call which method, as its option (swarm.sdk.rules) says. A method without that option is
// denied to every grant.
#pragma once

#include <optional>
#include <string_view>

#include "request_checks.h"
#include "visibility.h"

namespace swarm::access {

struct Rule {
  const google::protobuf::MethodDescriptor* method = nullptr;
  // The weakest role that may call. Nothing: the method is for nodes, or for the socket.
  std::optional<Role> least = std::nullopt;
  // For callers who are limited to stacks. Of a stream, it gets the first message.
  RequestCheck check = nullptr;
  // For all callers but admins.
  AnswerFilter filter = nullptr;
  // Gets the further messages of a stream whose first one was checked.
  LaterCheck check_later = nullptr;
};

// `path` is "/package.Service/Method". Nothing if the method has no rule.
std::optional<Rule> RuleFor(std::string_view path);

}  // namespace swarm::access
