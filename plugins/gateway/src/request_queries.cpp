#include "request_queries.h"

#include <algorithm>
#include "bundle.h"
#include "kit/caller.h"
#include "model/stack.h"
#include "request_log.h"

namespace swarm::gateway {
namespace {

constexpr std::size_t kMostOpenQueries = 16;
constexpr Duration kQueryTimeout = std::chrono::seconds(3);

}  // namespace

RequestQueries::RequestQueries(ComponentContext& context, SiteFeed& feed, const DomainTable& table)
    : context_(context), feed_(feed), table_(table) {
  feed_.OnAnswer([this](const std::string& node_id, const api::ProxyReport& report) {
    OnNodeAnswer(node_id, report);
  });
}

Status RequestQueries::List(const CallContext& call, const api::ListRequestsRequest& request,
                            UnaryReply& reply) {
  if (request.limit() > kMostListedRequests)
    return {Code::kInvalidArgument, "the gateway lists up to 1000 requests"};
  if (!request.host().empty() && !domains::IsHost(request.host()))
    return {Code::kInvalidArgument,
            "name a domain such as shop.example.com, without a port or a path"};
  if (pending_.size() == kMostOpenQueries)
    return {Code::kResourceExhausted,
            "16 clients are already reading the gateway's log; try again"};
  api::RequestQuery query;
  query.set_id(++last_id_);
  query.mutable_request()->set_host(request.host());
  query.mutable_request()->set_failed(request.failed());
  query.mutable_request()->set_limit(request.limit());
  const access::Caller caller = access::CallerOf(call);
  query.set_restricted(!caller.stacks.empty());
  const std::vector<std::string> names = NamesCovering(request.host());
  std::set<std::string> services;
  for (const auto& [host, claims] : table_.hosts()) {
    if (!request.host().empty() && std::ranges::count(names, host) == 0 &&
        NamesCovering(host).back() != request.host())
      continue;
    for (const Claim& claim : claims) {
      if (caller.Sees(model::StackOf(*claim.service))) services.insert(claim.service->id());
    }
  }
  if (query.restricted()) query.mutable_service_ids()->Assign(services.begin(), services.end());
  PendingQuery& open = pending_[query.id()];
  open.limit = static_cast<int>(request.limit());
  open.reply = std::move(reply);
  if (services.empty()) open.response.add_warnings("`swarmctl gateway ls` lists no such domain");
  *open.response.mutable_cursors() = request.cursors();
  for (const ProxyState& proxy : feed_.Proxies()) {
    open.awaited.insert(proxy.node_id);
    query.set_after(request.cursors().contains(proxy.node_id) ? request.cursors().at(proxy.node_id)
                                                              : 0);
    feed_.Ask(proxy.node_id, query);
  }
  open.timeout = context_.loop().After(open.awaited.empty() ? Duration() : kQueryTimeout,
                                       [this, id = query.id()] { Finish(id); });
  return Status::Ok();
}

void RequestQueries::OnNodeAnswer(const std::string& node_id, const api::ProxyReport& report) {
  const auto found = pending_.find(report.query_id());
  if (found == pending_.end() || found->second.awaited.erase(node_id) == 0) return;
  PendingQuery& open = found->second;
  const api::ListRequestsResponse& answer = report.answer();
  const std::string hostname = HostnameOf(node_id);
  auto& requests = *open.response.mutable_requests();
  for (int i = std::min(answer.requests_size(), open.limit) - 1; i >= 0; --i)
    (*requests.Add() = answer.requests(i)).set_node(hostname);
  std::stable_sort(requests.pointer_begin(), requests.pointer_end(),
                   [](const auto* a, const auto* b) {
                     return std::pair(a->time().seconds(), a->time().nanos()) <
                            std::pair(b->time().seconds(), b->time().nanos());
                   });
  if (answer.more() || requests.size() > open.limit) open.response.set_more(true);
  requests.DeleteSubrange(0, std::max(0, requests.size() - open.limit));
  if (answer.cursors().contains(""))
    (*open.response.mutable_cursors())[node_id] = answer.cursors().at("");
  if (!answer.warnings().empty())
    open.response.add_warnings("the proxy of node " + hostname + " does not answer");
  if (open.awaited.empty()) Finish(report.query_id());
}

void RequestQueries::Finish(std::uint64_t id) {
  PendingQuery open = std::move(pending_.extract(id).mapped());
  for (const std::string& node_id : open.awaited)
    open.response.add_warnings("node " + HostnameOf(node_id) + " does not answer");
  open.reply(Payload::Of(std::move(open.response)));
}

std::string RequestQueries::HostnameOf(const std::string& node_id) const {
  const auto node = context_.Read()->Get<pb::Node>(node_id);
  return node ? node->description().hostname() : node_id;
}

}  // namespace swarm::gateway
