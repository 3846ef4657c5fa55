// Descriptors of plugins that do nothing, and a made-up standard set of them.
#pragma once

#include <deque>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "config/config.h"
#include "swarm/fingerprint.h"
#include "swarm/plugin.h"

namespace swarm::config {

class FakePlugins {
 public:
  FakePlugins() {
    Add("vote", "consensus/1", kVote);
    Add("paxos", "consensus/1", kVote);
    Add("store", "store/1", {});
    Add("proxy-vote", "proxy/2", {});
    Add("dispatcher", "dispatcher/1", {});
    Add("ca", "identity/1", {});
    Add("agent", "agent/1", {});
    Add("executor-scripts", "executor/1", {});
    Add("executor-toy", "executor/1", kToy);
    Add("executor-box", "executor/1", {});
    Add("executor-remote", "executor/1", kRemote);
    Add("network-tunnels", "network/1", kTunnels);
    Add("commandapi", "control/1", {});
    Add("timetable", "component/1", kTimetable);
    Add("janitor", "component/1", kJanitor);
    Add("vault", "component/1", kVault);
  }

  static StandardSet Standard(ChooseExecutor choose = [](const std::string&, bool) {
    return AutoExecutor{"box"};
  }) {
    return {.yaml = kStandard, .choose = std::move(choose), .auto_help = "What suits the machine."};
  }

  FindPlugin find() {
    return [this](std::string_view name,
                  const std::vector<std::string>&) -> Result<const PluginDescriptor*> {
      for (const PluginDescriptor& descriptor : descriptors_) {
        if (descriptor.name == name) return &descriptor;
      }
      return Status(Code::kNotFound, "no plugin " + std::string(name));
    };
  }

  std::vector<const PluginDescriptor*> all() const {
    std::vector<const PluginDescriptor*> out;
    for (const PluginDescriptor& descriptor : descriptors_) out.push_back(&descriptor);
    return out;
  }

 private:
  static constexpr const char* kStandard = R"(plugins:
  consensus: {use: vote}
  store: {use: store}
  proxy: {use: proxy-vote}
  dispatcher: {use: dispatcher}
  ca: {use: ca}
  agent: {use: agent}
  executor: [{use: auto, default: true}, {use: scripts}]
  network: {use: tunnels, optional: true}
  control: [{use: commandapi}]
  components: [{use: timetable}, {use: janitor, only_labelled: true}]
)";
  static constexpr SettingDescriptor kVote[] = {
      {"election_timeout", SettingType::kDuration, "1s", "Longest silence of a leader.", 50'000'000,
       60'000'000'000},
      {"heartbeat_interval", SettingType::kDuration, "100ms", "How often a leader is heard."},
      {"segment_bytes", SettingType::kBytes, "64MiB", "Size of a file of the log.", 65536,
       std::int64_t{1} << 30},
  };
  static constexpr SettingDescriptor kToy[] = {
      {"cpus", SettingType::kInteger, "4", "Processors the node offers.", 1, 1024},
      {"labels", SettingType::kStringMap, "{}", "Engine labels."},
  };
  static constexpr SettingDescriptor kRemote[] = {
      {"engine", SettingType::kString, "unix:///usual", "Where the engine is."},
  };
  static constexpr SettingDescriptor kTunnels[] = {
      {"optional", SettingType::kBool, "false", "Start where it cannot work."},
  };
  static constexpr SettingDescriptor kTimetable[] = {
      {"strategy", SettingType::kChoice, "spread", "How nodes are preferred.", 0, 0,
       "spread,binpack", false, true},
      {"max_per_node", SettingType::kInteger, "0", "Most tasks on a node; 0: any number."},
      {"filters", SettingType::kStringList, "[ready, resources]", "Filters, in order."},
      {"dry_run", SettingType::kBool, "false", "Decide and do nothing."},
  };
  static constexpr SettingDescriptor kJanitor[] = {
      {"only_labelled", SettingType::kBool, "false", "Whether it needs a label."},
  };
  static constexpr SettingDescriptor kVault[] = {
      {"address", SettingType::kString, nullptr, "Where the vault is."},
      {"pin", SettingType::kInteger, "0", "Its number.", 0, 9999, "", true},
  };
  static constexpr UnitDescriptor Unit(const char* role) {
    return {role, Scope::kManager, "", "", nullptr};
  }

  void Add(const char* name, const char* role, std::span<const SettingDescriptor> settings) {
    units_.push_back(Unit(role));
    descriptors_.push_back({SWARM_PLUGIN_HEADER, name, "1.0.0", "Stands in for a real one",
                            Maturity::kStable, settings.data(), settings.size(), &units_.back(),
                            1});
  }

  std::deque<UnitDescriptor> units_;
  std::deque<PluginDescriptor> descriptors_;
};

}  // namespace swarm::config
