// Tests the JSON that the engine gets for a container on overlay networks, and the JSON that
// clients see. A *stand-in* is the engine's bridge network for an overlay network. The *gate*
// delays a container's command until the container is connected.
#include "attach/container_json.h"

#include <gmock/gmock.h>

#include "base/json.h"
#include "conditions/volume_notes.h"

namespace swarm::dockerapi {
namespace {

using base::ParseJson;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

pb::Network SharedNetwork() {
  pb::Network network;
  network.set_id("id1");
  network.mutable_spec()->mutable_annotations()->set_name("shared");
  network.mutable_ipam()->add_configs()->set_subnet("10.0.1.0/24");
  return network;
}

pb::Task TaskAt(const std::string& id, const std::string& address, const std::string& container) {
  pb::Task task;
  task.set_id(id);
  if (!container.empty()) task.mutable_spec()->mutable_attachment()->set_container_id(container);
  *task.add_networks()->mutable_network() = SharedNetwork();
  task.mutable_networks(0)->add_addresses(address);
  return task;
}

TaskAddresses At(const std::string& address) {
  return {{"t1", TaskAt("t1", address, "").networks(0)}};
}

TEST(ContainerJsonTest, FindsTheNetworksThatABodyNames) {
  EXPECT_THAT(NamedNetworks(ParseJson(R"({"hostconfig":{"NetworkMode":"a"},
      "NetworkingConfig":{"EndpointsConfig":{"a":{},"b":null,"default":{}}}})")),
              ElementsAre("a", "b"));
  for (const char* body : {"", "7", "{}", R"({"HostConfig":{"NetworkMode":"container:x"}})",
                           R"({"HostConfig":{"NetworkMode":"host"}})", R"({"HostConfig":[]})",
                           R"({"NetworkingConfig":{"EndpointsConfig":["a"]}})"}) {
    EXPECT_THAT(NamedNetworks(ParseJson(body)), IsEmpty()) << body;
  }
}

TEST(ContainerJsonTest, ReplacesAnOverlayIdByItsStandInAndReturnsOtherEndpoints) {
  Json body = ParseJson(R"({"HostConfig":{"NetworkMode":"shared"},"NetworkingConfig":{
      "EndpointsConfig":{"local":{"Aliases":["l"]},
      "id1":{"Aliases":["db"],"NetworkID":"id1","IPAMConfig":{"IPv4Address":"10.0.1.9"}}}}})");
  const auto further = UseStandIns({{"id1", SharedNetwork()}, {"shared", SharedNetwork()}}, &body);
  ASSERT_TRUE(further.ok()) << further.status();
  EXPECT_EQ(*further, ParseJson(R"({"local":{"Aliases":["l"]}})"));
  EXPECT_EQ(body["NetworkingConfig"]["EndpointsConfig"], ParseJson(R"({"shared":{
      "Aliases":["db"],"NetworkID":"","EndpointID":"","IPAddress":"","IPAMConfig":null,
      "DriverOpts":{"swarm.overlay":"id1","swarm.overlay.address":"10.0.1.9"}}})"));
}

TEST(ContainerJsonTest, NetworkModeAloneSelectsAnOverlay) {
  Json body = ParseJson(R"({"HostConfig":{"NetworkMode":"id1"}})");
  ASSERT_TRUE(UseStandIns({{"id1", SharedNetwork()}}, &body).ok());
  EXPECT_EQ(body["HostConfig"]["NetworkMode"], "shared");
  EXPECT_EQ(body["NetworkingConfig"]["EndpointsConfig"]["shared"]["DriverOpts"]
                [conditions::KeyOf(conditions::EngineNote::kOverlay)],
            "id1");
}

TEST(ContainerJsonTest, RefusesAddressesThatTheNetworkCannotGive) {
  for (const char* config : {R"({"IPv4Address":"10.0.2.9"})", R"({"IPv4Address":"db"})",
                             R"({"IPv6Address":"fd00::1"})"}) {
    const auto endpoint =
        StandInEndpoint(SharedNetwork(), Json::object({{"IPAMConfig", ParseJson(config)}}));
    EXPECT_EQ(endpoint.status().code(), Code::kInvalidArgument) << config;
    EXPECT_THAT(endpoint.status().message(), HasSubstr("network shared"));
  }
}

