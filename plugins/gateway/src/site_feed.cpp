#include "site_feed.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/status_text.h"
#include "conditions/names.h"
#include "kit/caller.h"
#include "kit/stream_handler.h"
#include "swarmd/v1/gateway_nodes.calls.h"

namespace swarm::gateway {
namespace {

// This is far below the size limit of an RPC message.
constexpr std::size_t kMessageBytes = std::size_t{512} * 1024;
constexpr Duration kKeepaliveEvery = std::chrono::seconds(15);

}  // namespace

// A node with an open stream. At most one message to it is unacknowledged, so only the set
// `changed` grows if the node is slow.
struct SiteFeed::Follower {
  std::string node_id;
  ServerStreamPtr stream;
  bool allowed = false;  // the node meets the constraints
  bool due = true;       // a message is needed even if no host has changed
  std::set<std::string> changed;
  std::uint64_t sent = 0;
  std::uint64_t handled = 0;
  std::string error;
  std::set<std::string> failing_hosts;
  std::unique_ptr<Timer> keepalive;
};

SiteFeed::SiteFeed(ComponentContext& context, Router& router, Function<void()> on_report)
    : context_(context), on_report_(std::move(on_report)), methods_(context, router) {}

SiteFeed::~SiteFeed() {
  methods_.Clear();
  for (const auto& [id, follower] : followers_) {
    follower->stream->Finish({Code::kUnavailable, "this manager is no longer the leader"});
  }
}

void SiteFeed::Open() {
  const auto accept = [this](const ServerStreamPtr& stream) { Accept(stream); };
  methods_.Add(api::GatewayNodes::kFollowSites, context_.Bind(accept));
}

void SiteFeed::Put(api::Site site) {
  api::Site& known = sites_[site.host()];
  if (known.SerializeAsString() == site.SerializeAsString()) return;
  known = std::move(site);
  MarkChanged(known.host());
}

void SiteFeed::Remove(const std::string& host) {
  const auto removed = sites_.extract(host);
  if (removed) MarkChanged(removed.key());
}

void SiteFeed::SetAccountThumbprint(const std::string& thumbprint) {
  if (thumbprint == std::exchange(thumbprint_, thumbprint)) return;
  for (const auto& [id, follower] : followers_) follower->due = true;
  SendSoon();
}

void SiteFeed::SetTrusted(const api::TrustedProxies& trusted) {
  if (trusted.SerializeAsString() == std::exchange(trusted_, trusted).SerializeAsString()) return;
  for (const auto& [id, follower] : followers_) follower->due = true;
  SendSoon();
}

void SiteFeed::SetConstraints(std::vector<constraint::Constraint> constraints) {
  constraints_ = std::move(constraints);
  const ViewPtr view = context_.Read();
  for (const auto& [id, follower] : followers_) ApplyConstraints(*follower, *view);
}

void SiteFeed::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kNode) continue;
    const auto found = followers_.find(event.As<pb::Node>()->id());
    if (found != followers_.end()) ApplyConstraints(*found->second, *context_.Read());
    on_report_();
  }
}

bool SiteFeed::IsProxy(const Follower& follower, const Reader& store) {
  // Check the node's state too, because the stream of a dead machine stays open for a while.
  const auto node = store.Get<pb::Node>(follower.node_id);
  return follower.allowed && node && node->status().state() != pb::NodeStatus::DOWN;
}

bool SiteFeed::HasProxies() const {
  const ViewPtr view = context_.Read();
  return std::ranges::any_of(followers_,
                             [&view](const auto& one) { return IsProxy(*one.second, *view); });
}

bool SiteFeed::AllowsAnyNode() const {
  bool found = false;
  (void)context_.Read()->ForEach<pb::Node>(By::All(), [&](const pb::Node& stored) {
    found = constraint::Match(constraints_, stored);
    return !found;
  });
  return found;
}

std::vector<ProxyState> SiteFeed::Proxies() const {
  std::vector<ProxyState> out;
  const ViewPtr view = context_.Read();
  for (const auto& [id, follower] : followers_) {
    if (!IsProxy(*follower, *view)) continue;
    const bool current =
        !follower->due && follower->changed.empty() && follower->handled == follower->sent;
    out.push_back({id, current, follower->error});
  }
  return out;
}

std::set<std::string> SiteFeed::FailingHosts() const {
  std::set<std::string> hosts;
  for (const auto& [id, follower] : followers_) {
    if (follower->allowed)
      hosts.insert(follower->failing_hosts.begin(), follower->failing_hosts.end());
  }
  return hosts;
}

