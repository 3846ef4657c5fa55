#include "nodes.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "spaces.h"

namespace swarm::network_overlay::test {
namespace {

using swarm::test::Execute;
using swarm::test::WriteText;

void Set(const std::vector<KernelSetting>& settings) {
  for (const KernelSetting& setting : settings) {
    std::ofstream file("/proc/sys/" + setting.file);
    file << setting.value << std::flush;
    if (!file) throw std::runtime_error("cannot set " + setting.file);
  }
}

// One client has an address that also lies in the overlay network.
const std::string kLinks = R"sh(
in_space() { ip -n "$prefix$1" -batch -; }
in_space hub << END
link add lan type bridge
link add ingress type bridge
link add overlay type bridge
link set lan up
link set ingress up
link set overlay up
END
in_space client << END
link set lo up
link add eth0 type veth peer name client netns ${prefix}hub
link set eth0 up
addr add 192.0.2.100/24 dev eth0
addr add 10.0.1.200/32 dev eth0
addr add fd00::100/64 dev eth0 nodad
END
in_space engine << END
link set lo up
link add eth0 type veth peer name engine netns ${prefix}hub
link set eth0 up
addr add 10.0.0.4/24 dev eth0
addr add 10.0.0.14/24 dev eth0
END
for node in 1 2; do
  in_space host$node << END
link set lo up
link add eth0 type veth peer name host$node netns ${prefix}hub
link set eth0 up
addr add 192.0.2.$node/24 dev eth0
addr add 192.0.2.1$node/24 dev eth0
addr add fd00::$node/64 dev eth0 nodad
route add 10.0.1.200/32 dev eth0
link add swarm-up type veth peer name uplink netns ${prefix}switch$node
addr add 169.254.1.1/30 dev swarm-up
link set swarm-up up
END
  in_space switch$node << END
link set lo up
addr add 169.254.1.2/30 dev uplink
link set uplink up
route add default via 169.254.1.1
link add gateway type bridge
addr add 169.254.64.1/18 dev gateway
link set gateway group 1 up
link add overlay type bridge
addr add 10.0.1.1/24 dev overlay
link set overlay up
link add ingress address 02:42:0a:00:00:0$node type bridge
addr add 10.0.0.$node/24 dev ingress
link set ingress up
link add tunnel type veth peer name switch$node netns ${prefix}hub
link set tunnel master ingress up
END
done
# task NAME NUMBER NODE
task() {
  in_space $1 << END
link set lo up
link add gateway type veth peer name task-$1 netns ${prefix}switch$3
addr add 169.254.64.$2/18 dev gateway
link set gateway up
route add default via 169.254.64.1
link add eth0 type veth peer name $1 netns ${prefix}hub
addr add 10.0.1.$2/24 dev eth0
link set eth0 up
END
  in_space switch$3 << END
addr add 10.0.0.$2/32 dev ingress
link set task-$1 master gateway up
END
}
task a 11 1
task b 12 1
task c 13 2
in_space hub << END
link set dev client master lan up
link set dev host1 master lan up
link set dev host2 master lan up
link set dev engine master ingress up
link set dev switch1 master ingress up
link set dev switch2 master ingress up
link set dev a master overlay up
link set dev b master overlay up
link set dev c master overlay up
END
)sh";

}  // namespace

Uplink UplinkOf(int node) {
  return {.name = "swarm-up",
          .host_end = "169.254.1.1",
          .switch_end = "169.254.1.2",
          .gateway_subnet = "169.254.64.0/18",
          .ingress_subnet = "10.0.0.0/24",
          .ingress_address = "10.0.0." + std::to_string(node),
          .ingress_nodes = {"10.0.0." + std::to_string(3 - node)}};
}

