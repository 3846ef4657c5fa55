// Tests that three managers survive whatever the control API accepts. Every field of every write
// request gets extreme values, first alone and then together. If a refusal names a limit, the field
// is also set to that limit.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "extremes/extremes.h"
#include "nodes.h"
#include "service/limits.h"
#include "swarm/store_errors.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::nodes {
namespace {

using test::Extreme;
using Extremes = std::vector<Extreme>;

constexpr int kManagers = 3;
// A request with a text of this length is beyond every limit, but a server still reads it.
constexpr std::int64_t kLongestText = 2'000'000;

bool IsSoakRun() { return std::getenv("SWARM_SOAK") != nullptr; }

// Returns the heap memory in use, which includes the simulated disks. Under a sanitizer, the result
// is always 0.
std::int64_t HeapBytes() {
  const auto heap = mallinfo2();
  return static_cast<std::int64_t>(heap.uordblks + heap.hblkhd);
}

std::optional<std::int64_t> LimitIn(const std::string& refusal) {
  for (const std::string_view words : {"the limit is ", "and less than "}) {
    const std::size_t at = refusal.find(words);
    if (at != std::string::npos) return std::stoll(refusal.substr(at + words.size()));
  }
  return std::nullopt;
}

// Three managers, which also run the tasks.
class ManagerGroup {
 public:
  explicit ManagerGroup(std::uint64_t seed) : nodes_(seed, kManagers) {
    for (int at = 0; at < kManagers; ++at) {
      const std::string token = at == 0 ? "" : Cluster().root_ca().join_tokens().manager();
      nodes_.Configure(at, [token](config::NodeConfig& config) {
        if (!token.empty()) config.join.address = AddressOf(0);
        config.join.token = token;
      });
      nodes_.PowerOn(at);
      EXPECT_TRUE(Eventually([&] { return nodes_.ready(at); })) << nodes_.exit_error(at);
    }
    pb::CreateSecretRequest secret;
    secret.mutable_spec()->mutable_annotations()->set_name("secret");
    secret.mutable_spec()->set_data("x");
    secret_id_ = AskOrFail<pb::CreateSecretResponse>("CreateSecret", secret).secret().id();
    pb::CreateConfigRequest config;
    config.mutable_spec()->mutable_annotations()->set_name("config");
    config.mutable_spec()->set_data("x");
    config_id_ = AskOrFail<pb::CreateConfigResponse>("CreateConfig", config).config().id();
  }

  ~ManagerGroup() { nodes_.StopAll(); }

  template <class Reply, class Request>
  Result<Reply> Ask(const std::string& method, const Request& request) {
    return nodes_.Ask<Reply>(called_manager_, method, request);
  }
  template <class Reply, class Request>
  Reply AskOrFail(const std::string& method, const Request& request) {
    auto reply = Ask<Reply>(method, request);
    EXPECT_TRUE(reply.ok()) << method << ": " << reply.status();
    return reply.ok() ? *std::move(reply) : Reply();
  }
  pb::Cluster Cluster() {
    const auto all = AskOrFail<pb::ListClustersResponse>("ListClusters", pb::ListClustersRequest());
    return all.clusters().empty() ? pb::Cluster() : all.clusters(0);
  }
  pb::ListNodesResponse ListNodes() {
    auto all = Ask<pb::ListNodesResponse>("ListNodes", pb::ListNodesRequest());
    return all.ok() ? *std::move(all) : pb::ListNodesResponse();
  }
  const std::string& secret_id() const { return secret_id_; }
  const std::string& config_id() const { return config_id_; }
  std::string NewName() { return "n" + std::to_string(++names_); }

  pb::ServiceSpec SmallService() {
    pb::ServiceSpec spec;
    spec.mutable_annotations()->set_name(NewName());
    spec.mutable_task()->mutable_container()->set_image("image");
    spec.mutable_replicated()->set_replicas(1);
    return spec;
  }
  std::string Create(const pb::ServiceSpec& spec) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = spec;
    return AskOrFail<pb::CreateServiceResponse>("CreateService", request).service().id();
  }

