// Serves swarmd.v1.Grants. The service signs certificates locally and writes through the control
// API, so it also works while a Docker Engine leads.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "grant_table.h"
#include "stream_quota.h"
#include "swarm/method.h"
#include "swarm/rpc.h"

namespace swarm::access {

// Threading: [loop], but Register and Stop are [main].
class GrantService : public std::enable_shared_from_this<GrantService> {
 public:
  // `own` is a channel to this node.
  GrantService(Runtime& runtime, std::shared_ptr<Loop> loop, std::shared_ptr<GrantTable> table,
               std::shared_ptr<Channel> own, std::shared_ptr<StreamQuota> streams);

  Status Register(Router& router);
  // Call it after the loop has stopped.
  void Stop();

 private:
  struct Call {
    Caller caller;
    UnaryReply reply;
    int conflicts = 0;
  };
  using CallPtr = std::shared_ptr<Call>;

  template <class Request, class Response>
  Status Serve(Router& router, UnaryMethod<Request, Response> method,
               Status (GrantService::*serve)(const CallPtr&, const Request&));
  // Each of these methods answers the call, unless it returns an error.
  Status Create(const CallPtr& call, const api::CreateGrantRequest& request);
  Status List(const CallPtr& call, const api::ListGrantsRequest& request);
  Status Get(const CallPtr& call, const api::GetGrantRequest& request);
  Status Update(const CallPtr& call, const api::UpdateGrantRequest& request);
  Status Renew(const CallPtr& call, const api::CreateGrantRequest& request);
  Status Revoke(const CallPtr& call, const api::RevokeGrantRequest& request);

  // Passes the leader's copy of a grant to `found`. If the grant does not exist, answers the call
  // with an error instead.
  void AskForGrant(const CallPtr& call, const std::string& name,
                   Function<void(const pb::Resource&)> found);
  // An EditFn changes a grant, and returns the call's answer. Edit runs it again after a write
  // conflict.
  using EditFn = std::function<Result<Payload>(api::Grant&)>;
  Status Edit(const CallPtr& call, const std::string& name, const EditFn& edit);
  // Gives the grant new credentials, and returns the response that contains them.
  Result<Payload> Issue(const CallPtr& call, const api::CreateGrantRequest& request,
                        api::Grant& grant);
  // One attempt of Edit: applies `edit` to the grant in `resource`, and stores the result.
  Status Change(const CallPtr& call, const std::string& name, const EditFn& edit,
                const pb::Resource& resource);
  void Save(const CallPtr& call, const api::Grant& grant, const Payload& answer);
  void Remove(const CallPtr& call, const pb::Resource& resource, const std::string& name);
  // Calls a method of the control API in the name of the caller. `done` runs on the loop.
  void Ask(const CallPtr& call, const std::string& method, Payload request,
           Function<void(Result<Payload>)> done);
  void AnswerWhenStored(const CallPtr& call, const std::function<bool(const Reader&)>& stored,
                        const Payload& answer, int attempt = 0);
  std::string RandomHex(std::size_t bytes);

  const Clock& clock_;
  const std::unique_ptr<Random> random_;
  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<GrantTable> table_;
  std::shared_ptr<Channel> own_channel_;
  const std::shared_ptr<StreamQuota> streams_;
  std::map<const Call*, std::unique_ptr<Timer>> timers_;
  std::vector<std::unique_ptr<Registration>> registrations_;
};

}  // namespace swarm::access
