#include "network_report/encryption.h"

#include <algorithm>
#include <string>

#include "base/ip_address.h"
#include "conditions/node_report.h"
#include "model/options.h"
#include "peers/peers.h"

namespace swarm::network_report {
namespace {

// Returns why the node cannot encrypt, or "" if it can or has no overlay traffic.
std::string ObstacleToEncryption(const pb::NodeDescription& description) {
  const std::string& state = conditions::ValueOf(description, conditions::NodeFact::kEncryption);
  if (state == kEncryptionOff || state == kEncryptionOn) return "";
  if (!state.empty()) return state;
  if (!CarriesOverlays(description)) return "";
  return peers::IsDockerEngine(description)
             ? "it is a Docker Engine, which encrypts only single networks"
             : "its network plugin is not network-overlay";
}

}  // namespace

std::optional<bool> EncryptionSetting(const pb::ClusterSpec& spec) {
  return option::kEncrypt.In(spec.annotations());
}

std::optional<bool> EncryptionSetting(const pb::Node& node) {
  const std::string* text = option::kEncrypt.TextIn(node.description().engine().labels());
  return text != nullptr ? option::kEncrypt.Parse(*text) : std::nullopt;
}

void SetEncryptionSetting(std::optional<bool> setting, pb::Node* node) {
  // A node may encrypt although the setting is absent, if an older backup was restored. Such a node
  // must be told to stop.
  if (!setting &&
      conditions::ValueOf(node->description(), conditions::NodeFact::kEncryption) != kEncryptionOn)
    return;
  option::kEncrypt.Set(node->mutable_description()->mutable_engine()->mutable_labels(),
                       setting.value_or(false) ? "true" : "false");
}

Status CheckCanEncrypt(const pb::NodeDescription& description) {
  const std::string obstacle = ObstacleToEncryption(description);
  if (obstacle.empty()) return Status::Ok();
  // Nodes recognise the refusal by these words: see foreign::Phrase::kCannotEncrypt.
  return {Code::kFailedPrecondition,
          "node " + description.hostname() + " cannot encrypt its overlay traffic: " + obstacle};
}

bool HasEncryptedOption(const pb::NetworkSpec& spec) {
  return spec.driver_config().options().contains("encrypted");
}

bool HasPublicDataPath(const pb::Node& node) {
  const std::string& named =
      conditions::ValueOf(node.description(), conditions::NodeFact::kDataPath);
  return base::IsPublicAddress(named.empty() ? node.status().addr() : named);
}

bool CarriesOverlays(const pb::NodeDescription& description) {
  return std::ranges::any_of(description.engine().plugins(), [](const auto& plugin) {
    return plugin.type() == "Network" && plugin.name() == "overlay";
  });
}

}  // namespace swarm::network_report
