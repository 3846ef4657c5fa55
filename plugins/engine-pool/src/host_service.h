// The leader's side of workers that host engines. It answers their calls, and takes the engines
// from unreachable workers, so that other nodes can claim them.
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
#include "swarm/method.h"
#include "swarm/rpc.h"

namespace swarm::engine_pool {

// Threading: [loop].
class HostService final : public ComponentLogic {
 public:
  static Result<std::unique_ptr<Instance>> Create(InstanceContext& host);

  // Workers get `access` so that they can connect to engines. `manager` calls this manager as a
  // client would.
  HostService(ComponentContext& context, InstanceContext& host, Access access,
              std::shared_ptr<Channel> manager);
  ~HostService() override;

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  struct PendingCertificate {  // an engine's node that waits for its certificate
    std::string csr;
    UnaryReply reply;
    SteadyTime since;
  };
  struct PendingRemoval {  // a node whose engine was removed from the list
    std::string host;
    SteadyTime since;
  };

  template <class Request, class Response>
  void Serve(UnaryMethod<Request, Response> method,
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
  void AnswerPendingCertificate(const std::string& node_id);
  void CheckTimeouts();
  bool IsUnreachable(const std::string& worker) const;
  // Takes all engines from a worker.
  void Free(const std::string& worker, Function<void(Status)> done);
  // Writes into the record of an unclaimed engine why no node hosts it.
  void RecordWhyUnclaimed(const pb::Resource& record);
  void RemoveNode(const std::string& node_id);

  ComponentContext& context_;
  InstanceContext& host_;
  const Access access_;
  const std::shared_ptr<Channel> manager_;
  const std::shared_ptr<Loop> files_;  // for reading TLS files
  const std::string epoch_;
  const SteadyTime started_at_;
  kit::ServedMethods methods_{context_, host_.router()};
  std::unique_ptr<Timer> timeout_timer_;
  std::uint64_t revision_ = 0;                   // the revision of the list of engines
  std::map<std::string, SteadyTime> last_call_;  // when each worker last called, by node ID
  std::set<std::string> freeing_;                // workers whose engines are being taken from them
  // Since when each engine has had no host, by address.
  std::map<std::string, SteadyTime> unclaimed_since_;
  // The IP addresses of the engines that workers host, by the engine's node ID.
  std::map<std::string, std::string> address_by_node_;
  std::map<std::string, PendingCertificate> pending_certificates_;  // by node ID
  std::map<std::string, PendingRemoval> pending_removals_;          // by node ID
};

}  // namespace swarm::engine_pool