  void ExpectSmallServiceToRun() {
    pb::ListServiceStatusesRequest request;
    request.add_services(Create(SmallService()));
    EXPECT_TRUE(Eventually([&] {
      const auto all = Ask<pb::ListServiceStatusesResponse>("ListServiceStatuses", request);
      return all.ok() && all->statuses(0).running_tasks() == 1;
    })) << "a small service does not run";
  }

  // The leader loses power, another manager takes over, and the former leader restarts from its
  // disk.
  void ExpectToSurviveFailover() {
    const int leader = Leader();
    ASSERT_GE(leader, 0) << "no manager leads";
    for (int at = 0; at < kManagers; ++at) EXPECT_EQ(nodes_.exit_error(at), "") << NameOf(at);
    nodes_.PowerOff(leader);
    called_manager_ = (leader + 1) % kManagers;
    EXPECT_TRUE(Eventually([&] { return Leader() >= 0; })) << "no manager takes over";
    nodes_.PowerOn(leader);
    called_manager_ = leader;
    EXPECT_TRUE(Eventually([&] { return nodes_.ready(leader) && Leader() >= 0; }))
        << "the old leader does not start: " << nodes_.exit_error(leader);
    ExpectSmallServiceToRun();
    constexpr std::int64_t kMostHeapBytes = std::int64_t{1} << 30;
    EXPECT_LT(HeapBytes() - heap_before_, kMostHeapBytes);
  }

 private:
  bool Eventually(const std::function<bool()>& condition) {
    for (int round = 0; round < 120; ++round) {
      if (condition()) return true;
      nodes_.RunUntil([] { return false; }, std::chrono::seconds(1));
    }
    return false;
  }
  int Leader() {
    const pb::ListNodesResponse all = ListNodes();
    for (const pb::Node& node : all.nodes()) {
      for (int at = 0; at < kManagers && node.manager_status().leader(); ++at) {
        if (node.manager_status().addr() == AddressOf(at)) return at;
      }
    }
    return -1;
  }

  const std::int64_t heap_before_ = HeapBytes();
  Nodes nodes_;
  int called_manager_ = 0;
  int names_ = 0;
  std::string secret_id_;
  std::string config_id_;
};

// Sends one kind of request with all extremes.
template <class Request, class Reply>
class Walk {
 public:
  std::string method;
  // A valid request, to which the extremes are applied.
  std::function<Request(ManagerGroup&)> base;
  // Uses the object that was accepted.
  std::function<void(ManagerGroup&, const Reply&)> use = [](ManagerGroup&, const Reply&) {};
  // Whether the request is sent at all.
  std::function<bool(const Request&)> sends = [](const Request&) { return true; };
  // One group of managers gets this many accepted requests before its survival is checked.
  int requests_for_group = 400;

  void Run() {
    Extremes accepted_alone;
    for (const Extreme& extreme : test::ExtremesOf(*Request::descriptor(), kLongestText)) {
      if (const auto accepted = LargestAccepted(extreme)) accepted_alone.push_back(*accepted);
      if (testing::Test::HasFailure()) return;
    }
    ASSERT_FALSE(accepted_alone.empty());
    Simulation choices(test::ExtremesSeed());
    const std::size_t rounds = accepted_alone.size() / (IsSoakRun() ? 1 : 8) + 1;
    for (std::size_t round = 0; round < rounds && !testing::Test::HasFailure(); ++round) {
      const int count = 2 + static_cast<int>(choices.random().Below(7));
      (void)Send(test::Choose(accepted_alone, count, choices.random()));
    }
    FinishGroup();
    std::printf("%s: %d accepted, %d refused, %d failovers\n", method.c_str(), accepted_, refused_,
                groups_);
    EXPECT_GT(refused_, 0);
  }

