#include "conditions/namespace_note.h"

#include <fmt/core.h>

#include <sstream>
#include <utility>

#include "label_table.h"

namespace swarm::conditions {

// The note has a line for each kind: "TASK PID CONTAINER", or "new".

const std::string& NamespaceNoteOf(const pb::Task& task) {
  return LabelValue(task.annotations().labels(), LabelKey(Label::kNamespaces));
}

std::optional<NamespaceSources> NamespaceSourcesOf(const pb::Task& task) {
  std::istringstream lines(NamespaceNoteOf(task));
  NamespaceSources out;
  for (std::optional<NamespaceSource>& source : out) {
    std::string line;
    if (!std::getline(lines, line)) return std::nullopt;
    std::istringstream words(line);
    if (NamespaceSource one; words >> one.task_id >> one.pid) {
      words >> one.container_id;
      source = std::move(one);
    }
  }
  return out;
}

void Set(const std::optional<NamespaceSources>& sources, pb::Task* task) {
  std::string text;
  if (sources) {
    for (const std::optional<NamespaceSource>& one : *sources)
      text += one ? fmt::format("{} {} {}\n", one->task_id, one->pid, one->container_id) : "new\n";
  }
  PutLabel(LabelKey(Label::kNamespaces), text, task->mutable_annotations()->mutable_labels());
}

}  // namespace swarm::conditions
