#include "kit/stacks.h"

#include <gmock/gmock.h>

#include "fakes/cluster.h"
#include "kit/caller.h"
#include "swarm/fingerprint.h"
#include "swarmd/v1/releases.pb.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::kit {
namespace {

class ShopRemover final : public ComponentLogic {
 public:
  explicit ShopRemover(ComponentContext& context)
      : reconciler_(context, {.name = "shop"}, [&context](const std::string& stack, auto done) {
          RemoveStack(context, stack, std::move(done));
        }) {}

  void Begin(const ViewPtr& /*view*/) override { reconciler_.Enqueue("shop"); }
  void OnCommit(const Commit& /*commit*/) override {}

 private:
  Reconciler reconciler_;
};

constexpr UnitDescriptor kRemoverUnit = {
    "component/1", Scope::kLeader, "store/1", "", [](InstanceContext& host) {
      return MakeComponent(host, {"shop", {}}, [](ComponentContext& context) {
        return std::make_unique<ShopRemover>(context);
      });
    }};
constexpr PluginDescriptor kRemover = {
    SWARM_PLUGIN_HEADER, "remover", "1", "", Maturity::kAlpha, nullptr, 0, &kRemoverUnit, 1};

class RemoveStackTest : public testing::Test {
 protected:
  RemoveStackTest() {
    cluster_.AddNode("n1");
    Add<pb::Network>("net", "shop");
    Add<pb::Secret>("key", "shop");
    Add<pb::Config>("page", "shop");
    Add<pb::Secret>("foreign", "blog");
    for (const char* name : {"db", "web"}) Add<pb::Service>(name, "shop");
  }

  template <class Object>
  void Add(const std::string& name, const std::string& stack) {
    cluster_.Write([&](Transaction& tx) {
      auto object = std::make_shared<Object>();
      object->set_id(name);
      auto& annotations = *object->mutable_spec()->mutable_annotations();
      annotations.set_name(name);
      (*annotations.mutable_labels())[access::kStackLabel] = stack;
      return tx.Create(std::move(object));
    });
  }
  void AddStoppingTask(const std::string& service) {
    cluster_.AddTask(service + "1", service, [](Task& task) {
      auto spec = std::make_shared<pb::TaskSpec>();
      spec->add_networks()->set_target("net");
      task.spec = spec;
      task.node_id = "n1";
      task.desired_state = pb::REMOVE;
      task.status.state = pb::RUNNING;
    });
  }
  void ServeDependencies(const std::map<std::string, std::string>& needs) {
    swarmd::v1::ListReleasesResponse response;
    for (const auto& [name, needed] : needs)
      (*response.add_releases()->mutable_migration_needs())[name].add_names(needed);
    cluster_.Serve<swarmd::v1::ListReleasesRequest>(
        "/swarmd.v1.Releases/ListReleases", [response](const auto& request, UnaryReply reply) {
          EXPECT_EQ(request.stack(), "shop");
          reply(Payload::Of(response));
        });
  }
  std::string LeftAfter(int seconds) {
    cluster_.sim().RunFor(std::chrono::seconds(seconds));
    std::string left;
    const auto list = [&left](const auto& objects) {
      for (const auto& object : objects.value()) left += object->spec().annotations().name() + " ";
    };
    list(cluster_.view()->Find<pb::Service>(By::All()));
    list(cluster_.view()->Find<pb::Secret>(By::All()));
    list(cluster_.view()->Find<pb::Config>(By::Name("page")));
    list(cluster_.view()->Find<pb::Network>(By::All()));
    return left;
  }

  fakes::FakeCluster cluster_{kRemover};
};

TEST_F(RemoveStackTest, WaitsForDependantsAndForTasksOnNetworksAlsoUnderTheNextLeader) {
  ServeDependencies({{"web", "db"}});
  for (const char* service : {"web", "db"}) AddStoppingTask(service);
  cluster_.StartLeader();
  EXPECT_EQ(LeftAfter(10), "db foreign key page net ");
  cluster_.StartLeader();
  EXPECT_EQ(LeftAfter(10), "db foreign key page net ");
  cluster_.SetState("web1", pb::SHUTDOWN);
  EXPECT_EQ(LeftAfter(10), "foreign net ");
  // The task of db never stops.
  EXPECT_EQ(LeftAfter(40), "foreign ");
}

TEST_F(RemoveStackTest, WaitsNeitherForADependencyCycleNorForADownNode) {
  ServeDependencies({{"web", "db"}, {"db", "web"}});
  AddStoppingTask("web");
  cluster_.EditNode("n1",
                    [](pb::Node& node) { node.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  cluster_.StartLeader();
  EXPECT_EQ(LeftAfter(2), "foreign ");
}

TEST_F(RemoveStackTest, RemovesTheOtherObjectsAfterOneRemovalFails) {
  cluster_.Serve<pb::RemoveConfigRequest>(
      "/docker.swarmkit.v1.Control/RemoveConfig",
      [](const auto&, UnaryReply reply) { reply(Status(Code::kInvalidArgument, "in use")); });
  cluster_.StartLeader();
  EXPECT_EQ(LeftAfter(2), "foreign page ");
}

}  // namespace
}  // namespace swarm::kit
