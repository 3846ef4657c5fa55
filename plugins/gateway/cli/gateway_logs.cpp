// swarmctl gateway logs.
#include <absl/strings/str_cat.h>

#include <set>

#include "base/json.h"
#include "gateway_calls.h"
#include "output/listing.h"
#include "swarmd/v1/gateway.calls.h"

namespace swarm::ctl {
namespace {

std::string RequestLine(const swarmd::v1::LoggedRequest& request, bool as_json) {
  if (std::string json; as_json) {
    JsonWriter().Append(request, json);
    return base::WriteJson(base::ParseJson(json));
  }
  google::protobuf::Timestamp second = request.time();
  second.clear_nanos();
  return Escaped(absl::StrCat(
      AbsoluteTime(second), " ", request.node(), " ", request.client(), " ", request.method(), " ",
      request.host(), request.path(), " ", request.status(), " ", request.milliseconds(), "ms ",
      request.response_bytes(), "B", request.failure().empty() ? "" : ": ", request.failure()));
}

Status ShowGatewayLogs(Invocation& run) {
  constexpr std::uint32_t kMostRequests = 1000;
  if (run.arguments.size() > 1) return run.Misused("name at most one domain");
  if (run.flags.Uint("tail") > kMostRequests) return run.Misused("--tail is at most 1000");
  const bool as_json = run.flags.Given("format");
  if (as_json && run.flags.String("format") != "json")
    return run.Misused("--format takes only json");
  swarmd::v1::ListRequestsRequest request;
  request.set_host(run.arguments.empty() ? "" : ToLower(run.arguments.front()));
  request.set_failed(run.flags.Bool("failed"));
  request.set_limit(run.flags.Given("tail") ? static_cast<std::uint32_t>(run.flags.Uint("tail"))
                                            : 100);
  std::set<std::string> warned;
  run.EndWithReader();
  for (bool first = true;
       first || (run.flags.Bool("follow") && run.environment.pause(std::chrono::seconds(1)));
       first = false) {
    auto answer = run.client.Call(swarmd::v1::Gateway::kListRequests, request);
    if (!first && answer.status().code() == Code::kResourceExhausted) continue;
    if (!first && answer.status().code() == Code::kUnavailable) {
      answer = swarmd::v1::ListRequestsResponse();
      answer->add_warnings("no leader answers; trying again");
    }
    SWARM_RETURN_IF_ERROR(answer.status());
    if (!first && answer->more())
      answer->add_warnings("more than 1000 requests arrive per second, so some are left out");
    for (const std::string& warning : answer->warnings()) {
      if (warned.insert(warning).second) run.Warn(warning);
    }
    for (const swarmd::v1::LoggedRequest& one : answer->requests())
      run.out += RequestLine(one, as_json) + "\n";
    run.Flush();
    if (!answer->cursors().empty()) *request.mutable_cursors() = answer->cursors();
    request.set_limit(kMostRequests);
  }
  return Status::Ok();
}

}  // namespace

Command GatewayLogsCommand() {
  return {
      "logs",
      {},
      "[domain]",
      "Show recent HTTP requests from all nodes, and why requests failed",
      {{"failed", 0, FlagKind::kBool, "",
        "Only server errors, and requests that the proxy refused"},
       {"follow", 'f', FlagKind::kBool, "", "Keep printing new requests"},
       {"format", 0, FlagKind::kString, "", "With json, print one object for each request"},
       {"tail", 0, FlagKind::kUint, "", "Number of requests to show, up to 1000 (default: 100)"}},
      {},
      ShowGatewayLogs,
      Completes::kNothing,
      "Each line shows the time, the node, the client, the request without its query, the status, "
      "the\n"
      "duration and the size of the response. A request is listed once it has finished."};
}

}  // namespace swarm::ctl