 private:
  std::optional<Extreme> LargestAccepted(Extreme extreme) {
    // Try several times: a count may first exceed its list's limit, and then the object's size
    // limit.
    for (int attempt = 0; attempt < 4; ++attempt) {
      const Status outcome = Send({extreme});
      if (outcome.ok()) return extreme;
      const auto limit = LimitIn(outcome.message());
      if (!limit) break;
      // The rest of the object needs space too.
      constexpr std::int64_t kRoom = 4096;
      const std::int64_t next = extreme.kind == Extreme::Kind::kLength ? *limit - kRoom : *limit;
      const bool smaller = extreme.amount < 0 || next < extreme.amount;
      extreme.amount = smaller ? std::max<std::int64_t>(next, 0) : extreme.amount / 2;
    }
    return std::nullopt;
  }

  Status Send(const Extremes& extremes) {
    SCOPED_TRACE("seed " + std::to_string(test::ExtremesSeed()) + ", " + test::Describe(extremes));
    if (!group_) group_ = std::make_unique<ManagerGroup>(test::ExtremesSeed() + groups_++);
    Request request = base(*group_);
    for (const Extreme& extreme : extremes) extreme.ApplyTo(request);
    if (!sends(request)) return {Code::kCancelled, "not sent"};
    const Result<Reply> reply = group_->template Ask<Reply>(method, request);
    if (!reply.ok()) {
      ++refused_;
      EXPECT_THAT(reply.status().code(),
                  testing::Not(
                      testing::AnyOf(Code::kInternal, Code::kUnavailable, Code::kDeadlineExceeded)))
          << reply.status();
      EXPECT_FALSE(store_errors::Is(reply.status(), store_errors::kTooLarge));
      EXPECT_LT(reply.status().message().size(), 2100U);
      return reply.status();
    }
    ++accepted_;
    use(*group_, *reply);
    accepted_in_group_.push_back(test::Describe(extremes));
    // Limit the bytes per group, because the simulated disks are in memory.
    constexpr std::size_t kBytesForGroup = std::size_t{4} << 20;
    bytes_in_group_ += request.ByteSizeLong();
    if (std::ssize(accepted_in_group_) >= requests_for_group || bytes_in_group_ >= kBytesForGroup)
      FinishGroup();
    return Status::Ok();
  }

  void FinishGroup() {
    if (!group_) return;
    SCOPED_TRACE("after " + testing::PrintToString(accepted_in_group_));
    group_->ExpectSmallServiceToRun();
    group_->ExpectToSurviveFailover();
    group_.reset();
    accepted_in_group_.clear();
    bytes_in_group_ = 0;
  }

  std::unique_ptr<ManagerGroup> group_;
  std::vector<std::string> accepted_in_group_;  // the extremes that the group has accepted
  std::size_t bytes_in_group_ = 0;
  int accepted_ = 0;
  int refused_ = 0;
  int groups_ = 0;
};

void AddSecret(pb::ServiceSpec& spec, const std::string& id, const std::string& name) {
  pb::SecretReference& reference = *spec.mutable_task()->mutable_container()->add_secrets();
  reference.set_secret_id(id);
  reference.set_secret_name(name);
  reference.mutable_file()->set_name("secret");
}

void AddConfig(pb::ServiceSpec& spec, const std::string& id, const std::string& name) {
  pb::ConfigReference& reference = *spec.mutable_task()->mutable_container()->add_configs();
  reference.set_config_id(id);
  reference.set_config_name(name);
  reference.mutable_file()->set_name("config");
}

