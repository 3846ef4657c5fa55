#include "order_timing.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "base/strings.h"
#include "swarm/backoff.h"

namespace swarm::gateway {
namespace {

// A token bucket whose whole state is the time at which it is full again.
struct TokenBucket {
  Millis size;
  Millis refill;  // the time to regain one token

  Millis AvailableAt(Millis full_at) const { return full_at - (size - 1) * refill; }
  Millis Take(Millis full_at, Millis now) const { return std::max(full_at, now) + refill; }
  Millis GiveBack(Millis full_at) const { return full_at - refill; }
};

// Each bucket is slightly below a rate limit of Let's Encrypt: 5 failed validations per host,
// plus one every 12 minutes; 5 certificates per host, plus one every 34 hours; 300 orders per
// account, plus one every 36 seconds. kFailures is applied to every CA.
constexpr TokenBucket kFailures{4, 15 * kMinute};
constexpr TokenBucket kCertificates{4, 36 * kHour};
constexpr TokenBucket kOrders{250, 40 * kSecond};
// Retries slow to one per day, because Let's Encrypt forgives one consecutive failure per day, and
// pauses a host after 1,152 failures.
constexpr Backoff kRetries(std::chrono::minutes(1), std::chrono::days(1));
constexpr Millis kLongestRefusal = 7 * kDay;
constexpr Millis kFailureMemory = 7 * kDay;

constexpr std::array<std::string_view, 7> kPrivateEndings = {
    ".localhost", ".test", ".local", ".internal", ".example", ".invalid", ".home.arpa"};

bool IsLetsEncrypt(const Authority& authority) {
  return base::ToLower(authority.directory).contains(".api.letsencrypt.org");
}

}  // namespace

bool CanCertify(const Authority& authority, const std::string& host) {
  if (host.starts_with('*') && !authority.has_dns) return false;
  if (!IsLetsEncrypt(authority)) return !authority.directory.empty();
  return host.contains('.') &&
         std::ranges::none_of(kPrivateEndings, [&](auto ending) { return host.ends_with(ending); });
}

Millis NextOrderAt(const Authority& authority, const api::StoredHost& host) {
  const api::StoredHost::Orders& orders = host.orders();
  Millis at = std::max<Millis>(0, kFailures.AvailableAt(orders.failures_refilled_at()));
  const auto not_before = [&at](Millis time) { at = std::max(at, time); };
  if (host.ordered().directory() == authority.directory) not_before(host.ordered().renew_at());
  if (!orders.open() && orders.begun_at() >= authority.enabled_at) not_before(orders.retry_at());
  if (orders.refused_by() == authority.directory) not_before(orders.refused_until());
  if (IsLetsEncrypt(authority)) {
    not_before(kCertificates.AvailableAt(orders.certificates_refilled_at()));
  }
  return at;
}

Millis NextOrderAt(const Authority& authority, const api::StoredGatewayState& account) {
  return IsLetsEncrypt(authority) ? kOrders.AvailableAt(account.orders_refilled_at()) : 0;
}

void BeginOrder(const Authority& authority, Millis now, api::StoredHost* host,
                api::StoredGatewayState* account) {
  api::StoredHost::Orders& orders = *host->mutable_orders();
  // `enabled_at` may be in the future, if the leader that enabled the CA had a clock that was
  // ahead.
  orders.set_begun_at(std::max(now, authority.enabled_at));
  orders.set_open(true);
  orders.set_failures_refilled_at(kFailures.Take(orders.failures_refilled_at(), now));
  if (!IsLetsEncrypt(authority)) return;
  orders.set_certificates_refilled_at(kCertificates.Take(orders.certificates_refilled_at(), now));
  account->set_orders_refilled_at(kOrders.Take(account->orders_refilled_at(), now));
}

void OrderSucceeded(const Authority& authority, const Bundle& bundle, Millis now,
                    api::StoredHost* host) {
  *host->mutable_ordered() = StoredFormOf(bundle, now);
  host->mutable_ordered()->set_directory(authority.directory);
  api::StoredHost::Orders& orders = *host->mutable_orders();
  orders.set_open(false);
  orders.clear_failures();
  orders.clear_error();
  orders.clear_retry_at();
  orders.clear_unreachable();
  orders.set_failures_refilled_at(kFailures.GiveBack(orders.failures_refilled_at()));
}

void OrderFailed(const Authority& authority, const std::string& error, Millis refused_until,
                 Millis now, api::StoredHost* host) {
  api::StoredHost::Orders& orders = *host->mutable_orders();
  Millis pause = ToMillis(WallTime(kRetries.At(orders.failures())));
  // If the host is unreachable, retry no faster than kFailures refills, so that tokens are left
  // once the leader reaches the host (see HostReached). Orders continue at a slow rate, because a
  // leader behind NAT may never reach its own address.
  if (orders.unreachable()) pause = std::max(pause, kFailures.refill);
  // A short-lived certificate gets several attempts at renewal before it expires.
  if (const auto& ordered = host->ordered(); now < ordered.ends_at()) {
    pause = std::min(pause, (ordered.ends_at() - ordered.renew_at()) / 4);
  }
  orders.set_open(false);
  orders.set_failures(orders.failures() + 1);
  orders.set_error(error);
  orders.set_retry_at(now + pause);
  if (refused_until > now) {
    orders.set_refused_until(std::min(refused_until, now + kLongestRefusal));
    orders.set_refused_by(authority.directory);
  }
  if (IsLetsEncrypt(authority)) {
    orders.set_certificates_refilled_at(kCertificates.GiveBack(orders.certificates_refilled_at()));
  }
}

bool ForgetFutureOrders(Millis now, api::StoredHost* host, api::StoredGatewayState* account) {
  // With a correct clock, both buckets are full again within hours.
  const bool of_host = host->orders().failures_refilled_at() > now + kDay;
  const bool of_account = account->orders_refilled_at() > now + kDay;
  if (of_host) host->clear_orders();
  if (of_account) account->clear_orders_refilled_at();
  return of_host || of_account;
}

void HostReached(api::StoredHost* host) {
  if (!host->orders().unreachable()) return;
  host->mutable_orders()->clear_unreachable();
  host->mutable_orders()->clear_retry_at();
  host->mutable_orders()->clear_failures();
}

api::StoredHost::Certificate StoredFormOf(const Bundle& bundle, Millis now) {
  api::StoredHost::Certificate out;
  out.set_certificate_and_key(bundle.pem);
  out.set_ends_at(bundle.ends_at);
  // The lifetime counts from now, so that a backdated certificate is not due for renewal at once.
  out.set_renew_at(bundle.ends_at - (bundle.ends_at - now) / 3);
  return out;
}

Millis ForgetAt(const api::StoredHost& host) {
  const api::StoredHost::Orders& orders = host.orders();
  return std::max({host.ordered().ends_at(), orders.begun_at() + kFailureMemory,
                   orders.refused_until(), orders.certificates_refilled_at()});
}

}  // namespace swarm::gateway
