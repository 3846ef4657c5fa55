#include "conditions/task_notes.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <ranges>
#include <utility>

#include "label_table.h"

namespace swarm::conditions {
namespace {

constexpr char kBeforeBoot = '@';
constexpr std::string_view kSlotVolumesValues[] = {"", "true", "adopt"};  // by SlotVolumes

// Tasks share their extras, so this gives the task its own copy.
LabelMap& OwnLabelsOf(Task* task) {
  auto extras = std::make_shared<TaskExtras>(task->extras ? *task->extras : TaskExtras());
  task->extras = extras;
  return *extras->annotations.mutable_labels();
}

std::string_view EncodeSlotVolumes(SlotVolumes slot_volumes) {
  return kSlotVolumesValues[std::to_underlying(slot_volumes)];
}

SlotVolumes DecodeSlotVolumes(std::string_view value) {
  if (value.empty()) return SlotVolumes::kNo;
  return value == EncodeSlotVolumes(SlotVolumes::kAdopt) ? SlotVolumes::kAdopt : SlotVolumes::kYes;
}

std::string EncodeTaskLabel(std::string_view key, std::string_view value) {
  pb::Task addition;
  (*addition.mutable_annotations()->mutable_labels())[std::string(key)] = value;
  return addition.SerializeAsString();
}

}  // namespace

const std::string& NoteOf(const pb::Annotations& task, SlotNote note) {
  return LabelValue(task.labels(), LabelKey(note));
}

const std::string& NoteOf(const Task& task, SlotNote note) {
  return NoteOf(task.extras ? task.extras->annotations : pb::Annotations::default_instance(), note);
}

void Set(SlotNote note, std::string_view value, Task* task) {
  const auto before = task->extras;  // `value` may point into it
  PutLabel(LabelKey(note), value, &OwnLabelsOf(task));
}

bool IsStrictWriter(const pb::Annotations& task) {
  return task.labels().contains(LabelKey(Label::kStrictWriter));
}

void MarkStrictWriter(Task* task) {
  PutLabel(LabelKey(Label::kStrictWriter), "true", &OwnLabelsOf(task));
}

Expectations ExpectationsOf(const pb::Annotations& task) {
  const std::string_view prefix = LabelKey(Label::kExpects);
  Expectations out;
  for (const auto& [key, value] : task.labels()) {
    if (!key.starts_with(prefix)) continue;
    const std::size_t at = value.find(kBeforeBoot);
    Expectation& expectation = out[key.substr(prefix.size())];
    expectation.identity = value.substr(0, at);
    if (at != std::string::npos) expectation.boot = value.substr(at + 1);
  }
  return out;
}

void AddExpectations(const Expectations& expectations, Task* task) {
  LabelMap& labels = OwnLabelsOf(task);
  for (const auto& [name, expected] : expectations) {
    labels[LabelKey(Label::kExpects, name)] =
        expected.boot ? expected.identity + kBeforeBoot + *expected.boot : expected.identity;
  }
}

SlotVolumes SlotVolumesOf(const pb::Task& task) {
  return DecodeSlotVolumes(LabelValue(task.annotations().labels(), LabelKey(Label::kSlotVolumes)));
}

void Set(SlotVolumes slot_volumes, pb::Task* task) {
  if (slot_volumes == SlotVolumesOf(*task)) return;
  PutLabel(LabelKey(Label::kSlotVolumes), EncodeSlotVolumes(slot_volumes),
           task->mutable_annotations()->mutable_labels());
}

bool IsBorrowed(const pb::Task& task, std::string_view folder) {
  const std::string& lines = LabelValue(task.annotations().labels(), LabelKey(Label::kBorrowed));
  return std::ranges::any_of(std::views::split(lines, '\n'),
                             [folder](auto line) { return std::string_view(line) == folder; });
}

void AddBorrowed(std::string_view folder, pb::Task* task) {
  LabelMap& labels = *task->mutable_annotations()->mutable_labels();
  labels[std::string(LabelKey(Label::kBorrowed))].append(folder).push_back('\n');
}

void RemoveExecutorNotes(std::map<std::string, std::string>* labels) {
  for (const Label label : {Label::kSlotVolumes, Label::kBorrowed})
    labels->erase(std::string(LabelKey(label)));
}

std::string Encode(const AgentNotes& notes) {
  std::string bytes;
  const auto add = [&bytes](Label label, std::string_view value) {
    if (!value.empty()) bytes += EncodeTaskLabel(LabelKey(label), value);
  };
  if (notes.hooks != HookProgress::kNone)
    add(Label::kHooks, std::to_string(static_cast<int>(notes.hooks)));
  if (notes.restarts > 0) add(Label::kRestarts, std::to_string(notes.restarts));
  add(Label::kBoot, notes.boot);
  if (notes.external) add(Label::kExternal, "true");
  add(Label::kSlotVolumes, EncodeSlotVolumes(notes.slot_volumes));
  return bytes + EncodeTaskLabel(kExecutorLabel, notes.executor);
}

AgentNotes TakeAgentNotes(pb::Task* task, std::string* bytes) {
  const auto take = [&](std::string_view key) {
    if (!task->annotations().labels().contains(key)) return std::string();
    std::string value = LabelValue(task->annotations().labels(), key);
    task->mutable_annotations()->mutable_labels()->erase(key);
    const std::string addition = EncodeTaskLabel(key, value);
    if (bytes->ends_with(addition)) bytes->resize(bytes->size() - addition.size());
    return value;
  };
  // The order is the reverse of Encode's, because each label is cut off the end of `bytes`.
  AgentNotes notes;
  notes.executor = take(kExecutorLabel);
  notes.slot_volumes = DecodeSlotVolumes(take(LabelKey(Label::kSlotVolumes)));
  notes.external = !take(LabelKey(Label::kExternal)).empty();
  notes.boot = take(LabelKey(Label::kBoot));
  notes.restarts = std::strtoull(take(LabelKey(Label::kRestarts)).c_str(), nullptr, 10);
  notes.hooks =
      static_cast<HookProgress>(std::strtoul(take(LabelKey(Label::kHooks)).c_str(), nullptr, 10));
  return notes;
}

}  // namespace swarm::conditions
