// Tests the CSI client against gRPC's own server, over a real socket.
#include "csi/plugin.h"

#include <gmock/gmock.h>
#include <stdlib.h>

#include <filesystem>
#include <future>

#include "csi/abilities.h"
#include "rpc/network.h"
#include "storage_server.h"

namespace swarm::csi {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class PluginTest : public testing::Test {
 protected:
  PluginTest() : network_(rpc::MakeNetwork({})) {
    std::string name = (std::filesystem::temp_directory_path() / "swarm-csi-XXXXXX").string();
    EXPECT_NE(mkdtemp(name.data()), nullptr);
    folder_ = name;
  }
  ~PluginTest() override { std::filesystem::remove_all(folder_); }

  std::string socket() const { return folder_ + "/csi.sock"; }
  PluginPtr Reach() { return *Plugin::At(*network_, "unix://" + socket()); }
  template <class Request>
  auto Call(const PluginPtr& plugin, const Request& request) {
    std::promise<Result<typename MethodOf<Request>::Response>> answer;
    plugin->Call(request, [&answer](auto response) { answer.set_value(std::move(response)); });
    return answer.get_future().get();
  }
  Result<ControllerAbilities> Ask(const PluginPtr& plugin) {
    std::promise<Result<ControllerAbilities>> answer;
    AskController(plugin, [&answer](auto abilities) { answer.set_value(std::move(abilities)); });
    return answer.get_future().get();
  }

  std::string folder_;
  FakeStorage storage_;
  std::unique_ptr<Network> network_;
};

TEST_F(PluginTest, MakesAndDeletesAVolume) {
  const StorageServer server(storage_, "n1", socket());
  const auto plugin = Reach();
  wire::CreateVolumeRequest create;
  create.set_name("data");
  create.add_volume_capabilities()->mutable_access_mode()->set_mode(
      wire::VolumeCapability::AccessMode::SINGLE_NODE_WRITER);
  const auto created = Call(plugin, create);
  ASSERT_TRUE(created.ok()) << created.status();
  EXPECT_EQ(created->volume().volume_id(), "storage-data");
  EXPECT_THAT(storage_.volumes(), ElementsAre("data"));
  wire::DeleteVolumeRequest remove;
  remove.set_volume_id("storage-data");
  EXPECT_TRUE(Call(plugin, remove).ok());
  EXPECT_THAT(storage_.volumes(), ElementsAre());
  EXPECT_EQ(Call(plugin, wire::NodeGetInfoRequest())->node_id(), "csi-n1");
}

TEST_F(PluginTest, ErrorsNameTheCall) {
  const StorageServer server(storage_, "n1", socket());
  wire::NodeStageVolumeRequest request;
  request.set_volume_id("none");
  EXPECT_EQ(Call(Reach(), request).status(),
            Status(Code::kNotFound, "NodeStageVolume: volume none not found"));
}

TEST_F(PluginTest, APluginThatIsNotThereIsUnavailable) {
  const auto absent = Call(Reach(), wire::ProbeRequest());
  EXPECT_EQ(absent.status().code(), Code::kUnavailable) << absent.status();
  EXPECT_THAT(absent.status().message(), HasSubstr(socket()));
  const StorageServer server(storage_, "n1", socket());
  EXPECT_TRUE(Call(Reach(), wire::ProbeRequest()).ok()) << "the plugin is now listening";
}

TEST_F(PluginTest, ReportsTheControllersAbilities) {
  const StorageServer server(storage_, "n1", socket());
  const auto plugin = Reach();
  auto all = Ask(plugin);
  ASSERT_TRUE(all.ok()) << all.status();
  EXPECT_TRUE(all->creates && all->publishes);
  EXPECT_FALSE(all->has_places);
  storage_.has_controller = false;
  const auto none = Ask(plugin);
  ASSERT_TRUE(none.ok()) << none.status();
  EXPECT_FALSE(none->creates || none->publishes);
  storage_.starting = true;
  EXPECT_EQ(Ask(plugin).status().code(), Code::kUnavailable);
}

TEST_F(PluginTest, ASocketHasAnAbsolutePath) {
  EXPECT_TRUE(Plugin::At(*network_, socket()).ok());
  EXPECT_THAT(Plugin::At(*network_, "csi.sock").status().message(), HasSubstr("\"csi.sock\""));
  EXPECT_FALSE(Plugin::At(*network_, "tcp://127.0.0.1:9").ok());
}

TEST_F(PluginTest, ErrorsAreShortAndValidUtf8) {
  storage_.refuse = [](const std::string&, const std::string&) {
    return Status(Code::kInternal, "caf\xe9 " + std::string(4000, 'x'));
  };
  const StorageServer server(storage_, "n1", socket());
  const std::string error = Call(Reach(), wire::ProbeRequest()).status().message();
  EXPECT_THAT(error, testing::StartsWith("Probe: caf\uFFFD x"));
  EXPECT_LT(error.size(), 1100U);
}

}  // namespace
}  // namespace swarm::csi
