// Talks to an ACME authority. Abstract, so that a test can stand in for one.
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
  std::string error = {};  // says what to check
  // Until when the authority wants no further order, or 0.
  Millis refused_until = 0;
  bool unreachable = false;  // the challenge has failed, and the probe before it too
};

// Threading: one user at a time. `done` runs on any thread. Destroy the result to end the work.
class AcmeClient {
 public:
  virtual ~AcmeClient() = default;
  // `done` gets the URL of the authority's terms, which may be empty.
  virtual std::unique_ptr<Subscription> ReadDirectory(const api::GatewaySettings& settings,
                                                      Function<void(Result<std::string>)> done) = 0;
  // Makes the account if the authority does not know it. Others answer the HTTP challenge.
  virtual std::unique_ptr<Subscription> Order(const api::StoredGatewaySettings& account,
                                              const std::string& host, const std::string& csr,
                                              Function<void(OrderOutcome)> done) = 0;
  // Whether this machine gets the answer to an HTTP challenge under that name.
  virtual std::unique_ptr<Subscription> Probe(const api::StoredGatewaySettings& account,
                                              const std::string& host,
                                              Function<void(bool)> done) = 0;
};

// The runtime must be the real one. The results must end before the client.
std::unique_ptr<AcmeClient> MakeAcmeClient(Runtime& runtime);

}  // namespace swarm::gateway
