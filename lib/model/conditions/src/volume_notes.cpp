#include "conditions/volume_notes.h"

#include <cstdlib>

#include "label_table.h"

namespace swarm::conditions {

SlotOwner SlotOwnerOf(const LabelMap& volume) {
  return {LabelValue(volume, LabelKey(Label::kSlotService)),
          std::strtoull(LabelValue(volume, LabelKey(Label::kSlotNumber)).c_str(), nullptr, 10),
          LabelValue(volume, LabelKey(Label::kSlotTarget))};
}

void Set(const SlotOwner& owner, std::map<std::string, std::string>* volume) {
  (*volume)[std::string(LabelKey(Label::kSlotService))] = owner.service_id;
  (*volume)[std::string(LabelKey(Label::kSlotNumber))] = std::to_string(owner.number);
  (*volume)[std::string(LabelKey(Label::kSlotTarget))] = owner.target;
}

void ClearSlotOwner(LabelMap* volume) {
  for (const Label label : {Label::kSlotService, Label::kSlotNumber, Label::kSlotTarget})
    volume->erase(LabelKey(label));
}

const std::string& CsiNodeIdOf(const LabelMap& publish_context) {
  return LabelValue(publish_context, LabelKey(Label::kCsiNodeId));
}

void SetCsiNodeId(std::string_view id, LabelMap* publish_context) {
  PutLabel(LabelKey(Label::kCsiNodeId), id, publish_context);
}

// The table's keys are literals, so they end with a null character.
const char* KeyOf(EngineNote note) { return LabelKey(note).data(); }

}  // namespace swarm::conditions
