// Connects to an engine for what client and engine say to each other without our reading it.
#pragma once

#include <boost/asio/local/stream_protocol.hpp>
#include <functional>
#include <memory>
#include <string>

#include "relay.h"
#include "swarm/status.h"
#include "way.h"

namespace swarm::dockerapi {

struct Contact {
  // To the engine itself, or to what carries the bytes on to it over TCP.
  boost::asio::local::stream_protocol::socket socket;
  std::weak_ptr<Closable> carrier;
  int newest = 0;  // 43 if the engine's newest version of the API is 1.43
};

// Connects, and asks for the engine's version. `done` runs once on the thread of `executor`, after
// half a minute at the latest, unless the attempt is closed before.
std::shared_ptr<Closable> Reach(const boost::asio::any_io_executor& executor, const Way& way,
                                std::function<void(Result<Contact>)> done);

}  // namespace swarm::dockerapi