TEST(ContainerJsonTest, TheGateIsPrependedToTheEffectiveCommand) {
  const Json image = ParseJson(R"({"Config":{"Entrypoint":["init"],"Cmd":["serve"]}})");
  const std::pair<const char*, const char*> cases[] = {
      {"{}", R"(["init","serve"])"},
      {R"({"Cmd":"ls"})", R"(["init","ls"])"},
      {R"({"entrypoint":["sh"]})", R"(["sh"])"},
      {R"({"Entrypoint":[]})", R"(["serve"])"},
      {R"({"Entrypoint":[""],"Cmd":["ls"]})", R"(["ls"])"},
      {R"({"Entrypoint":["/.swarm/gate","/.swarm/pipe","sh"],"Cmd":["x"]})", R"(["sh","x"])"}};
  for (const auto& [given, wanted] : cases) {
    Json body = ParseJson(given);
    AddStartGate(image, "/bin/swarm-gate", "/state/g1/pipe", &body);
    Json words = FieldAt(body, "Entrypoint");
    ASSERT_GE(words.size(), 2U) << given;
    EXPECT_EQ(words[0], "/.swarm/gate");
    words.erase(words.begin(), words.begin() + 2);
    for (const Json& word : body["Cmd"]) words.push_back(word);
    EXPECT_EQ(words, ParseJson(wanted)) << given;
    EXPECT_EQ(body["HostConfig"]["Mounts"].size(), 2U);
    EXPECT_EQ(body.size(), 3U) << "no field has two spellings: " << body;
  }
}

constexpr const char* kInspected = R"({"Id":"c1","Name":"/db","Path":"/.swarm/gate",
    "Args":["/.swarm/pipe","sh","-c"],"State":{"Pid":7,"StartedAt":"now"},
    "Config":{"Entrypoint":["/.swarm/gate","/.swarm/pipe"],"Cmd":["sh","-c"]},
    "HostConfig":{"Mounts":[{"Target":"/.swarm/gate"},{"Target":"/data"},{"Target":"/.swarm/pipe"}]},
    "Mounts":[{"Source":"/state/g1/pipe","Destination":"/.swarm/pipe"}],
    "NetworkSettings":{"Networks":{"local":{"IPAddress":"172.19.0.2"},
      "shared":{"IPAddress":"172.18.0.2","NetworkID":"bridge1","Aliases":["a"],
        "DriverOpts":{"swarm.overlay":"id1","swarm.overlay.address":"10.0.1.9"}}}}})";

TEST(ContainerJsonTest, ReadsOverlaysAndGateFromAnInspectedContainer) {
  const StandaloneContainer container = ReadStandaloneContainer(ParseJson(kInspected));
  EXPECT_EQ(container.name, "db");
  EXPECT_EQ(container.gate, "g1");
  ASSERT_EQ(container.overlays.size(), 1U);
  EXPECT_EQ(container.overlays[0].network_id, "id1");
  EXPECT_EQ(container.overlays[0].address, "10.0.1.9");
  EXPECT_EQ(container.overlays[0].stand_in_address, "172.18.0.2");
  EXPECT_THAT(container.overlays[0].aliases, ElementsAre("a"));
}

TEST(ContainerJsonTest, ClientsSeeNeitherGateNorStandIn) {
  Json shown = ParseJson(kInspected);
  ASSERT_TRUE(ShowOverlays(At("10.0.1.9/24"), &shown));
  EXPECT_THAT(base::WriteJson(shown), testing::Not(testing::ContainsRegex("swarm|172.18|bridge1")));
  EXPECT_EQ(shown["Path"], "sh");
  EXPECT_EQ(shown["Args"], ParseJson(R"(["-c"])"));
  EXPECT_EQ(shown["HostConfig"]["Mounts"].size(), 1U);
  Json& networks = shown["NetworkSettings"]["Networks"];
  EXPECT_EQ(networks["local"]["IPAddress"], "172.19.0.2");
  EXPECT_EQ(networks["shared"]["IPAddress"], "10.0.1.9");
  EXPECT_EQ(networks["shared"]["IPAMConfig"]["IPv4Address"], "10.0.1.9");
  EXPECT_EQ(networks["shared"]["MacAddress"], "02:42:0a:00:01:09");
}

