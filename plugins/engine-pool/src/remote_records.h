// The list of engines as a worker sees it, which asks the leader (swarmd/v1/engine_hosts.proto).
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "labels.h"
#include "ledger.h"
#include "swarm/agent.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarmd/v1/engine_hosts.pb.h"

namespace swarm::engine_pool {

namespace own = ::swarmd::v1;

class RemoteRecords final : public Ledger {
 public:
  struct Parts {
    std::shared_ptr<Loop> loop;
    std::shared_ptr<Loop> aside;  // for files
    Runtime& runtime;
    std::shared_ptr<ManagerSource> managers;
    Logger logger;
    std::string folder;  // the state of all workers, each in one named as its claim
    Options options;     // this worker's own, which win over what the leader says
  };
  RemoteRecords(Parts parts, Changed changed);

  void Begin() override { Attend(); }
  void Offer(const Lists& lists, bool complete) override;
  void Claim(const std::string& address) override;
  // Only the state and its reason can be set, of engines that this node hosts.
  void Set(const std::string& address, const Labels& labels) override;
  void RemoveNode(const std::string& node_id) override;
  // The leader takes engines from lost hosts.
  bool IsLost(const std::string&) const override { return false; }
  void GetAccess(const std::string& address, const std::string& claim,
                 Answer<Access> done) override;
  void Admit(const Applicant& applicant, Answer<Admission> done) override;
  void End(Function<void()> done) override;

 private:
  template <class Response, class Request, class Done>
  void Call(const char* method, Duration within, Request request, Done done);
  void Judge(const std::shared_ptr<Channel>& manager, const Status& status);
  void Attend();
  void OnAttended(const own::AttendResponse& response);
  void AttendLater(Duration delay);
  void SendOffer();
  // Runs `work` where files may be used, and `done` back on the loop.
  template <class Value>
  void Aside(std::function<Result<Value>()> work, Answer<Value> done);

  const Parts parts_;
  const Changed changed_;
  std::shared_ptr<Channel> manager_;  // that answered last; null: to be chosen
  std::unique_ptr<Timer> attend_;
  std::string revision_;
  std::string trouble_;  // as it was logged
  All all_;
  std::set<std::string> claiming_;
  own::OfferEnginesRequest offer_;
  bool offered_ = true;  // the leader knows the last offer
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace swarm::engine_pool
