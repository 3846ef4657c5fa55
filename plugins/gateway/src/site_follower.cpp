#include "site_follower.h"

#include <utility>

#include "swarm/bind.h"

namespace swarm::gateway {
namespace {

// The leader sends something every 15 seconds.
constexpr Duration kSilenceTimeout = std::chrono::seconds(40);
constexpr Duration kRareRetry = std::chrono::seconds(30);

}  // namespace

SiteFollower::SiteFollower(InstanceContext& context, std::shared_ptr<Loop> loop,
                           HaproxyOptions options)
    : loop_(std::move(loop)),
      log_(context.logger()),
      random_(context.runtime().NewRandom()),
      proxy_(context, *loop_, std::move(options)) {}

void SiteFollower::Attach(std::shared_ptr<ManagerSource> managers, std::shared_ptr<Channel> local) {
  session_.reset();
  timer_.reset();
  managers_ = std::move(managers);
  local_ = std::move(local);
  backoff_.Reset();
  Open();
}

void SiteFollower::Depart() {
  proxy_.End();
  wanted_ = {};
  // The node may be a member again after a restore.
  OpenAfter(kRareRetry);
}

void SiteFollower::Open() {
  if (!managers_ && !local_) return;
  auto channel = local_ ? local_ : managers_->Select();
  if (!channel) return Fail({Code::kUnavailable, "no manager is known"});
  session_ = std::make_shared<Session>();
  session_->stream = channel->Open(kFollowSites, {});
  session_->channel = std::move(channel);
  Read();
}

void SiteFollower::OpenAfter(Duration delay) {
  session_.reset();
  timer_ = loop_->After(delay, [this] { Open(); });
}

void SiteFollower::Read() {
  timer_ = loop_->After(kSilenceTimeout,
                        [this] { Fail({Code::kDeadlineExceeded, "the leader is silent"}); });
  session_->stream->Read(
      Bind(loop_, std::weak_ptr(session_),
           [this](const Result<std::optional<Payload>>& message) { OnMessage(message); }));
}

void SiteFollower::OnMessage(const Result<std::optional<Payload>>& message) {
  if (!message.ok()) return Fail(message.status());
  if (!*message) return Fail({Code::kUnavailable, "the leader has ended the stream"});
  const auto changes = (*message)->As<api::SiteChanges>();
  if (!changes.ok()) return Fail(changes.status());
  backoff_.Reset();
  if (!(*changes)->keepalive()) Apply(**changes);
  Read();
}

void SiteFollower::Apply(const api::SiteChanges& changes) {
  for (const api::Site& site : changes.sites()) {
    if (session_->listed) session_->listed->insert(site.host());
    if (IsWellFormed(site)) {
      wanted_.by_host[site.host()] = site;
    } else {
      log_.Error("A site from the leader is malformed, and is ignored", {{"domain", site.host()}});
    }
  }
  for (const std::string& host : changes.removed_hosts()) wanted_.by_host.erase(host);
  wanted_.account_thumbprint = changes.account_thumbprint();

  auto report = [session = std::weak_ptr(session_),
                 handled = ++session_->received](const std::string& error) {
    api::ProxyReport out;
    out.set_handled(handled);
    out.set_error(error);
    if (const auto open = session.lock()) open->stream->Send(Payload::Of(out), [](bool) {});
  };
  if (changes.more()) return report("");
  if (const auto listed = std::exchange(session_->listed, std::nullopt)) {
    std::erase_if(wanted_.by_host, [&](const auto& site) { return !listed->contains(site.first); });
  }
  proxy_.Serve(wanted_, std::move(report));
}

void SiteFollower::Fail(const Status& why) {
  log_.Debug("The stream of sites has ended", {{"error", why.message()}});
  // A Docker Engine leads, or a manager without this plugin.
  if (why.code() == Code::kUnimplemented) return OpenAfter(kRareRetry);
  if (managers_ && session_) managers_->Report(session_->channel, false);
  const Duration delay = backoff_.Next();
  OpenAfter(random_->Between(delay / 2, delay));
}

}  // namespace swarm::gateway
