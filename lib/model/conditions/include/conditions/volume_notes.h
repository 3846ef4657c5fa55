// What swarmd notes on volumes, and on the objects of a Docker Engine.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "swarm/task.h"

namespace swarm::conditions {

using LabelMap = google::protobuf::Map<std::string, std::string>;

// The slot to which an anonymous volume belongs.
struct SlotOwner {
  std::string service_id;  // empty if the labels name no slot
  std::uint64_t number = 0;
  std::string target;
  friend bool operator==(const SlotOwner&, const SlotOwner&) = default;
};

SlotOwner SlotOwnerOf(const LabelMap& volume);
void Set(const SlotOwner& owner, std::map<std::string, std::string>* volume);
void ClearSlotOwner(LabelMap* volume);

// The CSI plugin's ID for a node is kept in the context with which a volume is published, since the
// node may be gone when the volume is detached. It is for swarmd only, not for the plugin.
const std::string& CsiNodeIdOf(const LabelMap& publish_context);
// An empty `id` removes it.
void SetCsiNodeId(std::string_view id, LabelMap* publish_context);

// These are part of the JSON and the filters of Docker's API, so their users need the keys.
enum class EngineNote : std::uint8_t {
  // Makes a volume a pointer: its files are in the anonymous volume that the value names.
  kStoredIn,
  // The ID of the overlay network, as a label of its stand-in and as an option of an endpoint.
  kOverlay,
  // The address that the user chose, which the engine would refuse as an endpoint's address because
  // it is outside the stand-in's subnet.
  kOverlayAddress,
};

const char* KeyOf(EngineNote note);

}  // namespace swarm::conditions
