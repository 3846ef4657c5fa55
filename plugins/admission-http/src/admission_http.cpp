#include "admission_http.h"

#include <algorithm>
#include <utility>

#include "kit/caller.h"
#include "stored_servers.h"
#include "swarm/bind.h"
#include "swarm/gateway.h"
#include "swarm/ids.h"
#include "swarm/rpc_typed.h"
#include "swarm/times.h"
#include "swarmd/v1/admission.calls.h"

namespace swarm::admission_http {
namespace {

Status StoppingError() { return {Code::kUnavailable, "this manager is stopping"}; }
Status ServerRemovedError() {
  return {Code::kAborted, "the admission servers have changed; try again"};
}

bool IsStored(const Reader& store, const std::string& key) {
  return std::ranges::count(admission::StoredServers(store), key, &admission::Server::key) > 0;
}

}  // namespace

Result<std::unique_ptr<AdmissionHttp>> AdmissionHttp::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
  return std::make_unique<AdmissionHttp>(context, *store);
}

AdmissionHttp::AdmissionHttp(InstanceContext& context, Store& store)
    : context_(context),
      store_(store),
      loop_(context.runtime().NewLoop("admission-http", LoopKind::kBlocking)),
      random_(context.runtime().NewRandom()) {}

AdmissionHttp::~AdmissionHttp() { loop_->Stop(); }

template <class Request, class Response>
Status AdmissionHttp::Serve(UnaryMethod<Request, Response> method,
                            Status (AdmissionHttp::*serve)(const CallContext&, const Request&,
                                                           UnaryReply&)) {
  const auto handle = [this, serve](const CallContextPtr& call,
                                    const std::shared_ptr<const Request>& request,
                                    UnaryReply reply) {
    if (const Status bad = (this->*serve)(*call, *request, reply); !bad.ok()) reply(bad);
  };
  SWARM_ASSIGN_OR_RETURN(
      auto registration,
      RegisterMethod(context_.router(), method, Bind(loop_, std::weak_ptr(loop_), handle)));
  registrations_.push_back(std::move(registration));
  return Status::Ok();
}

Status AdmissionHttp::Register() {
  SWARM_RETURN_IF_ERROR(
      Serve(swarmd::v1::AdmissionServers::kAddAdmissionServer, &AdmissionHttp::Add));
  SWARM_RETURN_IF_ERROR(
      Serve(swarmd::v1::AdmissionServers::kListAdmissionServers, &AdmissionHttp::List));
  SWARM_RETURN_IF_ERROR(
      Serve(swarmd::v1::AdmissionServers::kRemoveAdmissionServer, &AdmissionHttp::Remove));
  Gateway* gateway = FindGateway(context_);
  own_channel_ = gateway != nullptr ? gateway->OpenChannel() : nullptr;
  if (!own_channel_) return Status::Ok();  // there is no node, as in some tests
  filter_ = std::make_shared<LeaderFilter>(store_, own_channel_);
  SWARM_ASSIGN_OR_RETURN(auto registration, AddCallFilter(context_.router(), filter_));
  registrations_.push_back(std::move(registration));
  return Status::Ok();
}

void AdmissionHttp::Stop(Function<void()> done) noexcept {
  registrations_.clear();
  if (filter_) filter_->Stop();
  own_channel_.reset();
  loop_->Stop();
  queues_.clear();
  done();
}

void AdmissionHttp::Ask(admission::Server server,
                        std::shared_ptr<const admission::Question> question,
                        Function<void(admission::Answer)> done) noexcept {
  loop_->Post([this, server = std::move(server), question = std::move(question),
               done = std::move(done)]() mutable {
    if (closed_) return done({.verdict = StoppingError()});
    if (!queues_.contains(server.key)) {
      DropRemovedServers();
      if (!IsStored(*store_.Read(), server.key)) return done({.verdict = ServerRemovedError()});
      queues_[server.key] = std::make_shared<ServerQueue>(
          loop_, context_.logger(), server.settings,
          http::MakeTransport(context_.runtime(), TransportOptions(server.settings)));
    }
    queues_[server.key]->Ask(std::move(question), std::move(done));
  });
}

void AdmissionHttp::Close() noexcept {
  loop_->Post([this] {
    closed_ = true;
    for (const auto& [key, queue] : queues_) queue->EndAll(StoppingError());
  });
}

// Fails the pending requests to admission servers that were removed. The waiting writes are
// retried, and then no longer find the server.
void AdmissionHttp::DropRemovedServers() {
  std::erase_if(queues_, [view = store_.Read()](const auto& entry) {
    if (IsStored(*view, entry.first)) return false;
    entry.second->EndAll(ServerRemovedError());
    return true;
  });
}

Status AdmissionHttp::Add(const CallContext& call, const swarmd::v1::AdmissionServer& request,
                          UnaryReply& reply) {
  SWARM_ASSIGN_OR_RETURN(swarmd::v1::AdmissionServer server, CheckedSettings(request));
  server.set_created_by(access::CallerOf(call).Text());
  SetTimestamp(context_.runtime().clock().Now(), server.mutable_created_at());
  return WriteAndAnswer(
      [id = NewId(*random_), server](Transaction& tx) { return CreateServer(tx, id, server); },
      admission::WithoutUrlSecrets(server), reply);
}

Status AdmissionHttp::Remove(const CallContext& /*call*/,
                             const swarmd::v1::RemoveAdmissionServerRequest& request,
                             UnaryReply& reply) {
  swarmd::v1::AdmissionServer answer;
  answer.set_name(request.name());
  return WriteAndAnswer([name = request.name()](Transaction& tx) { return RemoveServer(tx, name); },
                        std::move(answer), reply);
}

Status AdmissionHttp::WriteAndAnswer(TransactionFn write, swarmd::v1::AdmissionServer answer,
                                     UnaryReply& reply) {
  SWARM_ASSIGN_OR_RETURN(const WriterPtr writer, store_.CurrentWriter());
  writer->Update(std::move(write),
                 Bind(loop_, std::weak_ptr(loop_),
                      [this, answer = std::move(answer),
                       reply = std::move(reply)](const Result<Index>& written) mutable {
                        if (!written.ok()) return reply(written.status());
                        DropRemovedServers();
                        reply(Payload::Of(std::move(answer)));
                      }));
  return Status::Ok();
}

Status AdmissionHttp::List(const CallContext& /*call*/,
                           const swarmd::v1::ListAdmissionServersRequest& /*request*/,
                           UnaryReply& reply) {
  swarmd::v1::ListAdmissionServersResponse response;
  for (const admission::Server& server : admission::StoredServers(*store_.Read())) {
    const auto queue = queues_.find(server.key);
    swarmd::v1::AdmissionServer& shown = *response.add_servers() = admission::WithoutUrlSecrets(
        queue == queues_.end() ? server.settings : queue->second->server());
    if (shown.state().empty()) shown.set_state("untried");
  }
  reply(Payload::Of(std::move(response)));
  return Status::Ok();
}

}  // namespace swarm::admission_http
