#include "template/expand.h"

#include "expander.h"
#include "gotext/gotext.h"

namespace swarm::templates {
namespace {

Status ExpandInPlace(Expander& expander, std::string* text) {
  SWARM_ASSIGN_OR_RETURN(*text, expander.Expand(*text));
  return {};
}

// These are SwarmKit's words. The start of the text tells which of many it is.
std::string Expanding(std::string_view what, std::string_view text) {
  constexpr std::size_t kQuotedBytes = 200;
  return "expanding " + std::string(what) + " " + gotext::Quote(text.substr(0, kQuotedBytes)) +
         (text.size() > kQuotedBytes ? "..." : "");
}

template <class Map>
Status ExpandValues(Expander& expander, Map* map) {
  for (auto& [key, value] : *map) SWARM_RETURN_IF_ERROR(ExpandInPlace(expander, &value));
  return {};
}

Status ExpandEnv(Expander& expander, pb::ContainerSpec* spec) {
  for (std::string& entry : *spec->mutable_env()) {
    std::size_t equals = entry.find('=');
    if (equals == entry.npos) continue;
    auto value = expander.Expand(std::string_view(entry).substr(equals + 1));
    if (!value.ok()) return value.status().WithContext(Expanding("env", entry));
    entry.replace(equals + 1, entry.npos, *value);
  }
  return {};
}

Status ExpandMount(Expander& expander, pb::Mount* mount) {
  SWARM_RETURN_IF_ERROR(ExpandInPlace(expander, mount->mutable_source())
                            .WithContext(Expanding("mount source", mount->source())));
  SWARM_RETURN_IF_ERROR(ExpandInPlace(expander, mount->mutable_target())
                            .WithContext(Expanding("mount target", mount->target())));
  if (!mount->has_volume_options()) return {};
  auto* options = mount->mutable_volume_options();
  SWARM_RETURN_IF_ERROR(ExpandValues(expander, options->mutable_labels()));
  if (!options->has_driver_config()) return {};
  return ExpandValues(expander, options->mutable_driver_config()->mutable_options());
}

Status ExpandMounts(Expander& expander, pb::ContainerSpec* spec) {
  for (pb::Mount& mount : *spec->mutable_mounts()) {
    SWARM_RETURN_IF_ERROR(ExpandMount(expander, &mount));
  }
  return {};
}

std::string TaskNameOf(const pb::Task& task, const std::string& slot) {
  if (!task.annotations().name().empty()) return task.annotations().name();
  return task.service_annotations().name() + "." + slot + "." + task.id();
}

}  // namespace

Result<std::string> Expand(std::string_view text, const Context& context) {
  if (text.find("{{") == text.npos) return std::string(text);
  return Expander(context).Expand(text);
}

Context ContextOf(const pb::Task& task, const pb::NodeDescription* description) {
  Context out;
  const pb::Annotations& annotations = task.service_annotations();
  out.service.id = task.service_id();
  out.service.name = annotations.name();
  out.service.labels.insert(annotations.labels().begin(), annotations.labels().end());
  out.node.id = task.node_id();
  if (description) {
    out.node.hostname = description->hostname();
    out.node.architecture = description->platform().architecture();
    out.node.os = description->platform().os();
  }
  out.task.id = task.id();
  out.task.slot = task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
  out.task.name = TaskNameOf(task, out.task.slot);
  return out;
}

Status ExpandContainer(const Context& context, pb::ContainerSpec* spec) {
  Expander expander(context);
  SWARM_RETURN_IF_ERROR(ExpandEnv(expander, spec).WithContext("expanding env failed"));
  SWARM_RETURN_IF_ERROR(ExpandMounts(expander, spec).WithContext("expanding mounts failed"));
  return ExpandInPlace(expander, spec->mutable_hostname()).WithContext("expanding hostname failed");
}

}  // namespace swarm::templates
