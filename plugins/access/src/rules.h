// Reads from a method's option (swarm.sdk.rules) who may call it. A method without that option is
// denied to every grant.
#pragma once

#include <optional>
#include <string_view>

#include "request_checks.h"
#include "visibility.h"

namespace swarm::access {

struct Rule {
  const google::protobuf::MethodDescriptor* method = nullptr;
  // The weakest role that may call. If unset, only nodes or the local socket may call.
  std::optional<Role> min_role = std::nullopt;
  // Checks requests of callers who are limited to stacks. For a stream, it checks the first
  // message.
  RequestCheck check = nullptr;
  // Filters the answers for all callers but admins.
  AnswerFilter filter = nullptr;
  // Checks the later messages of a stream whose first message was checked.
  LaterCheck check_later = nullptr;
};

// `path` is "/package.Service/Method". Returns nullopt if the method has no rule.
std::optional<Rule> RuleFor(std::string_view path);

}  // namespace swarm::access
