// When the certificate of a host is ordered. These steps get the time as an argument and keep all
// their state in the stored records, so a new leader continues where the last one has stopped.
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
  std::string directory;  // empty: there is none
  Millis enabled_at = 0;
  bool has_dns = false;  // DNS challenges can be answered
};

// False without an authority, and for names such as shop.test with Let's Encrypt.
bool CanCertify(const Authority& authority, const std::string& host);

// The next order of a host may begin at the later of these two times.
Millis NextOrderAt(const Authority& authority, const api::StoredHost& host);
Millis NextOrderAt(const Authority& authority, const api::StoredGatewayState& account);

// Store both records before the order begins. Until it has an outcome, it counts as a failure and
// as a certificate, because a leader that dies cannot say which it was.
void BeginOrder(const Authority& authority, Millis now, api::StoredHost* host,
                api::StoredGatewayState* account);
void OrderSucceeded(const Authority& authority, const Bundle& bundle, Millis now,
                    api::StoredHost* host);
// `refused_until` is the time that the authority has named, or 0.
void OrderFailed(const Authority& authority, const std::string& error, Millis refused_until,
                 Millis now, api::StoredHost* host);

// A probe has succeeded after one that has failed.
void HostReached(api::StoredHost* host);
// Forgets orders that were made while the clock was far ahead, because they would delay the next
// order until that date. Returns whether there were any.
bool ForgetFutureOrders(Millis now, api::StoredHost* host, api::StoredGatewayState* account);

// It is renewed when a third of its time is left.
api::StoredHost::Certificate StoredFormOf(const Bundle& bundle, Millis now);

// From when the record of a host that no service has is of no more use.
Millis ForgetAt(const api::StoredHost& host);

}  // namespace swarm::gateway
