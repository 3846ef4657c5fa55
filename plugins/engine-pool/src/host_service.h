// The leader's side of workers that host engines: answers their calls, and takes the engines from
// those that fall silent.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "host_changes.h"
#include "kit/served_methods.h"
#include "options.h"
#include "swarm/component.h"
#include "swarm/rpc.h"

namespace swarm::engine_pool {

// Threading: [loop].
class HostService final : public ComponentLogic {
 public:
  static Result<std::unique_ptr<Instance>> Create(InstanceContext& host);

  // `access`: what is lent to workers. `manager`: calls this manager, as its clients do.
  HostService(ComponentContext& context, InstanceContext& host, Access access,
              std::shared_ptr<Channel> manager);
  ~HostService() override;

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  struct Newcomer {  // waits for its certificate
    std::string csr;
    UnaryReply reply;
    SteadyTime since;
  };
  struct Leaver {  // whose engine was taken out of the list
    std::string host;
    SteadyTime since;
  };

  template <class Request>
  void Serve(const char* method,
             void (HostService::*handle)(const std::string& worker, const Request&, UnaryReply));
  void Attend(const std::string& worker, const own::AttendRequest& request, UnaryReply reply);
  void Offer(const std::string& worker, const own::OfferEnginesRequest& request, UnaryReply reply);
  void Claim(const std::string& worker, const own::ClaimEngineRequest& request, UnaryReply reply);
  void Report(const std::string& worker, const own::ReportEngineRequest& request, UnaryReply reply);
  void GetAccess(const std::string& worker, const own::GetEngineAccessRequest& request,
                 UnaryReply reply);
  void Admit(const std::string& worker, const own::AdmitEngineRequest& request, UnaryReply reply);
  void Retire(const std::string& worker, const own::RetireNodeRequest& request, UnaryReply reply);
  void GiveUp(const std::string& worker, const own::GiveUpEnginesRequest&, UnaryReply reply);

  void FollowEngine(const pb::Resource& record, bool removed);
  void FollowNode(const pb::Node& node);
  void AnswerNewcomer(const std::string& node_id);
  void LookAround();
  bool IsSilent(const std::string& worker) const;
  // Takes all engines from a worker.
  void Free(const std::string& worker, Function<void(Status)> done);
  // Says of an engine that nobody takes what is missing.
  void Explain(const pb::Resource& record);
  void RemoveNode(const std::string& node_id);

  ComponentContext& context_;
  InstanceContext& host_;
  const Access access_;
  const std::shared_ptr<Channel> manager_;
  const std::shared_ptr<Loop> files_;  // for reading TLS files
  const std::string epoch_;
  const SteadyTime begun_;
  kit::ServedMethods methods_{context_, host_.router(), "swarmd.v1.EngineHosts"};
  std::unique_ptr<Timer> look_;
  std::uint64_t revision_ = 0;                 // of the list
  std::map<std::string, SteadyTime> heard_;    // of workers, by node ID
  std::set<std::string> freeing_;              // workers whose engines are being taken from them
  std::map<std::string, SteadyTime> free_;     // engines without a host, by address
  std::map<std::string, std::string> shown_;   // addresses of engines on workers, by node ID
  std::map<std::string, Newcomer> newcomers_;  // by node ID
  std::map<std::string, Leaver> leavers_;      // by node ID
};

}  // namespace swarm::engine_pool
