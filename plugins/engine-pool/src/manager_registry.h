// The EngineRegistry on a manager. It reads and writes the list of engines through the manager's
// own control API.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "engine_registry.h"
#include "hosts.h"
#include "labels.h"
#include "swarm/log.h"
#include "swarm/method.h"
#include "swarm/rpc.h"
#include "swarm/rpc_typed.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/watch.calls.h"

namespace swarm::engine_pool {

class ManagerRegistry final : public EngineRegistry {
 public:
  struct Dependencies {
    std::shared_ptr<Loop> loop;
    std::shared_ptr<Channel> manager;
    Logger logger;
    std::string node_id;  // this manager's node ID
    Options options;
    std::unique_ptr<Random> random;
  };
  ManagerRegistry(Dependencies dependencies, Changed changed);

  void Begin() override;
  void Offer(const Lists& lists, bool complete) override;
  void Claim(const std::string& address) override;
  void Set(const std::string& address, const Labels& labels) override;
  void RemoveNode(const std::string& node_id) override;
  bool IsLost(const std::string& host) const override { return hosts_.IsLost(host); }
  void GetAccess(const std::string& address, const std::string& claim,
                 Answer<Access> done) override;
  void Admit(const JoinRequest& join, Answer<Admission> done) override;
  // The engines stay claimed, so that a manager resumes them after a restart.
  void End(Function<void()> done) override { done(); }

 private:
  template <class Request, class Response>
  void Call(UnaryMethod<Request, Response> method, Request request,
            std::function<void(Status)> done);
  void Watch();
  void Read();
  void ListSoon(Duration delay);
  void ListAgainIfFailed(const Status& written);
  void List();
  void OnList();
  void Add(const std::string& address, const Labels& labels);
  void Remove(const std::string& address);
  std::string SourceLabel(const std::string& source) const;

  const Dependencies dependencies_;
  const Changed changed_;
  Hosts hosts_;
  TypedStream<pb::WatchRequest, pb::WatchMessage> watch_;
  std::unique_ptr<Timer> watch_again_;
  std::unique_ptr<Timer> list_again_;
  std::unique_ptr<Timer> retry_;
  // Timers by address that retry adding an engine, for example while there is no leader.
  std::map<std::string, std::unique_ptr<Timer>> adding_;
  Lists lists_;
  All all_;
  std::uint64_t generation_ = 0;  // incremented whenever all_ is replaced
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
