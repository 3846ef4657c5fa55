// What the page shows, as JSON: a part of a list at a time, so that large clusters cost no more.
// Threading: pure functions; a view and a tally that go together.
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

#include "http/message.h"
#include "swarm/status.h"
#include "swarm/store.h"
#include "tally.h"

namespace swarm::webview {

using Json = nlohmann::json;

struct Range {
  std::string search;  // in lower case; of names and images
  std::size_t offset = 0;
  std::size_t limit = 50;
};
// InvalidArgument if a number is none.
Result<Range> RangeOf(const http::ServerRequest& request);

// Numbers for the top of the page.
Json Overview(const View& view, const Tally& tally);
// Each has "total" and "items". Services that lack tasks and nodes in trouble come first.
Json Services(const View& view, const Tally& tally, const Range& range);
Json Nodes(const View& view, const Tally& tally, const Range& range);
Json Networks(const View& view, const Range& range);
// Those that match `by`: live ones first, then by slot, the newest first.
Json Tasks(const View& view, const By& by, const Range& range);

Json Describe(const pb::Service& service, const Share& tasks);
Json Describe(const pb::Node& node, const Share& tasks);

}  // namespace swarm::webview