void SiteFeed::Ask(const std::string& node_id, const api::RequestQuery& query) {
  api::SiteChanges message;
  message.set_keepalive(true);
  *message.mutable_query() = query;
  followers_.at(node_id)->stream->Send(Payload::Of(std::move(message)), [](bool) {});
}

void SiteFeed::Accept(const ServerStreamPtr& stream) {
  const auto& caller = stream->context()->caller();
  // A manager's own proxy calls with the identity of a client of the local socket.
  using Kind = access::Caller::Kind;
  const Kind kind = access::CallerOf(*stream->context()).kind;
  if (!caller || (kind != Kind::kNode && kind != Kind::kSocket)) {
    return stream->Finish({Code::kPermissionDenied, "only nodes may watch the list of sites"});
  }
  const auto follower = std::make_shared<Follower>();
  follower->node_id = caller->node_id;
  follower->stream = stream;
  if (const auto earlier = std::exchange(followers_[follower->node_id], follower)) {
    earlier->stream->Finish(
        {Code::kAborted, "the node has opened a newer stream, which replaces this stream"});
  }
  ApplyConstraints(*follower, *context_.Read());
  Send(follower);
  Read(follower);
  KeepAlive(*follower);
}

void SiteFeed::KeepAlive(Follower& follower) {
  follower.keepalive = context_.loop().After(kKeepaliveEvery, [this, &follower] {
    api::SiteChanges nothing;
    nothing.set_keepalive(true);
    if (follower.handled == follower.sent) follower.stream->Send(Payload::Of(nothing), [](bool) {});
    KeepAlive(follower);
  });
}

void SiteFeed::Read(const std::shared_ptr<Follower>& follower) {
  follower->stream->Read(
      context_.Bind([this, weak = std::weak_ptr(follower)](const std::optional<Payload>& payload) {
        const auto reading = weak.lock();
        if (!reading) return;
        const auto report = payload.value_or(Payload()).As<api::ProxyReport>();
        if (report.ok() && (*report)->query_id() != 0) {
          answered_(reading->node_id, **report);
          return Read(reading);
        }
        if (payload && report.ok()) {
          reading->failing_hosts.clear();
          for (const std::string& host : (*report)->failing_hosts()) {
            if (sites_.contains(host)) reading->failing_hosts.insert(host);
          }
          reading->handled = (*report)->handled();
          reading->error = base::StatusText((*report)->error(), conditions::kLongestMessage);
          Send(reading);
          Read(reading);
        } else {
          reading->stream->Finish(report.status());
          followers_.erase(reading->node_id);
        }
        on_report_();
      }));
}

void SiteFeed::ApplyConstraints(Follower& follower, const Reader& store) {
  const auto node = store.Get<pb::Node>(follower.node_id);
  const bool allowed = node && constraint::Match(constraints_, *node);
  if (allowed == std::exchange(follower.allowed, allowed)) return;
  for (const auto& [host, site] : sites_) follower.changed.insert(host);
  SendSoon();
}

void SiteFeed::MarkChanged(const std::string& host) {
  for (const auto& [id, follower] : followers_) {
    if (follower->allowed) follower->changed.insert(host);
  }
  SendSoon();
}

// Defers sending, so that the changes of one commit go into the same message.
void SiteFeed::SendSoon() {
  if (std::exchange(sending_soon_, true)) return;
  context_.Bind([this] {
    sending_soon_ = false;
    for (const auto& [id, follower] : followers_) Send(follower);
  })();
}

void SiteFeed::Send(const std::shared_ptr<Follower>& follower) {
  if (follower->handled != follower->sent || (!follower->due && follower->changed.empty())) return;
  api::SiteChanges changes;
  for (std::size_t bytes = 0; bytes < kMessageBytes && !follower->changed.empty();) {
    const auto host = follower->changed.extract(follower->changed.begin());
    const auto site = sites_.find(host.value());
    if (follower->allowed && site != sites_.end()) {
      *changes.add_sites() = site->second;
      bytes += site->second.ByteSizeLong();
    } else {
      changes.add_removed_hosts(host.value());
      bytes += host.value().size();
    }
  }
  changes.set_more(!follower->changed.empty());
  changes.set_account_thumbprint(thumbprint_);
  *changes.mutable_trusted() = trusted_;
  follower->due = false;
  ++follower->sent;
  follower->stream->Send(Payload::Of(std::move(changes)), [](bool) {});
}

}  // namespace swarm::gateway
