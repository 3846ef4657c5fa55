#include "survey.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "base/strings.h"

namespace swarm::etcd {

Survey::Survey(Runtime& runtime, Network& network, const Options& options,
               std::shared_ptr<Loop> loop, Wanted wanted)
    : options_(options), loop_(std::move(loop)), wanted_(std::move(wanted)) {
  for (const std::string& url : options.endpoints) {
    Options& own = endpoints_.emplace_back().options;
    own = options;
    own.endpoints = {url};
    // Shorten the timeout for a running manager, because the renewals of its lease wait for the
    // survey.
    if (wanted_.etcd_id != 0) own.request_timeout = std::min(own.request_timeout, own.lease_ttl);
    endpoints_.back().client = std::make_unique<Client>(runtime, network, own, loop_, Logger());
  }
}

void Survey::Start(Function<void(Result<Choice>)> done, OnForeignEndpoint on_foreign) {
  done_ = std::move(done);
  on_foreign_ = std::move(on_foreign);
  const Layout layout(options_.prefix);
  for (Endpoint& endpoint : endpoints_) {
    endpoint.client->Range(
        layout.position(), layout.end(), 0,
        [this, &endpoint](const Reply<api::RangeResponse>& reply) { OnAnswer(endpoint, reply); });
  }
}

void Survey::OnAnswer(Endpoint& endpoint, const Reply<api::RangeResponse>& reply) {
  endpoint.outcome = reply.status();
  if (reply.ok()) {
    endpoint.etcd_id = (*reply)->header().cluster_id();
    Result<State> state = ParseState(Layout(options_.prefix), **reply);
    if (state.ok()) endpoint.state = *std::move(state);
  }
  if (!done_) return ReportIfForeign(endpoint);
  const bool all = std::ranges::all_of(
      endpoints_, [](const Endpoint& other) { return other.outcome.has_value(); });
  if (all || (HasLog(endpoint) && endpoint.etcd_id == wanted_.etcd_id)) return Decide();
  // Wait only briefly for unreachable endpoints. Some wait is needed, because the first answer may
  // come from a foreign endpoint or from an old copy of the log.
  const bool usable = MayChoose(endpoint) && (HasLog(endpoint) || wanted_.log_id.empty());
  if (!usable || decision_timer_) return;
  decision_timer_ =
      loop_->After(options_.lease_ttl / (HasLog(endpoint) ? 3 : 1), [this] { Decide(); });
}

void Survey::Decide() {
  decision_timer_.reset();
  const auto rank = [this](const Endpoint& endpoint) {
    const records::SealedGroup& group = endpoint.state.group.value;
    const bool has_log = HasLog(endpoint);
    return std::tuple(endpoint.answered(), has_log, has_log && group.log_id() == wanted_.log_id,
                      has_log && endpoint.etcd_id == wanted_.etcd_id, has_log ? group.version() : 0,
                      has_log ? endpoint.state.position.value.index() : 0,
                      EndpointsOf(endpoint.etcd_id));
  };
  const auto best = std::ranges::max_element(endpoints_, {}, rank);
  if (!MayChoose(*best)) return std::exchange(done_, nullptr)(Failure());
  Choice choice{static_cast<std::size_t>(best - endpoints_.begin()), best->etcd_id};
  if (wanted_.etcd_id == 0 && !IsConfirmed(*best)) {
    std::vector<std::string> unanswered;
    for (const Endpoint& endpoint : endpoints_) {
      if (!endpoint.answered()) unanswered.push_back(endpoint.options.endpoints[0]);
    }
    choice.unconfirmed_by = base::Join(unanswered, ",");
  }
  choice_ = choice;
  for (const Endpoint& endpoint : endpoints_) ReportIfForeign(endpoint);
  std::exchange(done_, nullptr)(choice);
}

void Survey::ReportIfForeign(const Endpoint& endpoint) {
  if (!choice_ || !endpoint.outcome || IsTransient(*endpoint.outcome)) return;
  if (!endpoint.answered()) return on_foreign_(endpoint.outcome->message());
  if (endpoint.etcd_id == choice_->etcd_id) return;
  on_foreign_("etcd at " + endpoint.options.endpoints[0] + " is a member of the etcd cluster " +
              base::FormatHex(endpoint.etcd_id, 16) + ", and this manager uses " +
              base::FormatHex(choice_->etcd_id, 16) +
              "\nhint: remove it from plugins.consensus.endpoints, or give it an empty data folder "
              "and add it again with `etcdctl member remove` and `etcdctl member add`");
}

// Returns whether the endpoint has this manager's log, or another log of the same swarm, which a
// restore from a backup creates. The survey accepts that log too, so that the manager can tell the
// operator to join the restored manager (state.cpp).
bool Survey::HasLog(const Endpoint& endpoint) const {
  const records::SealedGroup& group = endpoint.state.group.value;
  return (!wanted_.log_id.empty() && group.log_id() == wanted_.log_id) ||
         (!wanted_.cluster_id.empty() && group.cluster_id() == wanted_.cluster_id);
}

bool Survey::IsConfirmed(const Endpoint& endpoint) const {
  return 2 * EndpointsOf(endpoint.etcd_id) > endpoints_.size() ||
         std::ranges::all_of(endpoints_, &Endpoint::answered);
}

// A minority of endpoints must not decide that the log is lost, which would stop the manager. Nor
// may it decide that the log has moved, which would give the cluster a second leader.
bool Survey::MayChoose(const Endpoint& endpoint) const {
  if (!endpoint.answered()) return false;
  if (IsConfirmed(endpoint)) return true;
  if (wanted_.etcd_id == 0) return HasLog(endpoint);
  return endpoint.etcd_id == wanted_.etcd_id && (HasLog(endpoint) || wanted_.log_id.empty());
}

std::string Survey::Describe(const Endpoint& endpoint) const {
  const std::string etcd = "etcd at " + endpoint.options.endpoints[0];
  if (!endpoint.outcome) return etcd + ": no answer";
  if (!endpoint.answered()) return endpoint.outcome->message();
  if (!HasLog(endpoint)) return etcd + " lacks this cluster's log";
  return etcd +
         " has a copy of this cluster's log in another etcd cluster\nhint: start the other "
         "members. If they are gone for good, remove them from plugins.consensus.endpoints on "
         "all managers, and restart those";
}

std::size_t Survey::EndpointsOf(std::uint64_t etcd_id) const {
  return std::ranges::count_if(endpoints_, [etcd_id](const Endpoint& endpoint) {
    return endpoint.answered() && endpoint.etcd_id == etcd_id;
  });
}

// A permanent error aborts the manager's start, so it is returned only if most endpoints refuse.
Status Survey::Failure() const {
  std::string message;
  std::string hint;
  Status refusal;
  std::size_t refusals = 0;
  for (const Endpoint& endpoint : endpoints_) {
    const Status outcome = endpoint.outcome.value_or(Status::Ok());
    if (!outcome.ok() && !IsTransient(outcome) && refusals++ == 0) refusal = outcome;
    const std::string said = Describe(endpoint);
    const std::size_t end = said.find('\n');
    message += (message.empty() ? "" : "; ") + said.substr(0, end);
    if (end != std::string::npos) hint = said.substr(end);
  }
  return 2 * refusals > endpoints_.size() ? refusal : Status(Code::kUnavailable, message + hint);
}

}  // namespace swarm::etcd
