// Finds out which endpoints belong to this manager's etcd. A foreign endpoint belongs to another
// etcd cluster. It may be a reinstalled member, or an address listed by mistake.
//
// Each answer of etcd has the ID of its cluster. That ID may change when etcd is restored, so it is
// not saved. The survey chooses the etcd cluster that has the log or, without a log, the cluster
// with the most endpoints. A member that was restored alone has the log too, so a running manager
// switches to another etcd cluster only if that cluster has most of the endpoints, or if all
// endpoints have answered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "client.h"
#include "state.h"

namespace swarm::etcd {

// Asks all endpoints at once. Destroying it cancels the calls. Threading: [loop].
class Survey {
 public:
  struct Choice {
    std::size_t endpoint = 0;
    std::uint64_t etcd_id = 0;
    // If too few endpoints have answered to confirm the choice: the endpoints that have not
    // answered, separated by commas. Otherwise empty.
    std::string unconfirmed_by{};
  };
  using OnForeignEndpoint = Function<void(const std::string& why)>;

  Survey(Runtime& runtime, Network& network, const Options& options, std::shared_ptr<Loop> loop,
         Wanted wanted);

  // Calls `done` once. Calls `on_foreign` for each foreign endpoint, even if it answers after the
  // choice.
  void Start(Function<void(Result<Choice>)> done, OnForeignEndpoint on_foreign);

 private:
  struct Endpoint {
    Options options;
    std::unique_ptr<Client> client;
    std::optional<Status> outcome;
    std::uint64_t etcd_id = 0;
    State state;

    bool answered() const { return outcome && outcome->ok(); }
  };

  void OnAnswer(Endpoint& endpoint, const Reply<api::RangeResponse>& reply);
  void Decide();
  void ReportIfForeign(const Endpoint& endpoint);
  bool HasLog(const Endpoint& endpoint) const;
  bool IsConfirmed(const Endpoint& endpoint) const;
  bool MayChoose(const Endpoint& endpoint) const;
  std::string Describe(const Endpoint& endpoint) const;
  std::size_t EndpointsOf(std::uint64_t etcd_id) const;
  Status Failure() const;

  const Options& options_;
  const std::shared_ptr<Loop> loop_;
  const Wanted wanted_;
  std::deque<Endpoint> endpoints_;
  std::optional<Choice> choice_;
  std::unique_ptr<Timer> decision_timer_;
  Function<void(Result<Choice>)> done_;
  OnForeignEndpoint on_foreign_;
};

}  // namespace swarm::etcd
