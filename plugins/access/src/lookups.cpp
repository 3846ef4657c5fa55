#include "lookups.h"

#include <chrono>

#include "swarm/rpc_typed.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::access {
namespace {

constexpr Duration kFetchTimeout = std::chrono::seconds(30);

template <class Request, class Response, class Object>
void Get(Channel& own, UnaryMethod<Request, Response> method, std::string* (Request::*id_field)(),
         const std::string& id, const Object& (Response::*object)() const,
         Function<void(Result<MessagePtr>)> done) {
  Request request;
  *(request.*id_field)() = id;
  CallOptions options;
  options.timeout = kFetchTimeout;
  CallUnary(own, method, std::move(options), std::move(request),
            [object, done = std::move(done)](
                const Result<std::shared_ptr<const Response>>& answer) mutable {
              if (answer.status().code() == Code::kNotFound) return done(MessagePtr());
              if (!answer.ok()) return done(answer.status());
              done(MessagePtr(*answer, &((**answer).*object)()));
            });
}

}  // namespace

void Fetch(Channel& own, const ObjectKey& key, Function<void(Result<MessagePtr>)> done) {
  const auto& [table, id] = key;
  if (id.empty()) return done(MessagePtr());  // the dummy key of Lookups::Yield
  switch (table) {
    case Table::kService:
      return Get(own, pb::Control::kGetService, &pb::GetServiceRequest::mutable_service_id, id,
                 &pb::GetServiceResponse::service, std::move(done));
    case Table::kTask:
      return Get(own, pb::Control::kGetTask, &pb::GetTaskRequest::mutable_task_id, id,
                 &pb::GetTaskResponse::task, std::move(done));
    case Table::kNetwork:
      return Get(own, pb::Control::kGetNetwork, &pb::GetNetworkRequest::mutable_network_id, id,
                 &pb::GetNetworkResponse::network, std::move(done));
    case Table::kSecret:
      return Get(own, pb::Control::kGetSecret, &pb::GetSecretRequest::mutable_secret_id, id,
                 &pb::GetSecretResponse::secret, std::move(done));
    case Table::kConfig:
      return Get(own, pb::Control::kGetConfig, &pb::GetConfigRequest::mutable_config_id, id,
                 &pb::GetConfigResponse::config, std::move(done));
    default:
      return done(Status(Code::kInternal, "no check needs a " + std::string(TableName(table))));
  }
}

}  // namespace swarm::access