TEST(AcceptedExtremesTest, Services) {
  Walk<pb::CreateServiceRequest, pb::CreateServiceResponse> walk;
  walk.method = "CreateService";
  // Lists have a valid first entry, so that the extremes of their fields are accepted.
  walk.base = [](ManagerGroup& group) {
    pb::CreateServiceRequest request;
    pb::ServiceSpec& spec = *request.mutable_spec() = group.SmallService();
    AddSecret(spec, group.secret_id(), "secret");
    AddConfig(spec, group.config_id(), "config");
    pb::Placement& placement = *spec.mutable_task()->mutable_placement();
    placement.add_constraints("node.labels.zone != x");
    placement.add_preferences()->mutable_spread()->set_spread_descriptor("node.labels.zone");
    return request;
  };
  // Send services with the maximum number of tasks only in a soak run, because each takes half a
  // minute. StoredExtremesTest covers such a service in every run.
  walk.sends = [](const pb::CreateServiceRequest& request) {
    const pb::ServiceSpec& spec = request.spec();
    const bool most = services::WantedTasks(spec) == services::kMaxTasks &&
                      (spec.has_replicated() || spec.replicated_job().max_concurrent() > 1);
    return IsSoakRun() || !most;
  };
  // The fields for updates take effect only during an update, so start an update.
  walk.use = [](ManagerGroup& group, const pb::CreateServiceResponse& created) {
    if (!created.service().spec().has_update() && !created.service().spec().has_rollback()) return;
    group.ExpectSmallServiceToRun();
    for (const auto how : {pb::UpdateServiceRequest::NONE, pb::UpdateServiceRequest::PREVIOUS}) {
      pb::GetServiceRequest get;
      get.set_service_id(created.service().id());
      const pb::Service now = group.AskOrFail<pb::GetServiceResponse>("GetService", get).service();
      pb::UpdateServiceRequest update;
      update.set_service_id(now.id());
      *update.mutable_service_version() = now.meta().version();
      *update.mutable_spec() = now.spec();
      update.mutable_spec()->mutable_task()->set_force_update(now.spec().task().force_update() + 1);
      update.set_rollback(how);
      // The orchestrator may have written the update's status in between.
      const Status outcome = group.Ask<pb::UpdateServiceResponse>("UpdateService", update).status();
      EXPECT_TRUE(outcome.ok() || store_errors::Is(outcome, store_errors::kSequenceConflict) ||
                  outcome.code() == Code::kFailedPrecondition)
          << outcome;
    }
  };
  walk.Run();
}

TEST(AcceptedExtremesTest, Networks) {
  Walk<pb::CreateNetworkRequest, pb::CreateNetworkResponse> walk;
  walk.method = "CreateNetwork";
  walk.base = [](ManagerGroup& group) {
    pb::CreateNetworkRequest request;
    request.mutable_spec()->mutable_annotations()->set_name(group.NewName());
    request.mutable_spec()->mutable_driver_config()->set_name("overlay");
    request.mutable_spec()->mutable_ipam()->mutable_driver()->set_name("default");
    request.mutable_spec()->mutable_ipam()->add_configs()->set_subnet("0.0.0.0/24");
    return request;
  };
  walk.use = [](ManagerGroup& group, const pb::CreateNetworkResponse& created) {
    pb::ServiceSpec spec = group.SmallService();
    spec.mutable_task()->add_networks()->set_target(created.network().id());
    group.Create(spec);
  };
  walk.Run();
}

template <class Request>
Request WithData(ManagerGroup& group) {
  Request request;
  request.mutable_spec()->mutable_annotations()->set_name(group.NewName());
  request.mutable_spec()->set_data("x");
  return request;
}

TEST(AcceptedExtremesTest, Secrets) {
  Walk<pb::CreateSecretRequest, pb::CreateSecretResponse> walk;
  walk.method = "CreateSecret";
  walk.base = WithData<pb::CreateSecretRequest>;
  walk.use = [](ManagerGroup& group, const pb::CreateSecretResponse& created) {
    pb::ServiceSpec spec = group.SmallService();
    AddSecret(spec, created.secret().id(), created.secret().spec().annotations().name());
    group.Create(spec);
  };
  walk.Run();
}

