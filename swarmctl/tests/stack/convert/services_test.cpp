// The keys of one service.
#include "convert_test.h"

namespace swarm::ctl::convert {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string AddressLabel(const pb::ServiceSpec& spec) {
  return spec.annotations().labels().at("swarm.publish-address");
}

TEST_F(ConvertTest, AnEmptyEntrypointOverridesTheImagesEntrypoint) {
  const auto container = Container("entrypoint: [], command: run it");
  EXPECT_THAT(container.command(), ElementsAre("run", "it"));
  EXPECT_THAT(container.args(), IsEmpty());
  EXPECT_EQ(Container("entrypoint: ''").labels().at("swarm.container.entrypoint"), "none");
}

TEST_F(ConvertTest, PortsWithAnAddressAreOpenThereOnly) {
  const auto spec = Spec("ports: ['127.0.0.1:8080:80', '127.0.0.1:9000-9001:90-91/udp']");
  EXPECT_EQ(AddressLabel(spec), "127.0.0.1");
  ASSERT_EQ(spec.endpoint().ports_size(), 3);
  EXPECT_EQ(spec.endpoint().ports(2).published_port(), 9001U);
  EXPECT_EQ(spec.endpoint().ports(2).publish_mode(), pb::PortConfig::HOST);
}

TEST_F(ConvertTest, PortsCanHaveSeveralAddresses) {
  const auto spec = Spec(
      "ports: ['80:80', '127.0.0.1:81:81', '10.0.0.1:81:81', '127.0.0.1::82', {target: 83, "
      "published: 83, mode: host}]");
  EXPECT_EQ(AddressLabel(spec), "83=0.0.0.0,81=10.0.0.1,81=127.0.0.1,:82=127.0.0.1");
  ASSERT_EQ(spec.endpoint().ports_size(), 4);
  EXPECT_EQ(spec.endpoint().ports(1).publish_mode(), pb::PortConfig::INGRESS);
  EXPECT_EQ(Spec("ports: ['0.0.0.0:80:80', '[::]:80:80']").endpoint().ports_size(), 1);
  EXPECT_EQ(AddressLabel(Spec("ports: ['127.0.0.1:80:80', '[::1]:80:80']")), "127.0.0.1");
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("open only at 127.0.0.1")));
  EXPECT_THAT(ErrorOf(Web("ports: ['[::1]:80:80']")), HasSubstr("from ::1"));
  EXPECT_EQ(AddressLabel(Spec("network_mode: bridge, ports: ['[::1]:80:80']")), "::1");
  EXPECT_EQ(AddressLabel(Spec("ports: ['127.0.0.1:80:80', '10.0.0.1:80:81']")),
            "80:81=10.0.0.1,80:80=127.0.0.1");
  for (const std::string other : {"127.0.0.1:80:81", "80:81"}) {
    EXPECT_THAT(ErrorOf(Web("ports: ['127.0.0.1:80:80', '" + other + "']")),
                HasSubstr("port 80 is mapped to both 80 and 81"));
  }
}

TEST_F(ConvertTest, TheKeysOfNetworksApplyOrAreRefused) {
  const std::string fixed = "networks: {default: {ipv4_address: 10.0.0.5}}";
  EXPECT_THAT(Spec(fixed).task().networks(0).addresses(), ElementsAre("10.0.0.5"));
  EXPECT_TRUE(Spec("networks: {default: {use_service_name_alias: false}}")
                  .task()
                  .networks(0)
                  .aliases()
                  .empty());
  EXPECT_EQ(Spec("expose: [80, 53/udp], external_links: [db]")
                .task()
                .container()
                .labels()
                .at("swarm.expose"),
            "53/udp,80");
  const std::pair<std::string, const char*> refused[] = {
      {fixed + ", scale: 2", "several replicas"},
      {fixed + ", deploy: {mode: global}", "a task on each node"},
      {fixed + ", deploy: {update_config: {order: start-first}}", "use stop-first"},
      {"networks: {default: {ipv4_address: 10.0.5}}", "not an IPv4 address"},
      {"expose: [http]", "write a port"},
      {"expose: [90-80]", "write a port"},
      {"external_links: ['db:sql']", "add sql to its own aliases"}};
  for (const auto& [keys, why] : refused) EXPECT_THAT(ErrorOf(Web(keys)), HasSubstr(why));
}

TEST_F(ConvertTest, ARangeCanLeadToOnePort) {
  const auto spec = Spec("ports: ['8000-8002:80', '0:81']");
  std::vector<std::pair<int, int>> ports;
  for (const auto& port : spec.endpoint().ports())
    ports.emplace_back(port.published_port(), port.target_port());
  EXPECT_EQ(ports, (decltype(ports){{0, 81}, {8000, 80}, {8001, 80}, {8002, 80}}));
  EXPECT_THAT(ErrorOf(Web("ports: ['1-60000:80', '1-60000:80/udp']")), HasSubstr("120000 ports"));
}

