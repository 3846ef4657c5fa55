// Orders certificates from an ACME CA. The interface is abstract, so that tests can fake the CA.
#pragma once

#include <memory>
#include <string>

#include "millis.h"
#include "swarm/function.h"
#include "swarm/store.h"
#include "swarmd/v1/gateway.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

struct OrderOutcome {
  std::string chain = {};  // in PEM; empty if the order has failed
  std::string error = {};  // tells the user what to check
  // The time until which the CA refuses further orders, or 0.
  Millis refused_until = 0;
  bool unreachable = false;  // both the HTTP challenge and Probe failed
};

// Threading: one user at a time. `done` runs on any thread.
// Destroying the returned Subscription cancels the work.
class AcmeClient {
 public:
  virtual ~AcmeClient() = default;
  // Reads the CA's directory. `done` gets the URL of the terms of service, which may be empty.
  virtual std::unique_ptr<Subscription> ReadDirectory(const api::GatewaySettings& settings,
                                                      Function<void(Result<std::string>)> done) = 0;
  // Orders a certificate, and first registers the account if the CA does not know it. The nodes'
  // proxies answer the HTTP challenge.
  virtual std::unique_ptr<Subscription> Order(const api::StoredGatewaySettings& account,
                                              const std::string& host, const std::string& csr,
                                              Function<void(OrderOutcome)> done) = 0;
  // Checks whether this machine gets the right answer when it sends an HTTP challenge to `host`.
  virtual std::unique_ptr<Subscription> Probe(const api::StoredGatewaySettings& account,
                                              const std::string& host,
                                              Function<void(bool)> done) = 0;
};

// `runtime` must not be simulated. Destroy all returned Subscriptions before the client.
std::unique_ptr<AcmeClient> MakeAcmeClient(Runtime& runtime);

}  // namespace swarm::gateway
