// Wraps the rpc interfaces for an optional plugin (a user's plugin that the node can run without),
// so that its handlers, filters and callbacks run on the plugin's own threads. While the plugin is
// blocked or has failed, calls to it are refused.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "containment/lease.h"
#include "swarm/call_filter.h"
#include "swarm/rpc.h"

namespace swarm::containment {

// Returns the refusal for a request that the plugin should check, but cannot because of `why`.
Status RefuseUnchecked(const Status& why);

// Returns a router that runs the plugin's handlers and filters on the plugin's own threads.
// Whenever the plugin adds a filter, `on_filter` gets the methods that the filter wants. "*" stands
// for restricted calls (the calls of users with a grant), which every filter gets.
std::unique_ptr<Router> GuardRouter(Router& router, std::shared_ptr<Lease> lease,
                                    std::function<void(std::vector<std::string>)> on_filter);

// Returns a channel that runs the plugin's callbacks on the plugin's own threads, and adds
// `metadata` to each call.
std::shared_ptr<Channel> GuardChannel(std::shared_ptr<Channel> channel,
                                      std::shared_ptr<Lease> lease, Metadata metadata = {});

// Returns a filter that replaces the filters of a plugin that is not running. It refuses the calls
// that those filters would have seen.
std::shared_ptr<CallFilter> MakeRefusingFilter(std::set<std::string, std::less<>> methods,
                                               const Status& why);

// Registers handlers that refuse a stopped plugin's commands with the error `why`. Without a
// handler, a client would conclude that the node lacks the plugin.
std::vector<std::unique_ptr<Registration>> RefuseCommands(Router& router, std::string_view plugin,
                                                          const Status& why);

}  // namespace swarm::containment
