#include "support/test_cluster.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <future>
#include <iostream>
#include <stdexcept>
#include <utility>

#include "support/docker_engine.h"

namespace swarm::test {
namespace {

constexpr std::size_t kShownLogBytes = 65'536;

void ReplaceAll(std::string& text, const std::string& name, const std::string& value) {
  for (auto at = text.find(name); at != std::string::npos; at = text.find(name, at + value.size()))
    text.replace(at, name.size(), value);
}

std::string ConfigOf(const NodeOptions& options) {
  std::string executor = options.executor;
  if (executor.empty() && options.engine) {
    executor = R"({use: docker, default: true, engine: "$ENGINE", pull: missing, )"
               R"(payload_dir: "$PAYLOAD"})";
  }
  Words plugins = options.plugins;
  const auto add = [&](const std::string& key, const std::string& value) {
    const auto has_key = [&](const std::string& line) { return line.starts_with(key + ":"); };
    if (std::none_of(plugins.begin(), plugins.end(), has_key))
      plugins.push_back(key + ": " + value);
  };
  add("path", "[" + BuildDirectory() + "/plugins]");
  if (!executor.empty()) add("executor", "[" + executor + "]");
  if (options.engine) {
    add("control", R"([{use: defaults}, {use: dockerapi, engine: "$ENGINE"}, )"
                   R"({use: webview, listen: "127.0.0.1:0"}])");
  }

  std::string yaml;
  for (const std::string& line : options.yaml) yaml.append(line).append("\n");
  yaml += "plugins:\n";
  for (const std::string& line : plugins) yaml.append("  ").append(line).append("\n");
  return yaml;
}

std::string EndOfLog(const std::string& title, const std::string& log) {
  return "\n---- " + title + "\n" + log.substr(log.size() - std::min(log.size(), kShownLogBytes));
}

}  // namespace

std::optional<std::string> TestCluster::NoHosts() { return CutNetwork::Unavailable(); }
std::optional<std::string> TestCluster::NoEngines() { return DockerEngine::Unavailable(); }

TestCluster::TestCluster(NodeOptions defaults, AtEnd at_end)
    : defaults_(std::move(defaults)), at_end_(at_end) {}

TestCluster::~TestCluster() {
  if (testing::Test::HasFailure()) std::cout << Logs() << "\n";
  if (at_end_ == AtEnd::kKill) KillNodes();
  const auto running =
      std::find_if(nodes_.begin(), nodes_.end(), [](const auto& node) { return node->running(); });
  if (running == nodes_.end()) return;
  RemoveServices(first_member_ != nullptr && first_member_->running() ? *first_member_ : **running);
  for (auto node = nodes_.rbegin(); node != nodes_.rend(); ++node) (*node)->End();
}

CutNetwork& TestCluster::MakeLan(int hosts, const std::string& subnet) {
  lan_ = std::make_unique<CutNetwork>(hosts, folder_.path(), subnet);
  return *lan_;
}

DockerEngine& TestCluster::AddHost(bool newest) {
  auto added = std::make_unique<DockerEngine>(newest ? NewestRelease() : UsualRelease());
  for (const auto& other : hosts_) {
    if (!other->ConnectTo(*added)) throw std::runtime_error("cannot connect two hosts");
  }
  return *hosts_.emplace_back(std::move(added));
}

void TestCluster::Place(TestNode& node, const NodeOptions& options) {
  if (options.engine || options.host == Host::kOwn) node.engine_ = &AddHost(false);
  switch (options.host) {
    case Host::kLoopback:
      node.ListenOn(FreeAddress());
      return;
    case Host::kBesideEngines:
      // Avoid the default port, which another program may have bound on all addresses.
      node.ListenOn(hosts_.at(0)->outside_ip() + ":" +
                    std::to_string(20000 + getpid() % 10000 + node_count()));
      return;
    case Host::kOwn:
      node.host_ = node.engine_->OnItsHost();
      node.ListenOn(node.engine_->ip() + ":4242");
      return;
    case Host::kLan:
      if (!lan_ || options.engine) throw std::logic_error("kLan needs MakeLan, and has no engines");
      node.host_ = lan_->On(lan_hosts_used_);
      node.ListenOn(lan_->Ip(lan_hosts_used_++) + ":4242");
      return;
  }
}

TestNode& TestCluster::AddNode(const std::string& name) {
  NodeOptions options = defaults_;
  options.name = name;
  return AddNodeWith(std::move(options));
}

TestNode& TestCluster::AddNodeWith(NodeOptions options) {
  TestNode& node = *nodes_.emplace_back(std::make_unique<TestNode>(options.state));
  members_.push_back(&node);
  node.name_ = options.name.empty() ? "n" + std::to_string(node_count()) : options.name;
  if (!options.ctl_timeout.empty()) node.ctl_flags_ = {"--timeout", options.ctl_timeout};
  Place(node, options);
  std::string config = ConfigOf(options);
  ReplaceAll(config, "$FOLDER", node.folder().path());
  if (node.engine_ != nullptr) {
    ReplaceAll(config, "$ENGINE", node.engine_->address());
    ReplaceAll(config, "$PAYLOAD", node.engine_->folder() + "/payload");
  }
  node.Configure(std::move(config));
  if (options.engine && !node.engine_->Start(options.engine_flags))
    throw std::runtime_error("an engine does not start:\n" + node.engine_->log());
  node.RunThrough(std::move(options.prefix));
  return node;
}

TestEngine& TestCluster::AddEngine(bool newest) {
  const std::string name = "e" + std::to_string(engines_.size() + 1);
  TestEngine& engine = *engines_.emplace_back(std::make_unique<TestEngine>(name, AddHost(newest)));
  members_.push_back(&engine);
  return engine;
}

bool TestCluster::Enter(Member& member, const std::string& role) {
  if (first_member_ != nullptr)
    return member.Join(first_member_->address(), JoinToken(*first_member_, role));
  first_member_ = &member;
  return member.CreateCluster();
}

bool TestCluster::StartNode(const std::string& name, const std::string& role, Words flags) {
  TestNode& node = AddNode(name);
  node.entry_flags_ = std::move(flags);
  return Enter(node, role);
}

bool TestCluster::StartAsEntered(const Words& names) {
  std::vector<std::future<bool>> starts;
  starts.reserve(names.size());
  for (const std::string& name : names)
    starts.push_back(std::async(std::launch::async, &TestNode::StartAsEntered, &(*this)[name]));
  bool all = true;
  for (auto& start : starts) all = start.get() && all;
  return all;
}

void TestCluster::KillNodes() {
  for (const auto& node : nodes_) {
    if (node->started()) node->process().Signal(SIGKILL);
  }
  for (const auto& node : nodes_) {
    if (node->started()) node->process().Wait();
  }
}

TestNode& TestCluster::operator[](const std::string& name) {
  for (const auto& node : nodes_) {
    if (node->name() == name) return *node;
  }
  throw std::out_of_range("the cluster has no node \"" + name + "\"");
}

bool TestCluster::AllSeeManagers(std::size_t count) {
  for (Member* member : members_) {
    if (!IsAsked(member)) continue;
    std::size_t found = 0;
    for (const NodeRow& row : Nodes(*member)) {
      if (row.manager.empty()) continue;
      if (row.state != "READY" || row.manager != "REACHABLE") return false;
      ++found;
    }
    if (found != count) return false;
  }
  return true;
}

bool TestCluster::AwaitManagers(std::size_t count) {
  return Eventually([&] { return AllSeeManagers(count); }, kElection);
}

Member* TestCluster::Leader() {
  Member* leader = nullptr;
  Eventually(
      [&] {
        for (Member* member : members_) {
          if (!IsAsked(member)) continue;
          const std::string id = LeaderSeen(*member).id;
          for (Member* other : members_) {
            if (id.empty() || !other->running()) continue;
            if (!by_id_.contains(id) && other->NodeId() == id) by_id_[id] = other;
          }
          const auto found = by_id_.find(id);
          if (found == by_id_.end() || !found->second->running()) continue;
          leader = found->second;
          return true;
        }
        return false;
      },
      kElection);
  return leader;
}

std::string TestCluster::Logs() const {
  std::string all;
  for (const Member* member : members_) all += EndOfLog(member->name(), member->log());
  for (const auto& node : nodes_) {
    const std::string log = node->engine_ != nullptr ? node->engine_->log() : "";
    if (!log.empty()) all += EndOfLog("the engine of " + node->name(), log);
  }
  return all;
}

}  // namespace swarm::test
