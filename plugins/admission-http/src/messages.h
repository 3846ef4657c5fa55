// The JSON that a server gets, and what its answer means: see docs/reference/admission.md.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "admission/client.h"
#include "kit/http.h"

namespace swarm::admission_http {

// It has no secret values. InvalidArgument if the new specification cannot be written as JSON.
Result<std::string> BodyOf(const admission::Question& question);
// `server` and `service` are names for the texts.
admission::Answer AnswerOf(const std::string& server, const std::string& service,
                           const Result<http::Reply>& reply);

}  // namespace swarm::admission_http