TEST(AcceptedExtremesTest, Configs) {
  Walk<pb::CreateConfigRequest, pb::CreateConfigResponse> walk;
  walk.method = "CreateConfig";
  walk.base = WithData<pb::CreateConfigRequest>;
  walk.use = [](ManagerGroup& group, const pb::CreateConfigResponse& created) {
    pb::ServiceSpec spec = group.SmallService();
    AddConfig(spec, created.config().id(), created.config().spec().annotations().name());
    group.Create(spec);
  };
  walk.Run();
}

TEST(AcceptedExtremesTest, Volumes) {
  Walk<pb::CreateVolumeRequest, pb::CreateVolumeResponse> walk;
  walk.method = "CreateVolume";
  walk.base = [](ManagerGroup& group) {
    pb::CreateVolumeRequest request;
    request.mutable_spec()->mutable_annotations()->set_name(group.NewName());
    request.mutable_spec()->mutable_driver()->set_name("disks");
    request.mutable_spec()->mutable_access_mode()->mutable_mount();
    return request;
  };
  walk.use = [](ManagerGroup& group, const pb::CreateVolumeResponse& created) {
    pb::ServiceSpec spec = group.SmallService();
    pb::Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
    mount.set_type(pb::Mount::CLUSTER);
    mount.set_source(created.volume().spec().annotations().name());
    mount.set_target("/data");
    group.Create(spec);
  };
  walk.Run();
}

TEST(AcceptedExtremesTest, Extensions) {
  Walk<pb::CreateExtensionRequest, pb::CreateExtensionResponse> walk;
  walk.method = "CreateExtension";
  walk.base = [](ManagerGroup& group) {
    pb::CreateExtensionRequest request;
    request.mutable_annotations()->set_name(group.NewName());
    return request;
  };
  walk.Run();
}

TEST(AcceptedExtremesTest, Resources) {
  Walk<pb::CreateResourceRequest, pb::CreateResourceResponse> walk;
  walk.method = "CreateResource";
  walk.base = [](ManagerGroup& group) {
    pb::CreateExtensionRequest kind;
    kind.mutable_annotations()->set_name(group.NewName());
    group.AskOrFail<pb::CreateExtensionResponse>("CreateExtension", kind);
    pb::CreateResourceRequest request;
    request.mutable_annotations()->set_name(group.NewName());
    request.set_kind(kind.annotations().name());
    return request;
  };
  walk.Run();
}

TEST(AcceptedExtremesTest, NodeSettings) {
  Walk<pb::UpdateNodeRequest, pb::UpdateNodeResponse> walk;
  walk.method = "UpdateNode";
  walk.base = [](ManagerGroup& group) {
    const pb::Node node = group.ListNodes().nodes(0);
    pb::UpdateNodeRequest request;
    request.set_node_id(node.id());
    *request.mutable_node_version() = node.meta().version();
    *request.mutable_spec() = node.spec();
    return request;
  };
  // Do not demote, because two managers cannot survive the loss of one.
  walk.sends = [](const pb::UpdateNodeRequest& request) {
    return request.spec().desired_role() != pb::WORKER;
  };
  // Each update replaces the one before it.
  walk.requests_for_group = 1;
  walk.Run();
}

TEST(AcceptedExtremesTest, ClusterSettings) {
  Walk<pb::UpdateClusterRequest, pb::UpdateClusterResponse> walk;
  walk.method = "UpdateCluster";
  walk.base = [](ManagerGroup& group) {
    const pb::Cluster cluster = group.Cluster();
    pb::UpdateClusterRequest request;
    request.set_cluster_id(cluster.id());
    *request.mutable_cluster_version() = cluster.meta().version();
    *request.mutable_spec() = cluster.spec();
    return request;
  };
  // Do not enable autolock, because a locked manager does not start without its key.
  walk.sends = [](const pb::UpdateClusterRequest& request) {
    return !request.spec().encryption_config().auto_lock_managers();
  };
  walk.requests_for_group = 1;
  walk.Run();
}

}  // namespace
}  // namespace swarm::nodes
