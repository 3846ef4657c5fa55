// The cluster's setting that encrypts all overlay traffic, and checks of whether a node can
// encrypt.
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string_view>

#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::network_report {

namespace pb = ::docker::swarmkit::v1;

// A node's conditions::NodeFact::kEncryption is one of these, or the reason why it cannot encrypt.
inline constexpr std::string_view kEncryptionOff = "off";
inline constexpr std::string_view kEncryptionOn = "on";

// Reads option::kEncrypt, which is false if an operator has accepted unencrypted traffic. Returns
// nothing if the setting is absent. Traffic is then not encrypted.
std::optional<bool> EncryptionSetting(const pb::ClusterSpec& spec);
// Reads the setting from the copy of a node that its agent gets. Returns nothing if the leader has
// sent no setting; the node then keeps its current behaviour.
std::optional<bool> EncryptionSetting(const pb::Node& node);
// Writes the cluster's setting into the copy of a node that its agent gets, as an engine label.
void SetEncryptionSetting(std::optional<bool> setting, pb::Node* node);

// Fails with the reason if the node must not be part of a cluster that encrypts.
Status CheckCanEncrypt(const pb::NodeDescription& description);

// Whether this network has the option `encrypted`, which works without the cluster's setting.
bool HasEncryptedOption(const pb::NetworkSpec& spec);
// Whether the node sends overlay traffic from an address that is routed on the internet.
bool HasPublicDataPath(const pb::Node& node);
bool CarriesOverlays(const pb::NodeDescription& description);

}  // namespace swarm::network_report
