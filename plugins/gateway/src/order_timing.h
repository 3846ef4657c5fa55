// Decides when to order a host's certificate. The functions take the time as an argument and keep
// all state in the stored records, so a new leader continues where the last leader stopped.
// `Authority` describes the ACME CA.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "bundle.h"
#include "millis.h"
#include "swarmd/v1/gateway.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

inline constexpr char kLetsEncrypt[] = "https://acme-v02.api.letsencrypt.org/directory";

struct Authority {
  std::string directory;  // URL of the ACME directory; empty if no CA is enabled
  Millis enabled_at = 0;
  bool has_dns = false;  // DNS challenges can be answered
};

// Returns whether the CA can certify `host`. Returns false if no CA is enabled, for a wildcard
// without DNS challenges, and for names such as shop.test if the CA is Let's Encrypt.
bool CanCertify(const Authority& authority, const std::string& host);

// These return the earliest times that the host's and the account's rate limits allow. A host's
// next order may begin at the later of the two.
Millis NextOrderAt(const Authority& authority, const api::StoredHost& host);
Millis NextOrderAt(const Authority& authority, const api::StoredGatewayState& account);

// Notes a new order in both records, which must be stored before the order is sent. Until its
// outcome is known, the order counts against the rate limits both as a failure and as a
// certificate, because the leader may die before it records the outcome.
void BeginOrder(const Authority& authority, Millis now, api::StoredHost* host,
                api::StoredGatewayState* account);
void OrderSucceeded(const Authority& authority, const Bundle& bundle, Millis now,
                    api::StoredHost* host);
// `refused_until` is the retry time that the CA named, or 0.
void OrderFailed(const Authority& authority, const std::string& error, Millis refused_until,
                 Millis now, api::StoredHost* host);

// Notes that the leader has reached the host over HTTP (AcmeClient::Probe). If the host was
// unreachable, its retry delay is cleared.
void HostReached(api::StoredHost* host);
// Forgets orders that were made while the clock was far ahead, because they would delay the next
// order until that date. Returns whether there were any.
bool ForgetFutureOrders(Millis now, api::StoredHost* host, api::StoredGatewayState* account);

// Converts a bundle for storage, and schedules renewal for when a third of its lifetime is left.
api::StoredHost::Certificate StoredFormOf(const Bundle& bundle, Millis now);

// Returns when the record of a host that no service claims may be deleted.
Millis ForgetAt(const api::StoredHost& host);

}  // namespace swarm::gateway
