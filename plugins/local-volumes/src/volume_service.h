// The component on the leader: it serves local_volumes.proto, and keeps track of the volumes on
// each node (inventory.h).
// Threading: [loop].
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "automation/author.h"
#include "inventory.h"
#include "kit/reconciler.h"
#include "kit/served_methods.h"
#include "operation.h"
#include "tie_resolver.h"

namespace swarm::local_volumes {

class VolumeService final : public ComponentLogic {
 public:
  // `own` is a channel to this manager. `admissions` are the providers of the role Admission.
  VolumeService(ComponentContext& context, InstanceContext& host, std::shared_ptr<Channel> own,
                std::vector<void*> admissions, TieCache& ties);
  ~VolumeService() override;

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  void TakeOver(const View& view);
  void EndPredecessorOf(const Task& task);
  void ReturnClaimsOf(const Task& withdrawn);
  void ForgetProjects();
  void FollowFolders(const pb::Service& service);
  void UnlockInherited(kit::Reconciler::Done done);
  template <class Request>
  using Steps = Async<Status> (Operation::*)(const Request&);
  template <class Request, class Response, MethodKind kKind>
  void Serve(RpcMethod<Request, Response, kKind> method, Steps<Request> steps);
  // Either `client` or `reply` is null.
  template <class Request>
  Async<Status> Operate(Steps<Request> steps, std::shared_ptr<const Request> request,
                        ServerStreamPtr client, UnaryReply reply);
  Status Admit(const CallContext& call, const api::CreateLocalVolumeRequest& request) const;
  void List(ServerStreamPtr client, std::shared_ptr<const api::ListLocalVolumesRequest> request);
  void Notices(std::shared_ptr<const api::ListVolumeNoticesRequest> request, UnaryReply reply);
  void PlanData(const std::shared_ptr<const api::DataPlanRequest>& request, UnaryReply reply);

  ComponentContext& context_;
  const std::vector<void*> admissions_;
  const std::unique_ptr<Loop> background_;
  NodeCalls calls_;
  Inventory inventory_;
  TieCache& ties_;
  TieResolver resolver_;
  const automation::Author author_;
  AsyncScope operations_;
  Copies inherited_locks_;  // copies that the previous leader's operations left locked
  kit::Reconciler unlocker_;
  kit::Reconciler predecessors_;  // keyed by the ID of the waiting task
  kit::ServedMethods methods_;
};

}  // namespace swarm::local_volumes