TEST_F(ConvertTest, ANetworkModeIsAppliedOrRefused) {
  const Stack stack = Convert(Web("network_mode: host, ports: ['80:80']"));
  const pb::ServiceSpec& spec = stack.services[0].second.spec;
  ASSERT_EQ(spec.task().networks_size(), 1);
  EXPECT_EQ(spec.task().networks(0).target(), "host");
  EXPECT_THAT(spec.task().networks(0).aliases(), IsEmpty());
  EXPECT_EQ(spec.endpoint().ports_size(), 0);
  EXPECT_THAT(warnings_, IsEmpty());
  Convert(Web("network_mode: host, ports: ['8080:80']"));
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("as in Compose")));
  ASSERT_EQ(stack.networks.size(), 1U);
  EXPECT_TRUE(stack.networks.begin()->second.external);
  EXPECT_EQ(Spec("network_mode: bridge").task().networks(0).target(), "bridge");
  EXPECT_THAT(ErrorOf(Web("network_mode: host, networks: [default]")),
              HasSubstr("cannot be combined"));
}

TEST_F(ConvertTest, SecurityOptionsAreAppliedOrRefused) {
  files_["/stack/calls.json"] = "{}";
  const auto privileges = Container(
                              "security_opt: ['no-new-privileges:true', 'seccomp:calls.json', "
                              "'label:level:s0:c1', apparmor=mine]")
                              .privileges();
  EXPECT_TRUE(privileges.no_new_privileges());
  EXPECT_EQ(privileges.seccomp().profile(), "{}");
  EXPECT_EQ(privileges.selinux_context().level(), "s0:c1");
  EXPECT_THAT(warnings_, IsEmpty());
  EXPECT_THAT(ErrorOf(Web("security_opt: [label=nested]")), HasSubstr("cannot work in a swarm"));
  EXPECT_FALSE(
      Container("security_opt: [no-new-privileges=false]").privileges().no_new_privileges());
  EXPECT_THAT(ErrorOf(Web("security_opt: [seccomp=gone.json]")), HasSubstr("/stack/gone.json"));
}

TEST_F(ConvertTest, OlderKeysApply) {
  const auto spec = Spec(
      "scale: 3, platform: linux/arm64/v8, memswap_limit: 3m, gpus: all, deploy: {resources: "
      "{limits: {memory: 1m}}}");
  EXPECT_EQ(spec.replicated().replicas(), 3U);
  EXPECT_EQ(spec.task().placement().platforms(0).architecture(), "arm64");
  EXPECT_EQ(spec.task().resources().swap_bytes().value(), 2 << 20);
  EXPECT_EQ(spec.annotations().labels().at("swarm.gpus"), "all");
  EXPECT_EQ(Spec("mem_limit: 1m, memswap_limit: -1").task().resources().swap_bytes().value(), -1);
  EXPECT_THAT(ErrorOf(Web("scale: 2, deploy: {replicas: 3}")),
              HasSubstr("differs from deploy.replicas"));
  EXPECT_THAT(Container("extra_hosts: {a: [10.0.0.1, '::1']}").hosts(),
              ElementsAre("10.0.0.1 a", "::1 a"));
}

TEST_F(ConvertTest, MountsKeepTheirOptions) {
  const auto mounts =
      Container(
          "volumes: [{type: tmpfs, target: /t, tmpfs: {mode: 01777}}, {type: cluster, source: "
          "'group:g', target: /g}], tmpfs: ['/u:rw,noexec,nosuid,uid=7,size=1k'], shm_size: 2k")
          .mounts();
  ASSERT_EQ(mounts.size(), 4);
  EXPECT_EQ(mounts[0].tmpfs_options().mode(), 01777U);
  EXPECT_EQ(mounts[1].source(), "group:g");
  EXPECT_EQ(mounts[2].tmpfs_options().options(), R"([["noexec"],["uid","7"]])");
  EXPECT_EQ(mounts[2].tmpfs_options().size_bytes(), 1024);
  EXPECT_EQ(mounts[3].target(), "/dev/shm");
  EXPECT_EQ(mounts[3].tmpfs_options().size_bytes(), 2048);
  EXPECT_THAT(Container("volumes: ['/a:/x', '/b:/x']").mounts(),
              ElementsAre(testing::Property(&pb::Mount::source, "/b")));
  EXPECT_THAT(ErrorOf(Web("volumes: ['data:/data']")),
              HasSubstr("volume data is not defined under volumes"));
}

}  // namespace
}  // namespace swarm::ctl::convert
