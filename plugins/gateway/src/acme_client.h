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
  // The time that a rate limit names. 1 if it names none, and 0 if no limit was hit.
  Millis refused_until = 0;
};

// Threading: one user at a time. `done` runs on any thread. Destroy the result to end the work.
class AcmeClient {
 public:
  virtual ~AcmeClient() = default;
  // Why this machine cannot order, or nothing.
  virtual std::string Obstacle() = 0;
  // `done` gets the URL of the authority's terms, which may be empty.
  virtual std::unique_ptr<Subscription> ReadDirectory(const api::GatewaySettings& settings,
                                                      Function<void(Result<std::string>)> done) = 0;
  // Makes the account if the authority does not know it. Others answer the HTTP challenge.
  virtual std::unique_ptr<Subscription> Order(const api::StoredGatewaySettings& account,
                                              const std::string& csr,
                                              Function<void(OrderOutcome)> done) = 0;
};

// Runs Debian's uacme. The runtime must be the real one.
std::unique_ptr<AcmeClient> MakeUacmeClient(Runtime& runtime);

// What the output of a failed run of uacme means.
OrderOutcome ExplainUacme(const std::string& output);

}  // namespace swarm::gateway
