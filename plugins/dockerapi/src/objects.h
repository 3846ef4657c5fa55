// Finding what a client names: by its ID, else by its name, else by the beginning of its ID.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "manager.h"

namespace swarm::dockerapi {

// The calls that return objects of a kind.
template <class GetRequest_, class GetResponse_, class ListRequest_, class ListResponse_>
struct KindOf {
  using GetRequest = GetRequest_;
  using GetResponse = GetResponse_;
  using ListRequest = ListRequest_;
  using ListResponse = ListResponse_;
};

struct Nodes
    : KindOf<pb::GetNodeRequest, pb::GetNodeResponse, pb::ListNodesRequest, pb::ListNodesResponse> {
  static constexpr std::string_view kName = "Node";
  static void SetId(GetRequest& r, const std::string& id) { r.set_node_id(id); }
  static const pb::Node& Got(const GetResponse& r) { return r.node(); }
  static const auto& Listed(const ListResponse& r) { return r.nodes(); }
  static const std::string& NameOf(const pb::Node& n) { return n.description().hostname(); }
};

struct Services : KindOf<pb::GetServiceRequest, pb::GetServiceResponse, pb::ListServicesRequest,
                         pb::ListServicesResponse> {
  static constexpr std::string_view kName = "Service";
  static void SetId(GetRequest& r, const std::string& id) { r.set_service_id(id); }
  static const pb::Service& Got(const GetResponse& r) { return r.service(); }
  static const auto& Listed(const ListResponse& r) { return r.services(); }
  static const std::string& NameOf(const pb::Service& s) { return s.spec().annotations().name(); }
};

struct Tasks
    : KindOf<pb::GetTaskRequest, pb::GetTaskResponse, pb::ListTasksRequest, pb::ListTasksResponse> {
  static constexpr std::string_view kName = "Task";
  static void SetId(GetRequest& r, const std::string& id) { r.set_task_id(id); }
  static const pb::Task& Got(const GetResponse& r) { return r.task(); }
  static const auto& Listed(const ListResponse& r) { return r.tasks(); }
  static const std::string& NameOf(const pb::Task& t) { return t.annotations().name(); }
};

struct Secrets : KindOf<pb::GetSecretRequest, pb::GetSecretResponse, pb::ListSecretsRequest,
                        pb::ListSecretsResponse> {
  static constexpr std::string_view kName = "Secret";
  static void SetId(GetRequest& r, const std::string& id) { r.set_secret_id(id); }
  static const pb::Secret& Got(const GetResponse& r) { return r.secret(); }
  static const auto& Listed(const ListResponse& r) { return r.secrets(); }
  static const std::string& NameOf(const pb::Secret& s) { return s.spec().annotations().name(); }
};

struct Configs : KindOf<pb::GetConfigRequest, pb::GetConfigResponse, pb::ListConfigsRequest,
                        pb::ListConfigsResponse> {
  static constexpr std::string_view kName = "Config";
  static void SetId(GetRequest& r, const std::string& id) { r.set_config_id(id); }
  static const pb::Config& Got(const GetResponse& r) { return r.config(); }
  static const auto& Listed(const ListResponse& r) { return r.configs(); }
  static const std::string& NameOf(const pb::Config& c) { return c.spec().annotations().name(); }
};

struct Networks : KindOf<pb::GetNetworkRequest, pb::GetNetworkResponse, pb::ListNetworksRequest,
                         pb::ListNetworksResponse> {
  static constexpr std::string_view kName = "Network";
  static void SetId(GetRequest& r, const std::string& id) { r.set_network_id(id); }
  static const pb::Network& Got(const GetResponse& r) { return r.network(); }
  static const auto& Listed(const ListResponse& r) { return r.networks(); }
  static const std::string& NameOf(const pb::Network& n) { return n.spec().annotations().name(); }
};

struct Volumes : KindOf<pb::GetVolumeRequest, pb::GetVolumeResponse, pb::ListVolumesRequest,
                        pb::ListVolumesResponse> {
  static constexpr std::string_view kName = "Volume";
  static void SetId(GetRequest& r, const std::string& id) { r.set_volume_id(id); }
  static const pb::Volume& Got(const GetResponse& r) { return r.volume(); }
  static const auto& Listed(const ListResponse& r) { return r.volumes(); }
  static const std::string& NameOf(const pb::Volume& v) { return v.spec().annotations().name(); }
};

template <class Kind>
using ObjectOf = std::decay_t<decltype(Kind::Got(std::declval<typename Kind::GetResponse&>()))>;

template <class Kind>
Result<std::shared_ptr<const typename Kind::ListResponse>> List(
    Manager& manager, typename Kind::ListRequest request) {
  return manager.Call<typename Kind::ListResponse>("List" + std::string(Kind::kName) + "s",
                                                   std::move(request));
}

// NotFound, or InvalidArgument if it could be several.
template <class Kind>
Result<ObjectOf<Kind>> Find(Manager& manager, const std::string& text) {
  std::string word(Kind::kName);
  word[0] = static_cast<char>(word[0] | 0x20);
  // Every ID begins with it.
  if (text.empty()) return Status(Code::kInvalidArgument, "the name of a " + word + " is empty");
  typename Kind::GetRequest get;
  Kind::SetId(get, text);
  const auto got = manager.Call<typename Kind::GetResponse>("Get" + std::string(Kind::kName), get);
  if (got.ok()) return Kind::Got(**got);
  if (got.status().code() != Code::kNotFound) return got.status();
  std::vector<ObjectOf<Kind>> found;
  typename Kind::ListRequest by_name;
  by_name.mutable_filters()->add_names(text);
  SWARM_ASSIGN_OR_RETURN(const auto named, List<Kind>(manager, by_name));
  for (const auto& object : Kind::Listed(*named)) {
    if (Kind::NameOf(object) == text) found.push_back(object);
  }
  if (found.empty()) {
    typename Kind::ListRequest by_id;
    by_id.mutable_filters()->add_id_prefixes(text);
    SWARM_ASSIGN_OR_RETURN(const auto begun, List<Kind>(manager, by_id));
    found.assign(Kind::Listed(*begun).begin(), Kind::Listed(*begun).end());
  }
  if (found.size() == 1) return std::move(found.front());
  if (found.empty()) return Status(Code::kNotFound, word + " " + text + " not found");
  return Status(Code::kInvalidArgument, word + " " + text + " is ambiguous (" +
                                            std::to_string(found.size()) + " matches found)");
}

}  // namespace swarm::dockerapi
