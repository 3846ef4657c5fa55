// Passes the messages of a call on to a browser, as server-sent events.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "responses.h"
#include "swarm/rpc.h"

namespace swarm::webview {

// Returns the events for one message. [any]
using EventWriter = std::function<Result<std::string>(const Payload&)>;

// Reads the next message only when the browser has taken the last one, so no memory fills up. The
// last event is "end", with the call's error or an empty text. A browser that leaves cancels the
// call. Without `first_event`, the response begins with the first message, and an error before that
// becomes its status.
void SendAsEvents(std::shared_ptr<ClientStream> call, ExchangePtr exchange, EventWriter writer,
                  const std::string& first_event = "");

}  // namespace swarm::webview
