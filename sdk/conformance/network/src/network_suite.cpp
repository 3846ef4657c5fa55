#include "conformance/network_suite.h"

#include <chrono>
#include <future>
#include <thread>
#include <utility>

namespace swarm::conformance {
namespace {

using namespace std::chrono_literals;

// kBound is the timeout of a step that should succeed. kLittlePatience is the timeout of a
// connection attempt that should fail.
constexpr auto kBound = 30s;
constexpr auto kLittlePatience = 300ms;
constexpr int kPort = 7000;

}  // namespace

template <class Answer, class Begin>
std::optional<Answer> NetworkSuite::AnswerOf(const Begin& begin) {
  const auto promise = std::make_shared<std::promise<Answer>>();
  auto answer = promise->get_future();
  begin([promise](Answer given) { promise->set_value(std::move(given)); });
  const bool ended =
      Eventually([&answer] { return answer.wait_for(0s) == std::future_status::ready; });
  EXPECT_TRUE(ended) << "a call did not end";
  return ended ? std::optional(answer.get()) : std::nullopt;
}

void NetworkSuite::SetUp() {
  machine_ = std::make_unique<OwnMachine>();
  if (!machine_->ok()) GTEST_SKIP() << "no network namespaces: this needs root and iproute2";
  rig_ = GetParam().make();
  Configure();
}

void NetworkSuite::TearDown() {
  if (!rig_) return;
  for (const std::string& id : tasks_) Disconnect(id);
  rig_.reset();
}

void NetworkSuite::Configure() {
  pb::Node node;
  node.set_id("node");
  rig_->Complete(node);
  networks().Configure(node);
}

void NetworkSuite::Restart() {
  rig_->Restart();
  Configure();
}

pb::Network NetworkSuite::NetworkOf(int number) {
  const std::string subnet = "198.18." + std::to_string(number) + ".";
  pb::Network out;
  out.set_id("network" + std::to_string(number));
  out.mutable_spec()->mutable_annotations()->set_name("net" + std::to_string(number));
  out.mutable_driver_state()->set_name("overlay");
  (*out.mutable_driver_state()
        ->mutable_options())["com.docker.network.driver.overlay.vxlanid_list"] =
      std::to_string(4096 + number);
  auto* config = out.mutable_ipam()->add_configs();
  config->set_subnet(subnet + "0/24");
  config->set_gateway(subnet + "1");
  rig_->Complete(out);
  return out;
}

pb::Task NetworkSuite::TaskOn(const std::vector<int>& numbers) {
  const std::string number = std::to_string(tasks_.size() + 1);
  pb::Task out;
  out.set_id("task" + number);
  out.set_node_id("node");
  out.set_service_id("service");
  out.set_slot(tasks_.size() + 1);
  out.mutable_service_annotations()->set_name("web");
  out.mutable_spec()->mutable_container()->set_image("any");
  out.mutable_endpoint()->mutable_spec()->set_mode(pb::EndpointSpec::DNSRR);
  for (const int one : numbers) {
    auto* attachment = out.add_networks();
    *attachment->mutable_network() = NetworkOf(one);
    attachment->add_addresses("198.18." + std::to_string(one) + "." +
                              std::to_string(tasks_.size() + 10) + "/24");
  }
  tasks_.push_back(out.id());
  return out;
}

Result<ConnectedTask> NetworkSuite::Connect(const pb::Task& task, const std::string& path) {
  auto connected = AnswerOf<Result<ConnectedTask>>([&](Function<void(Result<ConnectedTask>)> done) {
    networks().Connect({task, path, {task.id() + "-host"}}, std::move(done));
  });
  if (connected) return *std::move(connected);
  return Status(Code::kDeadlineExceeded, "Connect did not end");
}

std::vector<std::string> NetworkSuite::Connected(const pb::Task& task,
                                                 const NetworkNamespace& space) {
  const auto connected = Connect(task, space.path());
  EXPECT_TRUE(connected.ok()) << connected.status();
  std::vector<std::string> out;
  if (connected.ok()) out = connected->addresses;
  EXPECT_EQ(out.size(), static_cast<std::size_t>(task.networks_size()));
  // Pad the list, so that tests can index it without checking its size.
  out.resize(static_cast<std::size_t>(task.networks_size()));
  for (std::string& address : out) {
    EXPECT_NE(address.find('/'), std::string::npos) << address << " has no prefix length";
    address.resize(address.find('/') == std::string::npos ? 0 : address.find('/'));
  }
  return out;
}

void NetworkSuite::Withdraw(const std::string& task_id) {
  (void)AnswerOf<bool>([&](Function<void(bool)> done) {
    networks().Withdraw(task_id, [done = std::move(done)]() mutable { done(true); });
  });
}

void NetworkSuite::Disconnect(const std::string& task_id) {
  (void)AnswerOf<bool>([&](Function<void(bool)> done) {
    networks().Disconnect(task_id, [done = std::move(done)]() mutable { done(true); });
  });
}

bool NetworkSuite::Reaches(const NetworkNamespace& from, const NetworkNamespace& to,
                           const std::string& address) {
  const Socket listener = to.Listen(kPort);
  return Talk(from.Dial(address, kPort, kBound), listener);
}

bool NetworkSuite::IsCutOff(const NetworkNamespace& from, const NetworkNamespace& to,
                            const std::string& address) {
  const Socket listener = to.Listen(kPort);
  return !from.Dial(address, kPort, kLittlePatience);
}

bool NetworkSuite::Eventually(const std::function<bool()>& condition) {
  const auto end = std::chrono::steady_clock::now() + kBound;
  while (rig_->Work(), !condition()) {
    if (std::chrono::steady_clock::now() > end) return false;
    std::this_thread::sleep_for(2ms);
  }
  return true;
}

}  // namespace swarm::conformance
