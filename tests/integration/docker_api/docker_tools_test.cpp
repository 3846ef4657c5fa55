// Tests Debian's versions of tools that are often used with Docker Swarm, against our manager.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::IsSupersetOf;
using Json = nlohmann::json;

class DockerToolsTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(manager_.StartWithConfig("plugins: {executor: [{use: sim}]}\n")) << manager_.log();
  }
  std::string Socket() const { return "unix://" + manager_.docker_socket(); }

  TestNode manager_;
};

TEST_F(DockerToolsTest, PythonsLibrary) {
  const std::string script = R"(
import docker, os, time
client = docker.DockerClient(base_url=os.environ['SOCKET'], version='auto')
assert client.info()['Swarm']['ControlAvailable']
node = client.nodes.list(filters={'role': 'manager'})[0]
node.update({'Availability': 'active', 'Name': 'n', 'Role': 'manager', 'Labels': {'a': 'b'}})
assert client.nodes.get(node.id).attrs['Spec']['Labels'] == {'a': 'b'}
secret = client.secrets.create(name='pw', data=b'hunter2', labels={'x': 'y'})
config = client.configs.create(name='cfg', data=b'text')
network = client.networks.create('back', driver='overlay')
types = docker.types
service = client.services.create(
    'image:1', command=['serve'], name='web', env=['A=1'],
    mode=types.ServiceMode('replicated', replicas=2), networks=['back'],
    secrets=[types.SecretReference(secret.id, 'pw')],
    configs=[types.ConfigReference(config.id, 'cfg')],
    endpoint_spec=types.EndpointSpec(ports={8080: 80}),
    resources=types.Resources(mem_limit=64 << 20),
    update_config=types.UpdateConfig(parallelism=1, order='start-first'))
def running(count):
    for _ in range(600):
        tasks = service.tasks(filters={'desired-state': 'running'})
        if [t['Status']['State'] for t in tasks].count('running') == count: return
        time.sleep(0.05)
    raise Exception([task['Status'] for task in tasks])
running(2)
service.reload()
assert service.scale(3)
running(3)
service.reload()
service.update(image='image:2', labels={'new': 'label'})
service.reload()
assert service.attrs['Spec']['TaskTemplate']['ContainerSpec']['Image'] == 'image:2'
assert service.attrs['Spec']['Mode']['Replicated']['Replicas'] == 3
assert b''.join(service.logs(stdout=True)) is not None
assert [s.name for s in client.services.list(filters={'name': 'web'})] == ['web']
try:
    secret.remove()
    raise Exception('a used secret was removed')
except docker.errors.APIError as error:
    assert 'in use' in str(error), error
service.remove()
secret.remove()
config.remove()
network.remove()
try:
    client.services.get('web')
    raise Exception('it is still there')
except docker.errors.NotFound: pass
client.swarm.reload()
assert client.swarm.attrs['JoinTokens']['Worker'].startswith('SWMTKN')
print('done')
)";
  const Finished done = Execute({"/usr/bin/python3", "-c", script}, {{"SOCKET", Socket()}});
  EXPECT_EQ(done.out, "done\n") << done.err << manager_.log();
}

TEST_F(DockerToolsTest, OutputOfComposeConfigDeploysAsAStack) {
  // Compose 2 names the project and quotes ports. Docker's client refuses both before it calls us.
  const std::string for_client = R"(sed '/^name:/d; /published:/s/"//g')";
  const std::string command = "docker-compose -p git -f " + SourceDirectory() +
                              "/tests/integration/docker_api/stacks/git.yaml config | " +
                              for_client + " | docker -H " + Socket() + " stack deploy -c - git";
  const Finished done = Execute({"sh", "-c", command});
  EXPECT_EQ(done.code, 0) << done.out << done.err;
  EXPECT_THAT(manager_.Ctl({"stack", "services", "git"}).out, HasSubstr("git_git"));
}

TEST_F(DockerToolsTest, PrometheusFindsServicesTasksAndNodes) {
  const std::string shop = SourceDirectory() + "/tests/integration/docker_api/stacks/shop.yaml";
  ASSERT_EQ(manager_.Ctl({"stack", "deploy", "-d", "-c", shop, "shop"}).code, 0);
  const TemporaryFolder folder;
  std::string settings = "scrape_configs:\n";
  for (const char* role : {"services", "tasks", "nodes"}) {
    settings += std::string("- job_name: ") + role +
                "\n  dockerswarm_sd_configs:\n  - host: " + Socket() + "\n    role: " + role +
                "\n    refresh_interval: 1s\n" +
                "  relabel_configs: [{action: drop, source_labels: [__address__]}]\n";
  }
  WriteText(folder / "prometheus.yml", settings);
  const std::string address = FreeAddress();
  Process prometheus(
      {"prometheus", "--config.file=" + (folder / "prometheus.yml"),
       "--storage.tsdb.path=" + (folder / "data"), "--web.listen-address=" + address},
      folder / "log");
  std::set<std::string> seen;
  EXPECT_TRUE(Eventually([&] {
    const Finished got = Execute({"python3", "-c",
                                  "import sys, urllib.request as r; "
                                  "print(r.urlopen(sys.argv[1]).read().decode())",
                                  "http://" + address + "/api/v1/targets?state=dropped"});
    const Json all = Json::parse(got.out, nullptr, false);
    if (!all.is_object()) return false;
    for (const Json& target : all["data"]["droppedTargets"]) {
      const Json& labels = target["discoveredLabels"];
      seen.insert(labels["job"].get<std::string>() + " " +
                  labels.value("__meta_dockerswarm_service_name", "node"));
    }
    return seen.size() >= 3;
  })) << ReadText(folder / "log");
  EXPECT_THAT(seen, IsSupersetOf({"services shop_web", "tasks shop_web", "nodes node"}))
      << ReadText(folder / "log");
  prometheus.Signal(SIGTERM);
  prometheus.Wait();
}

}  // namespace
}  // namespace swarm::test
