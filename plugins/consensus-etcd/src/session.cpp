#include "session.h"

#include <algorithm>
#include <utility>

namespace swarm::etcd {
namespace {

constexpr int kRenewalsPerTtl = 6;

}  // namespace

Session::Session(Context& context, Function<void()> changed)
    : context_(context), changed_(std::move(changed)) {}

void Session::Start(std::uint64_t member_id) {
  member_id_ = member_id;
  Tick();
}

void Session::Replace() {
  Stop([] {});
  timer_ = context_.loop->After(kRetryPause, [this] { Tick(); });
}

void Session::Stop(Function<void()> done) {
  callbacks_.Cancel();
  timer_.reset();
  busy_ = false;
  if (lease_ == 0) return done();
  context_.client.RevokeLease(std::exchange(lease_, 0),
                              [done = std::move(done)](const Status&) mutable { done(); });
}

void Session::Tick() {
  timer_ = context_.loop->After(context_.options.lease_ttl / kRenewalsPerTtl, [this] { Tick(); });
  if (!std::exchange(busy_, true)) lease_ == 0 ? Grant() : Renew();
  changed_();
}

// The lease's time to live counts from the sending of the request, so that this manager gives the
// lease up before etcd does.
void Session::Grant() {
  const SteadyTime until = context_.Now() + context_.options.lease_ttl;
  context_.client.GrantLease(callbacks_.Wrap([this, until](const Reply<api::LeaseResponse>& reply) {
    if (!reply.ok()) return Finish(reply.status());
    const std::int64_t lease = (*reply)->id();
    api::TxnRequest txn;
    // Each lease has its own key. With a shared key, a late write could attach it to a former
    // lease.
    AddPut(txn, context_.layout.alive() + Sortable(static_cast<std::uint64_t>(lease)),
           Sortable(member_id_), lease);
    // From here on Stop revokes the lease, but it is valid only once the key is written.
    lease_ = lease;
    valid_until_ = {};
    context_.client.Txn(Payload::Of(std::move(txn)),
                        callbacks_.Wrap([this, until](const Reply<api::TxnResponse>& written) {
                          if (written.ok()) {
                            valid_until_ = until;
                          } else {
                            lease_ = 0;
                          }
                          Finish(written.status());
                        }));
  }));
}

// Uses the TTL in the answer, because etcd's proxy returns the remaining time if it could not renew
// the lease.
void Session::Renew() {
  auto answered = [this, asked = context_.Now()](const Reply<api::LeaseResponse>& reply) {
    if (!reply.ok()) return Finish(reply.status());
    if ((*reply)->ttl() > 0) {
      const std::int64_t wanted = context_.options.lease_ttl / std::chrono::seconds(1);
      valid_until_ = asked + std::chrono::seconds(std::min((*reply)->ttl(), wanted));
      return Finish(Status::Ok());
    }
    lease_ = 0;
    Grant();
    changed_();
  };
  context_.client.KeepAlive(lease_, callbacks_.Wrap(std::move(answered)));
}

void Session::Finish(const Status& outcome) {
  busy_ = false;
  error_ = outcome;
  changed_();
}

}  // namespace swarm::etcd
