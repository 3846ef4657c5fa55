// The request that carries a message, and what its outcome means. A URL is a secret, so no text
// that these functions return has a part of it.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>

#include "kit/http.h"
#include "swarm/status.h"

namespace swarm::notify {

Status CheckUrl(std::string_view url);
http::Request WebhookRequest(const std::string& url, const std::string& text);
// Empty if the receiver has taken the message.
std::string DeliveryError(std::string_view url, const Result<http::Reply>& reply);

}  // namespace swarm::notify
