#include "request_log.h"

#include <algorithm>
#include <cstdlib>
#include "base/strings.h"
#include "bundle.h"
#include "kit/text.h"
#include "swarm/times.h"

namespace swarm::gateway {
namespace {

constexpr std::size_t kMostFailingHosts = 200;

std::string RefusalOf(std::uint32_t status) {
  switch (status) {
    case 401:
      return "the password is missing or wrong";
    case 403:
      return "swarm.domain.allow does not include the client's address";
    case 429:
      return "the client is above swarm.domain.rate-limit";
    case 503:
      return "the route is not ready, or its labels are wrong: see `swarmctl gateway ls`";
    default:
      return "the request is malformed, has too many or too large headers, or may be an "
             "alternative spelling of a protected path";
  }
}

// Explains why a request failed. `state` says which side ended the request, and at which step: see
// "Session state at disconnection" in HAProxy's manual.
std::string FailureOf(const std::string& state, std::uint32_t status) {
  constexpr std::pair<std::string_view, const char*> kCauses[] = {
      {"SC",
       "no task accepts the connection: none is healthy, they listen at another port, or this node "
       "cannot reach them"},
      {"sC",
       "a task has not accepted the connection in time: it is starting, or its node cannot be "
       "reached"},
      {"SH", "the task has closed the connection without an answer, or its node has died"},
      {"S", "the connection to the task broke during the transfer"},
      {"s", "the task sent nothing for an hour"},
      {"PH", "the task's answer is not HTTP, or has too many or too large headers"},
      {"C", "the client has disconnected"},
      {"c", "the client sent nothing for too long"},
      {"R", "the proxy has run out of memory, open files or ports"}};
  if (state == "PR") return RefusalOf(status);
  if (state == "LR") return status == 404 ? "no service has this domain and path" : "";
  if (state == "--") return status >= 500 ? "the application has answered with this error" : "";
  const auto* cause = std::ranges::find_if(
      kCauses, [&state](const auto& one) { return state.starts_with(one.first); });
  return cause != std::end(kCauses)
             ? cause->second
             : "the proxy closed the connection in the state " + kit::PrintableLine(state, 2);
}

std::int64_t NumberIn(const std::string& text) {
  return std::clamp<std::int64_t>(std::strtoll(text.c_str(), nullptr, 10), 0, INT64_MAX / 1000);
}

// Amends the failure text if this node's network was broken at the time. The proxy sees only that a
// connection failed, and would blame the application.
void BlameNetwork(const std::string& state, const std::deque<BrokenPaths>& broken,
                  api::LoggedRequest* request) {
  const WallTime time = ToWallTime(request->time());
  const auto then = std::ranges::find_if(
      broken, [time](const BrokenPaths& one) { return one.from <= time && time <= one.until; });
  // A client may also give up while the proxy still tries to connect.
  const bool unconnected = state == "SC" || state == "sC" || state == "CC";
  if (then == broken.end() || (!unconnected && request->status() < 500)) return;
  const std::string why =
      "this node could not reach tasks on other nodes: see `swarmctl network check`";
  const bool is_the_cause =
      unconnected && (then->cut_off || then->service_ids.contains(request->service_id()));
  request->set_failure(
      is_the_cause
          ? why
          : request->failure() +
                "; meanwhile, this node had no contact with another node: see `swarmctl status`");
}

api::LoggedRequest RequestOf(const std::vector<std::string>& words) {
  api::LoggedRequest out;
  SetTimestamp(WallTime(std::chrono::microseconds(NumberIn(words[0]))), out.mutable_time());
  out.set_status(static_cast<std::uint32_t>(NumberIn(words[1])));
  out.set_failure(FailureOf(words[2], out.status()));
  out.set_milliseconds(static_cast<std::uint64_t>(NumberIn(words[3])));
  out.set_response_bytes(static_cast<std::uint64_t>(NumberIn(words[4])));
  out.set_client(kit::PrintableLine(words[5], 50));
  if (words[2] == "PR" && out.status() == 403 && out.client() == "0.0.0.0")
    out.set_failure(
        "X-Forwarded-For has no readable client address, so swarm.domain.allow refuses");
  out.set_service_id(words[6] == "-" ? "" : kit::PrintableLine(words[6], 64));
  out.set_method(kit::PrintableLine(words[7], 20));
  out.set_host(kit::PrintableLine(words[8], 253));
  out.set_path(kit::PrintableLine(words.back().substr(0, words.back().find('?')), 300));
  return out;
}

}  // namespace

api::ListRequestsResponse AnswerQuery(const api::RequestQuery& query, std::string_view lines,
                                      const std::deque<BrokenPaths>& broken) {
  const std::set<std::string> services(query.service_ids().begin(), query.service_ids().end());
  const std::string& host = query.request().host();
  api::ListRequestsResponse out;
  std::int64_t& cursor = (*out.mutable_cursors())[""] = query.after();
  while (!lines.empty() && !out.more()) {
    const std::size_t start = lines.rfind('\n') + 1;
    const std::vector<std::string> words = base::Split(lines.substr(start), ' ');
    lines = lines.substr(0, std::max<std::size_t>(start, 1) - 1);
    // Skip lines of another form, such as those of failed TLS handshakes.
    if (words.size() < 10 || words[0].find_first_not_of("0123456789") != std::string::npos)
      continue;
    if (NumberIn(words[0]) <= query.after()) break;
    cursor = std::max(cursor, NumberIn(words[0]));
    if ((query.restricted() && !services.contains(words[6])) ||
        (!host.empty() && std::ranges::count(NamesCovering(words[8]), host) == 0))
      continue;
    api::LoggedRequest request = RequestOf(words);
    // HAProxy's log of failed requests also contains requests whose retry succeeded.
    if (query.request().failed() && request.failure().empty()) continue;
    BlameNetwork(words[2], broken, &request);
    out.set_more(std::cmp_greater_equal(out.requests_size(), query.request().limit()));
    if (!out.more()) *out.add_requests() = std::move(request);
  }
  return out;
}

void FailingHosts::Add(const std::string& host, const RequestCounts& counts, SteadyTime now) {
  if (counts.errors == 0 && !series_.contains(host)) return;
  Series& series = series_.try_emplace(host, Series{now, now, {}}).first->second;
  if (counts.errors > 0) series.last = now;
  // Old counts decay, so that even a long outage is cleared soon after its cause is gone.
  if (counts.requests > 0)
    series.counts = {(series.counts.requests * 3 / 4) + (counts.requests * 100),
                     series.counts.errors * 3 / 4};
  series.counts.errors += counts.errors * 100;
  // On a quiet site, successes would take minutes to outweigh the errors.
  const bool recovered = counts.requests > 0 && now - series.last >= std::chrono::seconds(30);
  if (recovered || series.counts.errors * 2 < series.counts.requests) series_.erase(host);
}

std::set<std::string> FailingHosts::List(SteadyTime now) {
  std::erase_if(
      series_, [now](const auto& one) { return now - one.second.last > std::chrono::minutes(15); });
  std::set<std::string> hosts;
  for (const auto& [host, series] : series_) {
    if (series.last - series.first >= std::chrono::minutes(1) && hosts.size() < kMostFailingHosts)
      hosts.insert(host);
  }
  return hosts;
}

}  // namespace swarm::gateway
