#include "rpc/method_table.h"

#include <google/protobuf/descriptor.h>

#include <array>

#include "swarm/check.h"
#include "swarmkit/v1/access.pb.h"

namespace swarm::rpc {
namespace {

namespace pb = ::docker::swarmkit::v1;

// The library swarm_api registers every file when it is loaded.
constexpr std::array kServiceFiles = {
    "swarmkit/v1/ca.proto",         "swarmkit/v1/control.proto",
    "swarmkit/v1/dispatcher.proto", "swarmkit/v1/health.proto",
    "swarmkit/v1/logbroker.proto",  "swarmkit/v1/raft.proto",
    "swarmkit/v1/resource.proto",   "swarmkit/v1/watch.proto",
    "swarmd/v1/audit.proto",        "swarmd/v1/backup.proto",
    "swarmd/v1/engine_hosts.proto", "swarmd/v1/grants.proto",
    "swarmd/v1/images.proto",       "swarmd/v1/managers.proto",
    "swarmd/v1/task_streams.proto", "swarmd/v1/usage.proto",
    "swarmd/v1/plugins.proto",      "swarmd/v1/webview.proto",
    "swarmd/v1/labels.proto",       "swarmd/v1/shared_log.proto",
    "swarmd/v1/task_lists.proto",   "swarmd/v1/local_volumes.proto",
    "swarmd/v1/releases.proto",     "swarmd/v1/notifications.proto",
    "swarmd/v1/deployments.proto",  "swarmd/v1/gateway_nodes.proto",
    "swarmd/v1/gateway.proto",      "swarmd/v1/admission.proto"};

Method Describe(const google::protobuf::MethodDescriptor& from) {
  const pb::Access& access = from.options().GetExtension(pb::access);
  Method method;
  method.service = from.service()->full_name();
  method.short_name = from.name();
  method.name = "/" + method.service + "/" + method.short_name;
  method.client_streaming = from.client_streaming();
  method.server_streaming = from.server_streaming();
  method.anonymous = access.anonymous();
  method.roles.assign(access.roles().begin(), access.roles().end());
  method.remote = access.remote();
  method.local = access.local();
  return method;
}

}  // namespace

const MethodTable& MethodTable::Get() {
  static const MethodTable table;
  return table;
}

MethodTable::MethodTable() {
  for (const char* name : kServiceFiles) {
    const auto* file = google::protobuf::DescriptorPool::generated_pool()->FindFileByName(name);
    SWARM_CHECK(file != nullptr, "swarm_api has every file with services");
    for (int s = 0; s < file->service_count(); ++s) {
      const auto* service = file->service(s);
      for (int m = 0; m < service->method_count(); ++m) {
        methods_.push_back(Describe(*service->method(m)));
        methods_.back().index = methods_.size() - 1;
      }
    }
  }
  for (const Method& method : methods_) {
    by_name_.emplace(method.name, &method);
    by_service_.emplace(method.service, &method);
  }
}

const Method* MethodTable::Find(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

Status MethodTable::Unknown(std::string_view name) const {
  const auto slash = name.rfind('/');
  if (name.empty() || name[0] != '/' || slash == 0) {
    return {Code::kUnimplemented, "malformed method name: \"" + std::string(name) + "\""};
  }
  const auto service = name.substr(1, slash - 1);
  if (!by_service_.contains(service)) return UnknownService(service);
  return {Code::kUnimplemented, "unknown method " + std::string(name.substr(slash + 1)) +
                                    " for service " + std::string(service)};
}

Status MethodTable::UnknownService(std::string_view service) {
  return {Code::kUnimplemented, "unknown service " + std::string(service)};
}

}  // namespace swarm::rpc
