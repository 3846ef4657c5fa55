// Tests managers that keep their log in etcd: watches, role changes, outages, autolock and TLS.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <optional>
#include <set>

#include "etcd_servers.h"
#include "rpc/network.h"
#include "support/certificates.h"
#include "support/test_cluster.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::test {
namespace {

namespace pb = ::docker::swarmkit::v1;

using testing::HasSubstr;
using testing::Not;

// Waits until the command succeeds, because an election may be in progress.
bool Succeeds(const Member& manager, const Words& command) {
  return Eventually([&] { return manager.Ctl(command).code == 0; }, 60s);
}

bool Logs(const Member& member, const std::string& text) {
  return Eventually([&] { return member.log().contains(text); }, 60s);
}

std::set<std::string> TaskIds(const Member& manager) {
  std::set<std::string> ids;
  Eventually(
      [&] {
        for (const TaskRow& task : Tasks(manager)) ids.insert(task.id + " " + task.state);
        return !ids.empty();
      },
      60s);
  return ids;
}

void RunService(const Member& manager) {
  manager.GoodCtl({"service", "create", kAsProcess, "--name", "confidential", "--image", "none",
                   "--replicas", "2", "--command", "sleep", "--args", "600"});
  ASSERT_TRUE(Eventually([&] { return RunningTasks(manager, "confidential") == 2; }, 60s));
}

// Watches one manager for new networks whose names begin with "n".
class NetworkWatch {
 public:
  explicit NetworkWatch(const Member& manager, std::optional<std::uint64_t> from = {})
      : channel_(*network_->Dial("unix://" + manager.socket(), {})) {
    pb::WatchRequest request;
    auto& entry = *request.add_entries();
    entry.set_kind("network");
    entry.set_action(pb::WATCH_ACTION_CREATE);
    entry.add_filters()->set_name_prefix("n");
    if (from) request.mutable_resume_from()->set_index(*from);
    CallOptions options;
    options.timeout = 300s;
    stream_ = channel_->Open("/docker.swarmkit.v1.Watch/Watch", options);
    stream_->Send(Payload::Of(std::move(request)), [](bool) {});
    stream_->CloseSend();
  }

  // Returns the name in the next message, "" for the first message, or the error.
  std::string Next() {
    using Read = Result<std::optional<Payload>>;
    const auto answer = std::make_shared<std::promise<Read>>();
    stream_->Read([answer](Read read) { answer->set_value(std::move(read)); });
    const Read read = answer->get_future().get();
    if (!read.ok()) return read.status().ToString();
    const auto message = *read->value_or(Payload()).As<pb::WatchMessage>();
    if (message->events().empty()) return "";
    version_ = message->version().index();
    return message->events(0).object().network().spec().annotations().name();
  }
  std::uint64_t version() const { return version_; }

