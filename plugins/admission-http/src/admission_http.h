// Consults the admission servers about writes to services, and serves swarmd.v1.AdmissionServers.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "admission/client.h"
#include "leader_filter.h"
#include "server_queue.h"
#include "swarm/method.h"
#include "swarm/provides.h"

namespace swarm::admission_http {

// Threading: [main] for creation, Start and Stop; [any] for Ask and Close. The private functions
// run on its loop.
class AdmissionHttp final : public Provides<admission::Client> {
 public:
  static Result<std::unique_ptr<AdmissionHttp>> Create(InstanceContext& context);
  AdmissionHttp(InstanceContext& context, Store& store);
  ~AdmissionHttp() override;

  void Start(Function<void(Status)> done) noexcept override { done(Register()); }
  void Stop(Function<void()> done) noexcept override;
  void Ask(admission::Server server, std::shared_ptr<const admission::Question> question,
           Function<void(admission::Answer)> done) noexcept override;
  void Close() noexcept override;

 private:
  Status Register();
  template <class Request, class Response>
  Status Serve(UnaryMethod<Request, Response> method,
               Status (AdmissionHttp::*serve)(const CallContext&, const Request&, UnaryReply&));
  // These methods answer through `reply`, unless they return an error.
  Status Add(const CallContext& call, const swarmd::v1::AdmissionServer& request,
             UnaryReply& reply);
  Status List(const CallContext& call, const swarmd::v1::ListAdmissionServersRequest& request,
              UnaryReply& reply);
  Status Remove(const CallContext& call, const swarmd::v1::RemoveAdmissionServerRequest& request,
                UnaryReply& reply);
  Status WriteAndAnswer(TransactionFn write, swarmd::v1::AdmissionServer answer, UnaryReply& reply);
  void DropRemovedServers();

  InstanceContext& context_;
  Store& store_;
  const std::shared_ptr<Loop> loop_;
  const std::unique_ptr<Random> random_;
  std::shared_ptr<Channel> own_channel_;
  std::shared_ptr<LeaderFilter> filter_;
  std::vector<std::unique_ptr<Registration>> registrations_;
  // These two members are used only on the loop.
  std::map<std::string, std::shared_ptr<ServerQueue>> queues_;  // by the server's key
  bool closed_ = false;
};

}  // namespace swarm::admission_http
