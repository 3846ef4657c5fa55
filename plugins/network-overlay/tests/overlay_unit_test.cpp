// The whole plugin on one host, called as agents and executors call it.
#include "overlay_unit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <linux/capability.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>
#include <sched.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ringbuffer_sink.h>
#include <sys/syscall.h>

#include <array>
#include <deque>
#include <filesystem>
#include <future>
#include <latch>

#include "links/links.h"
#include "runtime/production.h"
#include "switch_hosts.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Returns the kernel's count of nftables transactions in the namespace.
std::uint32_t TransactionsIn(const links::NetworkNamespace& space) {
  struct {
    nlmsghdr header;
    nfgenmsg family;
    nlattr first;  // in the answer: NFTA_GEN_ID
    std::uint32_t generation;
  } message{};
  message.header = {NLMSG_LENGTH(sizeof(nfgenmsg)), NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETGEN,
                    NLM_F_REQUEST, 0, 0};
  EXPECT_EQ(space.Inside([&] {
    const base::Fd kernel(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
    EXPECT_GT(send(kernel.get(), &message, message.header.nlmsg_len, 0), 0);
    EXPECT_GT(recv(kernel.get(), &message, sizeof message, 0), 0);
    return Status::Ok();
  }),
            Status::Ok());
  EXPECT_EQ(message.first.nla_type, NFTA_GEN_ID);
  return ntohl(message.generation);
}

// Applies to the calling thread, and to the threads that it starts.
void AllowNetworkAdministration(bool allow) {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> rights{};
  ASSERT_EQ(syscall(SYS_capget, &header, rights.data()), 0);
  rights[0].effective = rights[0].permitted & ~(allow ? 0U : 1U << CAP_NET_ADMIN);
  ASSERT_EQ(syscall(SYS_capset, &header, rights.data()), 0);
}

class OverlayUnitTest : public HostsTest {
 protected:
  void SetUp() override {
    HostsTest::SetUp();
    if (IsSkipped()) return;
    hosts_->Shell(0, "sysctl -q net.ipv4.ip_forward=0");
    // The plugin's threads inherit this thread's namespace.
    outside_.emplace(*links::NetworkNamespace::Current());
    ASSERT_EQ(setns(hosts_->At(0).fd(), CLONE_NEWNET), 0);
    options_ = {.address = "",
                .state_dir = folder_ / "network",
                .helper = HelperProgram(),
                .gateway_subnet = SwitchOptions().gateway_subnet,
                .repair_interval = std::chrono::hours(1),
                .optional = true,
                .left_file = folder_ / "left"};
    node_.set_id("node");
    node_.mutable_status()->set_addr(hosts_->Ip(0));
  }
  void TearDown() override {
    if (!outside_) return;
    swarm::test::WriteText(options_.left_file, "");
    if (unit_) Stop();
    AllowNetworkAdministration(true);
    EXPECT_EQ(setns(outside_->fd(), CLONE_NEWNET), 0);
    ExpectHostAsItWas();
  }

  Status Start() {
    runtime_ = MakeRuntime();
    unit_ = std::make_unique<OverlayUnit>(
        *runtime_, Logger(std::make_shared<spdlog::logger>("test", log_)), options_);
    std::promise<Status> started;
    unit_->Start([&](Status status) { started.set_value(std::move(status)); });
    Status status = started.get_future().get();
    if (status.ok()) unit_->Configure(node_);
    return status;
  }
  void Stop() {
    std::promise<void> stopped;
    unit_->Stop([&] { stopped.set_value(); });
    stopped.get_future().get();
    unit_.reset();
    runtime_.reset();
  }
  Result<ConnectedTask> ConnectTask(const ConnectRequest& request) {
    std::promise<Result<ConnectedTask>> answer;
    unit_->Connect(request, [&](Result<ConnectedTask> got) { answer.set_value(std::move(got)); });
    return answer.get_future().get();
  }
  void Disconnect(const std::string& id) {
    std::promise<void> gone;
    unit_->Disconnect(id, [&] { gone.set_value(); });
    gone.get_future().get();
  }
  // Blocks the plugin's loop while `calls` runs, so that the calls queue up. Then waits until the
  // latch has been counted down `tasks` times.
  void CallInOneBatch(std::ptrdiff_t tasks, const std::function<void(std::latch&)>& calls) {
    std::latch held(1);
    std::latch released(1);
    std::latch answered(tasks);
    unit_->Disconnect("nobody", [&] {
      held.count_down();
      released.wait();
    });
    held.wait();
    calls(answered);
    released.count_down();
    answered.wait();
    Disconnect("nobody");
  }

  // Returns the request for a new task, whose namespace is the last of `tasks_`. `port` is
  // published in mode `host`, with the target 8000.
  ConnectRequest NewTask(std::optional<std::uint32_t> port = {}) {
    ConnectRequest request;
    request.network_namespace = tasks_.emplace_back().path();
    request.task.set_id("t" + std::to_string(tasks_.size()));
    if (!port) return request;
    pb::PortConfig& config = *request.task.mutable_endpoint()->add_ports();
    config.set_publish_mode(pb::PortConfig::HOST);
    config.set_published_port(*port);
    config.set_target_port(8000);
    return request;
  }
  // Returns the request for a new task of the service with the virtual IP 10.1.1.200.
  ConnectRequest NewTaskOnOverlay() {
    ConnectRequest request = NewTask();
    request.task.set_service_id("web");
    auto& virtual_ip = *request.task.mutable_endpoint()->add_virtual_ips();
    virtual_ip.set_network_id("back");
    virtual_ip.set_addr("10.1.1.200/24");
    pb::NetworkAttachment& attachment = *request.task.add_networks();
    attachment.add_addresses("10.1.1." + std::to_string(tasks_.size() + 1) + "/24");
    pb::Network& network = *attachment.mutable_network();
    network.set_id("back");
    pb::Driver& driver = *network.mutable_driver_state();
    driver.set_name("overlay");
    (*driver.mutable_options())["com.docker.network.driver.overlay.vxlanid_list"] = "4097";
    pb::IPAMConfig& config = *network.mutable_ipam()->add_configs();
    config.set_subnet("10.1.1.0/24");
    config.set_gateway("10.1.1.1");
    return request;
  }

  bool OffersDriver() {
    pb::NodeDescription description;
    unit_->Describe(&description);
    return description.engine().plugins_size() > 0;
  }
  std::ptrdiff_t CountNoOverlaysWarnings() const {
    return std::ranges::count_if(
        log_->last_formatted(), [](const std::string& line) { return line.contains(kNoOverlays); });
  }
  static bool ReachesOtherHost(const TestTask& task) {
    return ReachedFrom(task.space, hosts_->At(1), hosts_->Ip(1)) == hosts_->Ip(0);
  }
  static bool AnswersAt(const TestTask& task, std::uint32_t port) {
    const base::Fd listener = ListenIn(task.space, 8000);
    const base::Fd client = Connect(hosts_->At(1), hosts_->Ip(0), static_cast<std::uint16_t>(port));
    return client && Accept(listener).client == hosts_->Ip(1);
  }
  static void ExpectHostAsItWas() {
    EXPECT_TRUE(hosts_->Clean(0)) << hosts_->Rules(0);
    EXPECT_EQ(hosts_->Shell(0, "sysctl -n net.ipv4.ip_forward"), "0\n");
  }

  const swarm::test::TemporaryFolder folder_;
  const std::shared_ptr<spdlog::sinks::ringbuffer_sink_mt> log_ =
      std::make_shared<spdlog::sinks::ringbuffer_sink_mt>(100);
  std::optional<links::NetworkNamespace> outside_;
  OverlayOptions options_;
  pb::Node node_;
  std::deque<TestTask> tasks_;
  std::unique_ptr<Runtime> runtime_;
  std::unique_ptr<OverlayUnit> unit_;
};

TEST_F(OverlayUnitTest, ATaskWithoutNetworksKeepsEgressAndPortsAcrossARestart) {
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_TRUE(OffersDriver());
  ExpectHostAsItWas();
  const ConnectRequest request = NewTask(0);
  EXPECT_FALSE(unit_->Carries(request.task));
  const auto connected = ConnectTask(request);
  ASSERT_TRUE(connected.ok()) << connected.status();
  EXPECT_THAT(connected->addresses, ElementsAre("169.254.64.2/18"));
  EXPECT_THAT(connected->resolv_conf, testing::StartsWith("nameserver "));
  EXPECT_THAT(connected->resolv_conf, testing::Not(HasSubstr("nameserver 127.")));
  const std::uint32_t port = connected->ports.ports(0).published_port();
  const auto works = [&] { return ReachesOtherHost(tasks_[0]) && AnswersAt(tasks_[0], port); };
  EXPECT_TRUE(works());

  Stop();
  EXPECT_TRUE(works());
  ASSERT_EQ(Start(), Status::Ok());
  unit_->Retain({request.task.id()});
  // A new port makes the plugin write all rules anew.
  ASSERT_TRUE(ConnectTask(NewTask(8081)).ok());
  EXPECT_TRUE(AnswersAt(tasks_[1], 8081));
  EXPECT_TRUE(works());
  EXPECT_EQ(ConnectTask(request)->ports.ports(0).published_port(), port);
  EXPECT_TRUE(works());

  Disconnect("t1");
  EXPECT_FALSE(links::Links::Of(tasks_[0].space)->Find("eth0").ok());
  EXPECT_TRUE(ListenIn(hosts_->At(0), static_cast<std::uint16_t>(port)));
  Disconnect("t2");
  Stop();
  ExpectHostAsItWas();
}

TEST_F(OverlayUnitTest, ARunningTaskKeepsItsNetworksIfItsFileCannotBeWritten) {
  ASSERT_EQ(Start(), Status::Ok());
  const ConnectRequest request = NewTask(8080);
  ASSERT_TRUE(ConnectTask(request).ok());
  Stop();
  for (const char* task : {"t1", "t2"}) {
    std::filesystem::create_directories(options_.state_dir + "/task-" + task + ".new/in-the-way");
  }
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_EQ(ConnectTask(request).status(), Status::Ok());
  EXPECT_TRUE(AnswersAt(tasks_[0], 8080));
  EXPECT_THAT(ConnectTask(NewTask()).status().message(), HasSubstr("task-t2.new"));
}

TEST_F(OverlayUnitTest, ANewTaskIsReachedAtTheVirtualIpOfARemovedService) {
  ASSERT_EQ(Start(), Status::Ok());
  pb::Config list;
  list.set_id(attachment::NameListId("back"));
  list.mutable_spec()->set_data(attachment::EncodeNamedService({"old", "10.1.1.3/24", {}}));
  unit_->SetServiceNames({list}, true);
  ASSERT_TRUE(ConnectTask(NewTaskOnOverlay()).ok());
  unit_->SetServiceNames({}, true);
  ASSERT_TRUE(ConnectTask(NewTaskOnOverlay()).ok());
  EXPECT_EQ(ReachedFrom(tasks_[0].space, tasks_[1].space, "10.1.1.3"), "10.1.1.2");
}

TEST_F(OverlayUnitTest, ANewTaskReachesAServiceThatTheNodeHasJustHeardOf) {
  // Without other nodes, the task is connected before any timer runs.
  node_.mutable_status()->set_addr("127.0.0.1");
  ASSERT_EQ(Start(), Status::Ok());
  ASSERT_TRUE(ConnectTask(NewTaskOnOverlay()).ok());
  CallInOneBatch(1, [&](std::latch& answered) {
    unit_->Announce("t1");
    // This callback blocks the plugin's loop, so the rules cannot be updated meanwhile.
    unit_->Connect(NewTaskOnOverlay(), [&](const Result<ConnectedTask>& connected) {
      EXPECT_EQ(connected.status(), Status::Ok());
      EXPECT_EQ(ReachedFrom(tasks_[1].space, tasks_[0].space, "10.1.1.200"), "10.1.1.3");
      answered.count_down();
    });
  });
}

TEST_F(OverlayUnitTest, ATaskThatHasEndedUnnoticedDoesNotKeepTheSwitch) {
  ASSERT_EQ(Start(), Status::Ok());
  ASSERT_TRUE(ConnectTask(NewTask(8080)).ok());
  tasks_.clear();
  Stop();
  ExpectHostAsItWas();
}

TEST_F(OverlayUnitTest, RepairRemovesExitedTasksAndLeftoverFiles) {
  options_.repair_interval = std::chrono::milliseconds(200);
  ASSERT_EQ(Start(), Status::Ok());
  ASSERT_TRUE(ConnectTask(NewTask(8080)).ok());
  ConnectRequest ending = NewTask(8081);
  ending.network_namespace = folder_ / "namespace";
  std::filesystem::create_symlink(tasks_[1].path(), ending.network_namespace);
  ASSERT_TRUE(ConnectTask(ending).ok());
  std::filesystem::remove(ending.network_namespace);
  swarm::test::WriteText(options_.state_dir + "/task-t1.new", "");
  const auto has = [this](const char* file) {
    return std::filesystem::exists(options_.state_dir + file);
  };
  EXPECT_TRUE(swarm::test::Eventually(
      [&] { return !has("/task-t2") && !has("/task-t1.new") && ListenIn(hosts_->At(0), 8081); }));
  EXPECT_TRUE(has("/task-t1"));
  EXPECT_TRUE(AnswersAt(tasks_[0], 8080));
}

TEST_F(OverlayUnitTest, ListensAtItsPrivateAddressOnlyIfItNeverHadThePublicOne) {
  options_.repair_interval = std::chrono::milliseconds(200);
  const std::string outer = "203.0.113.1";
  node_.mutable_status()->set_addr(outer);
  hosts_->Shell(0, "ip route add " + outer + " via " + hosts_->Ip(1));
  const auto listens_at = [](const std::string& address) {
    return swarm::test::Eventually([&] { return !!Connect(hosts_->At(0), address, 7946, 200); });
  };
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_TRUE(listens_at(hosts_->Ip(0)));
  hosts_->Shell(0, "ip address add " + outer + " dev lo");
  EXPECT_TRUE(listens_at(outer));
  Stop();

  hosts_->Shell(0, "ip address delete " + outer + "/32 dev lo");
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_TRUE(swarm::test::Eventually([&] {
    return testing::Value(log_->last_formatted(),
                          testing::Contains(HasSubstr("cannot listen on " + outer)));
  }));
  EXPECT_FALSE(Connect(hosts_->At(0), hosts_->Ip(0), 7946, 200));
}

TEST_F(OverlayUnitTest, GossipStaysOnAVpnThatHasDropped) {
  const std::string vpn = "10.80.0.1";
  const std::string up = "ip link add wg0 up type bridge; ip address add " + vpn + "/24 dev wg0";
  const auto listens = [&] { return !!Connect(hosts_->At(0), vpn, 7946, 200); };
  const auto seen_at = [this](const std::string& address) {
    node_.mutable_status()->set_addr(address);
    unit_->Configure(node_);
    Disconnect("nobody");  // waits for the plugin's loop
  };
  hosts_->Shell(0, up + "; ip route add 10.80.0.0/16 via " + hosts_->Ip(1));
  node_.clear_status();
  ASSERT_EQ(Start(), Status::Ok());
  unit_->SetDataPathAddress(vpn);
  seen_at(vpn);
  ASSERT_TRUE(swarm::test::Eventually(listens));
  hosts_->Shell(0, "ip link delete wg0");
  seen_at(hosts_->Ip(0));
  EXPECT_FALSE(Connect(hosts_->At(0), hosts_->Ip(0), 7946, 200));
  hosts_->Shell(0, up);
  EXPECT_TRUE(swarm::test::Eventually(listens));
  hosts_->Shell(0, "ip link delete wg0");
}

TEST_F(OverlayUnitTest, ALaterTaskTakesTheAddressOfAStoppingTask) {
  ASSERT_EQ(Start(), Status::Ok());
  ConnectRequest earlier = NewTaskOnOverlay();
  ConnectRequest later = NewTaskOnOverlay();
  *later.task.mutable_networks() = earlier.task.networks();
  earlier.task.mutable_meta()->mutable_version()->set_index(1);
  later.task.mutable_meta()->mutable_version()->set_index(2);
  ASSERT_TRUE(ConnectTask(earlier).ok() && ConnectTask(NewTaskOnOverlay()).ok());
  ASSERT_TRUE(ConnectTask(later).ok());
  EXPECT_THAT(ConnectTask(earlier).status().message(), HasSubstr("of task t1 to task t2"));
  Disconnect("t1");
  EXPECT_EQ(ReachedFrom(tasks_[2].space, tasks_[1].space, "10.1.1.2"), "10.1.1.4");
}

TEST_F(OverlayUnitTest, APortOfAnotherProgramFailsOnlyItsTask) {
  const base::Fd other = ListenIn(hosts_->At(0), 8080);
  ASSERT_EQ(Start(), Status::Ok());
  ASSERT_TRUE(ConnectTask(NewTask(8081)).ok());
  EXPECT_THAT(ConnectTask(NewTask(8080)).status().message(),
              HasSubstr("8080 of this host is in use"));
  EXPECT_FALSE(links::Links::Of(tasks_[1].space)->Find("eth0").ok());
  EXPECT_TRUE(AnswersAt(tasks_[0], 8081));
}

TEST_F(OverlayUnitTest, WithoutTheGossipPortTasksHaveEgressButNoOverlays) {
  const base::Fd other = ListenIn(hosts_->At(0), 7946);
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_FALSE(OffersDriver());
  ASSERT_TRUE(ConnectTask(NewTask()).ok());
  EXPECT_TRUE(ReachesOtherHost(tasks_[0]));
  EXPECT_THAT(ConnectTask(NewTaskOnOverlay()).status().message(), HasSubstr("uses port 7946"));
  EXPECT_FALSE(OffersDriver());
  EXPECT_EQ(CountNoOverlaysWarnings(), 1);
}

TEST_F(OverlayUnitTest, ANodeAtALoopbackAddressNeedsNoPortForGossip) {
  const base::Fd other = ListenIn(hosts_->At(0), 7946);
  node_.mutable_status()->set_addr("127.0.0.1");
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_TRUE(ConnectTask(NewTaskOnOverlay()).ok());
  EXPECT_TRUE(OffersDriver());
}

TEST_F(OverlayUnitTest, ANodeThatMustHaveOverlaysWaitsForThePortAndFailsWithoutItsHelper) {
  const base::Fd other = ListenIn(hosts_->At(0), 7946);
  options_.optional = false;
  ASSERT_EQ(Start(), Status::Ok());
  Disconnect("nobody");
  EXPECT_TRUE(OffersDriver());
  Stop();
  options_.helper = folder_ / "missing";
  EXPECT_FALSE(Start().ok());
  Stop();
  options_.optional = true;
  EXPECT_EQ(Start(), Status::Ok());
  EXPECT_FALSE(OffersDriver());
}

TEST_F(OverlayUnitTest, StartsWithoutRightsAndSaysWhy) {
  const ConnectRequest request = NewTask();
  AllowNetworkAdministration(false);
  ASSERT_EQ(Start(), Status::Ok());
  EXPECT_FALSE(OffersDriver());
  EXPECT_THAT(ConnectTask(request).status().message(), HasSubstr("CAP_NET_ADMIN"));
  EXPECT_EQ(CountNoOverlaysWarnings(), 1);
}

TEST_F(OverlayUnitTest, TasksWithPortsThatComeOrGoTogetherShareOneChangeOfRules) {
  constexpr int kTasks = 20;
  ASSERT_EQ(Start(), Status::Ok());
  ASSERT_TRUE(ConnectTask(NewTask(8080)).ok());
  const std::uint32_t before = TransactionsIn(hosts_->At(0));
  CallInOneBatch(kTasks, [&](std::latch& answered) {
    for (int i = 1; i <= kTasks; ++i) {
      unit_->Connect(NewTask(8080 + i), [&](const Result<ConnectedTask>& connected) {
        EXPECT_TRUE(connected.ok()) << connected.status();
        answered.count_down();
      });
    }
  });
  EXPECT_EQ(TransactionsIn(hosts_->At(0)), before + 1);
  for (int i = 0; i <= kTasks; ++i) EXPECT_TRUE(AnswersAt(tasks_[i], 8080 + i)) << i;
  // A task without overlay networks has no nftables rules in its namespace.
  EXPECT_EQ(TransactionsIn(tasks_.back().space), TransactionsIn(TestTask().space));
  CallInOneBatch(kTasks, [&](std::latch& answered) {
    for (int i = 1; i <= kTasks; ++i) {
      unit_->Disconnect("t" + std::to_string(i), [&] { answered.count_down(); });
    }
  });
  EXPECT_EQ(TransactionsIn(hosts_->At(0)), before + 2);
  EXPECT_TRUE(AnswersAt(tasks_.back(), 8080 + kTasks));
}

TEST_F(OverlayUnitTest, TasksOfAServiceThatComeOrGoTogetherShareOneChangeOfRules) {
  constexpr int kTasks = 20;
  // Without other nodes, a withdrawal is complete once the local rules are updated.
  node_.mutable_status()->set_addr("127.0.0.1");
  ASSERT_EQ(Start(), Status::Ok());
  for (int i = 0; i <= kTasks; ++i) ASSERT_TRUE(ConnectTask(NewTaskOnOverlay()).ok());
  const links::NetworkNamespace& client = tasks_.back().space;
  const std::uint32_t before = TransactionsIn(client);
  CallInOneBatch(0, [&](std::latch&) {
    for (int i = 1; i <= kTasks; ++i) unit_->Announce("t" + std::to_string(i));
  });
  ASSERT_TRUE(swarm::test::Eventually([&] { return TransactionsIn(client) > before; }));
  CallInOneBatch(kTasks - 1, [&](std::latch& answered) {
    for (int i = 2; i <= kTasks; ++i) {
      unit_->Withdraw("t" + std::to_string(i), [&] { answered.count_down(); });
    }
  });
  EXPECT_EQ(TransactionsIn(client), before + 2);
  for (int i = 0; i < kTasks; ++i)
    EXPECT_EQ(ReachedFrom(client, tasks_[0].space, "10.1.1.200"), "10.1.1.22");
}

}  // namespace
}  // namespace swarm::network_overlay
