// Finds out which endpoints belong to this manager's etcd. One of them may be a stranger: a member
// that was installed anew, or an address that is in the list by mistake.
//
// Each answer of etcd has the id of its cluster. That id may change when etcd is restored, so it is
// not saved. The etcd cluster that has the log counts, and without a log the one of most endpoints.
// A member that was restored alone has the log too, so a running manager changes to another etcd
// cluster only if that has most endpoints, or if all endpoints have answered.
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
    std::string unconfirmed_by{};  // the endpoints without an answer, if a minority has decided
  };
  using PassOver = Function<void(const std::string& why)>;

  Survey(Runtime& runtime, Network& network, const Options& options, std::shared_ptr<Loop> loop,
         Wanted wanted);

  // Calls `done` once. `pass_over` names each stranger, also one that answers after the choice.
  void Start(Function<void(Result<Choice>)> done, PassOver pass_over);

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
  void NameIfStranger(const Endpoint& endpoint);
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
  std::unique_ptr<Timer> patience_;
  Function<void(Result<Choice>)> done_;
  PassOver pass_over_;
};

}  // namespace swarm::etcd