Nodes::Nodes() : prefix_("swarm-nodes-" + std::to_string(getpid()) + "-") {
  tasks_ = {{"a", {1, "10.0.0.11", "169.254.64.11", "10.0.1.11"}},
            {"b", {1, "10.0.0.12", "169.254.64.12", "10.0.1.12"}},
            {"c", {2, "10.0.0.13", "169.254.64.13", "10.0.1.13"}},
            {"engine", {0, "10.0.0.14", "", ""}}};
  guardian_ = std::make_unique<swarm::test::Guardian>(std::vector<std::string>{
      swarm::test::SourceDirectory() + "/tests/support/clean-network", folder_.path(), prefix_});

  Run("for s in hub client host1 host2 switch1 switch2 a b c engine; do\n"
      "  ip netns add $prefix$s\ndone\n");
  for (const int node : {1, 2}) {
    In(Space("switch" + std::to_string(node)), [] { Set(SwitchSettings()); });
  }
  Run(kLinks + ReturnCommands(1) + ReturnCommands(2));

  for (const int node : {1, 2}) {
    const std::string number = std::to_string(node);
    In(Space("host" + number), [&] { Set(HostSettings(UplinkOf(node))); });
    Apply("host" + number, HostRules(UplinkOf(node), {}));
    Apply("switch" + number, SwitchRules(UplinkOf(node), {}));
  }
  for (const char* task : {"a", "b", "c"}) {
    In(Space(task), [] { Set(TaskSettings("gateway")); });
    Apply(task, TaskRules({}, {"169.254.64.1"}));
  }
}

std::string Nodes::ReturnCommands(int node) const {
  std::string commands = "in_space switch" + std::to_string(node) + " << END\n";
  for (const ReturnRoute& route : ReturnRoutes(UplinkOf(node))) {
    const std::string table = std::to_string(route.table);
    commands += "rule add fwmark " + std::to_string(route.mark) + " table " + table + "\n";
    commands += "route replace default via " + route.gateway + " table " + table + "\n";
  }
  return commands + "END\n";
}

void Nodes::Run(const std::string& commands) {
  WriteText(folder_ / "commands", "prefix=" + prefix_ + "\n" + commands);
  const auto result = Execute({"bash", "-e", folder_ / "commands"});
  if (result.code != 0) throw std::runtime_error("cannot make namespaces: " + result.err);
}

void Nodes::Apply(const std::string& name, const std::string& script) {
  if (script.empty()) return;
  WriteText(folder_ / "rules", script);
  const auto result =
      Execute({"nsenter", "--net=/run/netns/" + Space(name), "nft", "-f", folder_ / "rules"});
  EXPECT_EQ(result.code, 0) << name << ": " << result.err << script;
}

PublishedService Nodes::ServiceSeenFrom(int node, PublishedService service,
                                        const std::vector<std::string>& ready,
                                        const std::vector<std::string>& all) const {
  for (const std::string& name : all) {
    const TestTask& task = tasks_.at(name);
    service.tasks.push_back({.ingress_address = task.ingress,
                             .gateway_address = task.node == node ? task.gateway : "",
                             .target = kTarget,
                             .on_swarmd = task.node != 0,
                             .ready = std::ranges::count(ready, name) != 0});
  }
  return service;
}

void Nodes::Publish(const PublishedService& port, const std::vector<std::string>& ready,
                    const std::vector<std::string>& others) {
  std::vector<std::string> all = ready;
  all.insert(all.end(), others.begin(), others.end());
  for (const int node : {1, 2}) {
    const std::string number = std::to_string(node);
    const PublishedService now = ServiceSeenFrom(node, port, ready, all);
    Apply("host" + number, ReplaceOnHost(UplinkOf(node), published_[node], now));
    Apply("switch" + number, ReplaceInSwitch(UplinkOf(node), published_[node], now));
    published_[node] = now;
  }
}

void Nodes::Unpublish() { Publish({}, {}); }

void Nodes::Balance(const std::string& caller, const std::vector<std::string>& tasks) {
  VirtualIp now{.address = "10.0.1.5", .tasks = {}};
  for (const std::string& name : tasks) now.tasks.push_back(tasks_.at(name).overlay);
  links::ElementChanges changes;
  ReplaceVirtualIp(balanced_[caller], now, changes);
  In(Space(caller), [&] { EXPECT_EQ(links::NftSocket::Open()->Apply(changes), Status::Ok()); });
  balanced_[caller] = now;
}

}  // namespace swarm::network_overlay::test
