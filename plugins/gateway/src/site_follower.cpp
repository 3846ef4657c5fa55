#include "site_follower.h"

#include <utility>

#include "swarm/bind.h"
#include "swarmd/v1/gateway_nodes.calls.h"

namespace swarm::gateway {
namespace {

// The leader sends a keepalive every 15 seconds.
constexpr Duration kSilenceTimeout = std::chrono::seconds(40);
constexpr Duration kRetryAfterDeparture = std::chrono::seconds(30);

}  // namespace

SiteFollower::SiteFollower(InstanceContext& context, std::shared_ptr<Loop> loop,
                           HaproxyOptions options)
    : loop_(std::move(loop)),
      log_(context.logger()),
      runtime_(context.runtime()),
      proxy_(context, *loop_, std::move(options)),
      stream_(loop_, log_, api::GatewayNodes::kFollowSites,
              {.silence_timeout = kSilenceTimeout, .on_open = [this] { session_ = {}; }},
              [this](const auto& changes) {
                if (!changes->keepalive()) Apply(*changes);
                if (changes->has_query()) Answer(changes->query());
              }) {}

void SiteFollower::Attach(std::shared_ptr<ManagerSource> managers, std::shared_ptr<Channel> local) {
  if (managers) return stream_.Attach(std::move(managers), runtime_.NewRandom());
  stream_.Attach(std::move(local));
}

void SiteFollower::Depart() {
  proxy_.End();
  wanted_ = {};
  // Keep reconnecting at long intervals, because a restore of the cluster may make the node a
  // member again.
  stream_.ReopenAfter(kRetryAfterDeparture);
}

void SiteFollower::Answer(const api::RequestQuery& query) {
  api::ProxyReport out;
  out.set_query_id(query.id());
  *out.mutable_answer() = proxy_.Answer(query);
  stream_.Send(std::move(out));
}

void SiteFollower::Apply(const api::SiteChanges& changes) {
  for (const api::Site& site : changes.sites()) {
    if (session_.listed) session_.listed->insert(site.host());
    if (IsWellFormed(site)) {
      wanted_.by_host[site.host()] = site;
    } else {
      log_.Error("A site from the leader is malformed, and is ignored", {{"domain", site.host()}});
    }
  }
  for (const std::string& host : changes.removed_hosts()) wanted_.by_host.erase(host);
  wanted_.account_thumbprint = changes.account_thumbprint();
  wanted_.trusted = changes.trusted();

  auto report = [this, stream = stream_.lifetime(),
                 handled = ++session_.received](const std::string& error) {
    api::ProxyReport out;
    out.set_handled(handled);
    out.set_error(error);
    for (const std::string& host : proxy_.failing_hosts()) out.add_failing_hosts(host);
    if (!stream.expired()) stream_.Send(std::move(out));
  };
  if (changes.more()) return report("");
  if (const auto listed = std::exchange(session_.listed, std::nullopt)) {
    std::erase_if(wanted_.by_host, [&](const auto& site) { return !listed->contains(site.first); });
  }
  proxy_.Serve(wanted_, std::move(report));
}

}  // namespace swarm::gateway
