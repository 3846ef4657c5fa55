// The EngineRegistry on a worker. It reads and changes the list of engines by calling the leader
// (swarmd/v1/engine_hosts.proto).
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "engine_registry.h"
#include "labels.h"
#include "swarm/agent.h"
#include "swarm/log.h"
#include "swarm/method.h"
#include "swarm/runtime.h"
#include "swarmd/v1/engine_hosts.pb.h"

namespace swarm::engine_pool {

namespace own = ::swarmd::v1;

class WorkerRegistry final : public EngineRegistry {
 public:
  struct Dependencies {
    std::shared_ptr<Loop> loop;
    std::shared_ptr<Loop> blocking;
    Runtime& runtime;
    std::shared_ptr<ManagerSource> managers;
    Logger logger;
    std::string folder;  // as in EngineSupervisor::Dependencies
    Options options;     // this worker's own options, which override the leader's
  };
  WorkerRegistry(Dependencies dependencies, Changed changed);

  void Begin() override { Attend(); }
  void Offer(const Lists& lists, bool complete) override;
  void Claim(const std::string& address) override;
  // Sets only the state and its reason, and only for engines that this node hosts.
  void Set(const std::string& address, const Labels& labels) override;
  void RemoveNode(const std::string& node_id) override;
  // Always false, because the leader frees the engines of lost hosts.
  bool IsLost(const std::string&) const override { return false; }
  void GetAccess(const std::string& address, const std::string& claim,
                 Answer<Access> done) override;
  void Admit(const JoinRequest& join, Answer<Admission> done) override;
  void End(Function<void()> done) override;

 private:
  template <class Request, class Response, class Done>
  void Call(UnaryMethod<Request, Response> method, Duration within, Request request, Done done);
  void NoteOutcome(const std::shared_ptr<Channel>& manager, const Status& status);
  void Attend();
  void OnList(const own::AttendResponse& response);
  void AttendLater(Duration delay);
  void SendOffer();
  // Runs `work` on the blocking loop, and then `done` on the registry's loop.
  template <class Value>
  void RunBlocking(std::function<Result<Value>()> work, Answer<Value> done);

  const Dependencies dependencies_;
  const Changed changed_;
  std::shared_ptr<Channel> manager_;  // null until a manager is chosen
  std::unique_ptr<Timer> attend_;
  std::string revision_;
  std::uint64_t generation_ = 0;  // incremented whenever all_ is replaced
  std::string logged_error_;
  All all_;
  std::set<std::string> claiming_;
  own::OfferEnginesRequest offer_;
  bool offered_ = true;  // the leader knows the last offer
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
