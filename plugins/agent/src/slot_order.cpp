#include "slot_order.h"

#include <algorithm>

namespace swarm::agent {
namespace {

std::string SlotNameOf(const pb::Task& task) {
  return task.service_annotations().name() + "." + std::to_string(task.slot());
}

}  // namespace

bool SlotOrder::IsTaken(const pb::Task& task) const { return slots_.contains(SlotNameOf(task)); }

std::string SlotOrder::SuccessorOf(const std::string& task_id) const {
  const auto slot = slot_of_.find(task_id);
  if (slot == slot_of_.end()) return "";
  const std::vector<Member>& members = slot->second->second;
  const Member& own = *std::ranges::find(members, task_id, &Member::task_id);
  const auto next = std::ranges::find_if(members, [&own](const Member& other) {
    return &other != &own && other.wanted && other.service_id == own.service_id;
  });
  return next == members.end() ? "" : next->task_id;
}

void SlotOrder::Add(const pb::Task& task, const Circumstances& circumstances) {
  const std::string& service = task.service_annotations().name();
  if (service.empty() || slot_of_.contains(task.id())) return;
  auto& slot = *slots_.try_emplace(SlotNameOf(task)).first;
  const bool wanted = task.desired_state() < pb::SHUTDOWN && !circumstances.stray;
  slot.second.push_back({task.id(), task.service_id(), circumstances.may_run, wanted});
  slot_of_[task.id()] = &slot;
}

void SlotOrder::SetStopping(const std::string& task_id, pb::TaskState /*desired*/) {
  const auto slot = slot_of_.find(task_id);
  if (slot == slot_of_.end()) return;
  std::ranges::find(slot->second->second, task_id, &Member::task_id)->wanted = false;
}

Status SlotOrder::Check(const std::string& task_id, bool starts) {
  const auto slot = slot_of_.find(task_id);
  if (!starts || slot == slot_of_.end()) return Status::Ok();
  std::vector<Member>& members = slot->second->second;
  Member& own = *std::ranges::find(members, task_id, &Member::task_id);
  const auto earlier = std::ranges::find_if(members, [&own](const Member& other) {
    return &other != &own && other.started && (!other.wanted || other.service_id != own.service_id);
  });
  own.waits = earlier != members.end();
  if (own.waits) {
    return {Code::kUnavailable,
            "waiting for the slot's earlier task " + earlier->task_id + " to end"};
  }
  own.started = true;
  return Status::Ok();
}

std::vector<std::string> SlotOrder::End(const std::string& task_id) {
  const auto slot = slot_of_.extract(task_id);
  if (slot.empty()) return {};
  std::vector<Member>& members = slot.mapped()->second;
  members.erase(std::ranges::find(members, task_id, &Member::task_id));
  std::vector<std::string> waiting;
  for (const Member& member : members) {
    if (member.waits) waiting.push_back(member.task_id);
  }
  if (members.empty()) slots_.erase(slots_.find(slot.mapped()->first));
  return waiting;
}

}  // namespace swarm::agent