TEST(ContainerJsonTest, AListedTaskShowsItsNetworksInPlaceOfNone) {
  Json shown = ParseJson(R"({"Command":"/.swarm/gate /.swarm/pipe sleep 9","Mounts":[],
      "NetworkSettings":{"Networks":{"none":{}}}})");
  ASSERT_TRUE(ShowOverlays(At("10.0.1.3/24"), &shown));
  EXPECT_EQ(shown["Command"], "sleep 9");
  ASSERT_EQ(shown["NetworkSettings"]["Networks"].size(), 1U);
  EXPECT_EQ(shown["NetworkSettings"]["Networks"]["shared"]["IPPrefixLen"], 24);
}

// Each field in turn gets a value of each other type.
TEST(ContainerJsonTest, WrongJsonTypesNeverThrow) {
  Json whole = ParseJson(kInspected);
  whole["NetworkingConfig"]["EndpointsConfig"] = whole["NetworkSettings"]["Networks"];
  whole["HostConfig"]["NetworkMode"] = "shared";
  whole["Entrypoint"] = whole["Cmd"] = whole["Args"];
  const Json leaves = whole.flatten();
  for (const auto& leaf : leaves.items()) {
    for (Json::json_pointer at(leaf.key()); !at.empty(); at = at.parent_pointer()) {
      for (const char* odd : {"null", "7", R"("x")", "[]", "[7]", "{}"}) {
        Json changed = whole;
        changed[at] = ParseJson(odd);
        EXPECT_NO_THROW({
          Json shown = changed;
          ReadStandaloneContainer(shown);
          ShowOverlays(At("10.0.1.3/24"), &shown);
          const auto named = NamedNetworks(changed);
          if (!named.empty()) (void)UseStandIns({{named[0], SharedNetwork()}}, &changed);
          AddStartGate(shown, "gate", "pipe", &changed);
        }) << at.to_string()
           << " = " << odd;
      }
    }
  }
}

TEST(ContainerJsonTest, ReplacesWholeAddressesInHosts) {
  EXPECT_EQ(ReplaceHostAddresses("172.18.0.2\tdb\n172.18.0.22\tx\n10.0.2.2\tdb\n",
                                 {{"172.18.0.2", "10.0.1.9"}, {"10.0.2.2", ""}}),
            "10.0.1.9\tdb\n172.18.0.22\tx\n");
}

TEST(NodeTasksTest, NotifiesOncePerAttachmentAndNeverForOtherTasks) {
  NodeTasks tasks;
  std::vector<std::string> notified;
  tasks.SetListener([&notified](const std::string& container) { notified.push_back(container); });
  tasks.OnTask(TaskAt("web", "10.0.1.3/24", ""));
  tasks.OnTask(TaskAt("z", "10.0.1.4/24", "c1"));
  tasks.OnTask(TaskAt("z", "10.0.1.4/24", "c1"));
  tasks.OnTask(TaskAt("a", "10.0.1.5/24", "c1"));
  EXPECT_THAT(notified, ElementsAre("c1", "c1"));
  EXPECT_EQ(tasks.OfTask("web").at(0).address(), "10.0.1.3/24");
  EXPECT_EQ(tasks.OfContainer("c1").at(0).task_id, "z") << "the oldest comes first";
  EXPECT_EQ(tasks.Networks().size(), 1U);
  for (const char* id : {"web", "z", "a", "unknown"}) tasks.OnTaskEnded(id);
  EXPECT_EQ(notified.size(), 4U);
  EXPECT_TRUE(tasks.empty());
  EXPECT_THAT(tasks.AttachedContainers(), IsEmpty());
}

}  // namespace
}  // namespace swarm::dockerapi