 private:
  const std::unique_ptr<Network> network_ = rpc::MakeNetwork({});
  const std::shared_ptr<Channel> channel_;
  std::shared_ptr<ClientStream> stream_;
  std::uint64_t version_ = 0;
};

TEST(EtcdManagersTest, AWatchResumesAtAnotherManagerFromBeforeItsSnapshot) {
  const EtcdServers etcd;
  TestCluster cluster(
      {.executor = "{use: sim}", .plugins = {etcd.Consensus("snapshot_interval: 1")}},
      AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  ASSERT_TRUE(cluster.StartNode("b"));
  ASSERT_TRUE(cluster.AwaitManagers(2));
  TestNode& a = cluster["a"];
  TestNode& b = cluster["b"];
  const auto create = [&](const char* name) {
    return Succeeds(b, {"network", "create", "--name", name, "--driver", "overlay"});
  };
  NetworkWatch live(b);
  ASSERT_EQ(live.Next(), "");
  ASSERT_TRUE(create("n1"));
  ASSERT_EQ(live.Next(), "n1");
  const std::uint64_t first = live.version();
  ASSERT_TRUE(create("n2"));
  ASSERT_TRUE(a.Stop());
  ASSERT_TRUE(ManagerIs(b, "b", "REACHABLE *"));
  ASSERT_TRUE(create("n3"));
  ASSERT_TRUE(a.Start());
  EXPECT_THAT(a.log(), HasSubstr("Loading the snapshot from etcd"));

  NetworkWatch resumed(a, first);
  ASSERT_EQ(resumed.Next(), "");
  ASSERT_TRUE(create("n4"));
  for (const char* name : {"n2", "n3", "n4"}) {
    ASSERT_EQ(live.Next(), name);
    ASSERT_EQ(resumed.Next(), name);
    EXPECT_EQ(resumed.version(), live.version());
  }
}

TEST(EtcdManagersTest, TwoManagersChangeRolesAndOneSurvivorGoesOn) {
  const EtcdServers etcd;
  TestCluster cluster({.plugins = {etcd.Consensus()}});
  ASSERT_TRUE(cluster.StartNode("a"));
  ASSERT_TRUE(cluster.StartNode("b", "worker"));
  TestNode& a = cluster["a"];
  TestNode& b = cluster["b"];
  ASSERT_NO_FATAL_FAILURE(RunService(a));
  const std::set<std::string> tasks = TaskIds(a);
  a.GoodCtl({"node", "promote", "b"});
  ASSERT_TRUE(cluster.AwaitManagers(2));

  // The leader hands over, leaves the group, and joins it again.
  ASSERT_TRUE(Succeeds(b, {"node", "demote", "a"}));
  ASSERT_TRUE(ManagerIs(b, "a", ""));
  ASSERT_TRUE(Logs(a, "was removed from the managers"));
  ASSERT_TRUE(Eventually([&] { return a.Ctl({"node", "ls"}).code != 0; }, 60s));
  EXPECT_THAT(b.Ctl({"node", "demote", "b"}).err, HasSubstr("last manager"));
  ASSERT_TRUE(Succeeds(b, {"node", "promote", "a"}));
  ASSERT_TRUE(cluster.AwaitManagers(2));

  b.Kill();
  ASSERT_TRUE(ManagerIs(a, "b", "UNREACHABLE"));
  ASSERT_TRUE(Succeeds(a, {"node", "update", "a", "--label", "alone=yes"}));
  ASSERT_TRUE(b.Start());
  ASSERT_TRUE(cluster.AwaitManagers(2));
  EXPECT_EQ(TaskIds(b), tasks);
  EXPECT_THAT(ReadText(etcd.data_folder(0) + "/member/snap/db"), Not(HasSubstr("confidential")));
}

TEST(EtcdManagersTest, TasksRunThroughAnOutageAndARestartDuringIt) {
  EtcdServers etcd;
  TestCluster cluster({.plugins = {etcd.Consensus()}});
  ASSERT_TRUE(cluster.StartNode("a"));
  TestNode& a = cluster["a"];
  ASSERT_NO_FATAL_FAILURE(RunService(a));
  const std::set<std::string> tasks = TaskIds(a);
  etcd.Kill(0);
  const auto explains = [&] {
    return a.Ctl({"node", "ls"}).err.find("cannot reach a working member of etcd") !=
           std::string::npos;
  };
  EXPECT_TRUE(Eventually(explains, 60s));
  ASSERT_TRUE(a.Stop());
  // The manager answers at once, but is ready only when it has a leader.
  std::future<bool> ready = std::async(std::launch::async, [&] { return a.Start(); });
  EXPECT_TRUE(Eventually(explains, 60s));
  etcd.Start(0);
  ASSERT_TRUE(ready.get());
  ASSERT_TRUE(cluster.AwaitManagers(1));
  EXPECT_EQ(TaskIds(a), tasks);
}

TEST(EtcdManagersTest, AFailedInitCanBeRepeated) {
  EtcdServers etcd;
  TestCluster cluster({.executor = "{use: sim}", .plugins = {etcd.Consensus()}}, AtEnd::kKill);
  etcd.Kill(0);
  TestNode& a = cluster.AddNode("a");
  ASSERT_TRUE(a.Launch());
  EXPECT_THAT(a.Ctl({"init"}).err, HasSubstr("no endpoint of etcd answers"));
  etcd.Start(0);
  ASSERT_TRUE(etcd.AwaitHealth());
  ASSERT_TRUE(cluster.Enter(a));
  EXPECT_TRUE(cluster.StartNode("b", "worker")) << "the cluster must still have its root CA's key";
}

TEST(EtcdManagersTest, AutolockReplacesTheKeysThatWereStoredUnencrypted) {
  const EtcdServers etcd;
  TestCluster cluster({.executor = "{use: sim}", .plugins = {etcd.Consensus()}}, AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  ASSERT_TRUE(cluster.StartNode("b"));
  ASSERT_TRUE(cluster.AwaitManagers(2));
  TestNode& b = cluster["b"];
  TestNode& copy = cluster.AddNode("copy");
  Shell({}, "mkdir " + copy.state() + " && cd " + b.state() + " && cp -a certificates raft " +
                copy.state());

  ASSERT_TRUE(Succeeds(b, {"cluster", "update", "default", "--autolock"}));
  const std::string said = b.GoodCtl({"cluster", "unlock-key", "default"});
  const std::size_t at = said.find("SWMKEY");
  ASSERT_NE(at, std::string::npos) << said;
  const std::string key = said.substr(at, said.find('\n', at) - at);
  for (const char* name : {"a", "b"}) {
    const auto rotated = [&] {
      const std::string file = ReadText(cluster[name].state() + "/certificates/swarm-node.key");
      return file.contains("ENCRYPTED") && !file.contains("raft-dek-");
    };
    ASSERT_TRUE(Eventually(rotated, 60s)) << name;
  }
  cluster.KillNodes();
  EXPECT_FALSE(copy.Start());
  EXPECT_THAT(copy.log(), HasSubstr("does not decrypt the log"));
  ASSERT_TRUE(b.Start({"--unlock-key", key}));
  EXPECT_TRUE(ManagerIs(b, "b", "REACHABLE *"));
}

TEST(EtcdManagersTest, TlsAndTokensThatExpire) {
  const TemporaryFolder files;
  ASSERT_TRUE(MakeCertificates(files.path(), "127.0.0.1"));
  const EtcdServers etcd(
      {.flags = {"--bcrypt-cost=4",
                 "--auth-token=jwt,sign-method=RS256,ttl=2s,pub-key=" + files / "server.pem" +
                     ",priv-key=" + files / "server-key.pem"},
       .certificates = files.path()});
  for (const Words& command : std::vector<Words>{
           {"user", "add", "root:root-password"},
           {"user", "add", "swarmd:right"},
           {"role", "add", "swarmd"},
           {"role", "grant-permission", "swarmd", "--prefix", "readwrite", "/swarmd/v1/"},
           {"user", "grant-role", "swarmd", "swarmd"},
           {"auth", "enable"}}) {
    Good(etcd.Ctl(command));
  }
  WriteText(files / "right", "right\n");
  WriteText(files / "wrong", "wrong\n");
  const auto settings = [&](const char* ca, const std::string& client, const char* password,
                            const char* prefix) {
    return NodeOptions{
        .executor = "{use: sim}",
        .plugins = {etcd.Consensus("ca_file: " + files / ca + ", cert_file: " + files / client +
                                   ".pem, key_file: " + files / client +
                                   "-key.pem, user: swarmd, compact: false, "
                                   "password_file: " +
                                   files / password + ", prefix: " + prefix)}};
  };
  TestCluster cluster({}, AtEnd::kKill);
  const auto refusal = [&](NodeOptions options) {
    TestNode& node = cluster.AddNodeWith(std::move(options));
    EXPECT_TRUE(node.Launch());
    return node.Ctl({"init"}).err;
  };
  EXPECT_THAT(refusal(settings("stranger.pem", "client", "right", "/swarmd")),
              HasSubstr("unknown authority"));
  EXPECT_THAT(refusal(settings("ca.pem", "stranger", "right", "/swarmd")), HasSubstr("cert_file"));
  EXPECT_THAT(refusal(settings("ca.pem", "client", "wrong", "/swarmd")),
              HasSubstr("password_file"));
  EXPECT_THAT(refusal(settings("ca.pem", "client", "right", "/other")),
              HasSubstr("readwrite /other/v1/"));

  TestNode& node = cluster.AddNodeWith(settings("ca.pem", "client", "right", "/swarmd"));
  ASSERT_TRUE(node.Start());
  const auto logins = [&] {
    return std::stoi(Shell({}, "cd " + files.path() +
                                   " && curl -s --cacert ca.pem --cert client.pem --key "
                                   "client-key.pem " +
                                   etcd.urls()[0] +
                                   "/metrics | sed -n 's/^grpc_server_handled_total"
                                   "{grpc_code=\"OK\",grpc_method=\"Authenticate\".* //p'"));
  };
  const int before = logins();
  int writes = 0;
  const auto write = [&] {
    const std::string label = "n=" + std::to_string(++writes);
    return node.Ctl({"node", "update", node.name(), "--label", label}).code == 0;
  };
  EXPECT_TRUE(Eventually([&] { return write() && logins() > before; }, 60s));
  EXPECT_TRUE(Eventually(write, 60s));
}

TEST(EtcdManagersTest, ADockerEngineIsOnlyAWorker) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  const EtcdServers etcd;
  TestCluster cluster(
      {.host = Host::kBesideEngines, .executor = "{use: sim}", .plugins = {etcd.Consensus()}},
      AtEnd::kKill);
  TestEngine& engine = cluster.AddEngine();
  ASSERT_TRUE(cluster.StartNode("a"));
  TestNode& a = cluster["a"];
  ASSERT_TRUE(engine.Start());
  const Finished refused =
      engine.Docker({"swarm", "join", "--token", JoinToken(a, "manager"), a.address()});
  EXPECT_THAT(refused.err, HasSubstr("a Docker Engine can only be a worker here"));

  ASSERT_TRUE(cluster.Enter(engine, "worker"));
  const std::string id = engine.NodeId();
  ASSERT_TRUE(NodeIs(a, id, "READY"));
  EXPECT_THAT(a.Ctl({"node", "promote", id}).err, HasSubstr("is a Docker Engine"));
  const auto is_manager = [](const NodeRow& row) { return !row.manager.empty(); };
  EXPECT_EQ(std::ranges::count_if(Nodes(a), is_manager), 1);
}

}  // namespace
}  // namespace swarm::test
