#include "changes/changes.h"

#include <google/protobuf/generated_enum_reflection.h>

#include "base/strings.h"

namespace swarm::changes {
namespace {

namespace pb = ::docker::swarmkit::v1;

using Attributes = std::map<std::string, std::string>;

template <class Enum>
std::string WordFor(Enum value) {
  const auto* found = google::protobuf::GetEnumDescriptor<Enum>()->FindValueByNumber(value);
  return found ? base::ToLower(found->name()) : std::to_string(static_cast<int>(value));
}

std::string WordFor(bool value) { return value ? "true" : "false"; }

// If the value has changed, adds the attributes "NAME.old" and "NAME.new", unless they are empty.
void AddIfChanged(const std::string& name, const std::string& before, const std::string& after,
                  Attributes* out) {
  if (before == after) return;
  if (!before.empty()) (*out)[name + ".old"] = before;
  if (!after.empty()) (*out)[name + ".new"] = after;
}

void AddNodeChanges(const pb::Node& old, const pb::Node& node, Attributes* out) {
  const auto compare = [&](const std::string& name, auto get) {
    AddIfChanged(name, WordFor(get(old)), WordFor(get(node)), out);
  };
  compare("availability", [](const pb::Node& n) { return n.spec().availability(); });
  compare("role", [](const pb::Node& n) { return n.spec().desired_role(); });
  compare("state", [](const pb::Node& n) { return n.status().state(); });
  compare("leader", [](const pb::Node& n) { return n.manager_status().leader(); });
  if (node.has_manager_status()) {
    compare("reachability", [](const pb::Node& n) { return n.manager_status().reachability(); });
  }
}

void AddServiceChanges(const pb::Service& old, const pb::Service& service, Attributes* out) {
  const auto image = [](const pb::Service& s) { return s.spec().task().container().image(); };
  AddIfChanged("image", image(old), image(service), out);
  if (service.spec().has_replicated() && old.spec().has_replicated()) {
    AddIfChanged("replicas", std::to_string(old.spec().replicated().replicas()),
                 std::to_string(service.spec().replicated().replicas()), out);
  }
  const auto state = [](const pb::Service& s) {
    return s.has_update_status() ? WordFor(s.update_status().state()) : "";
  };
  AddIfChanged("updatestate", state(old), state(service), out);
}

void AddTaskAttributes(const pb::Task& task, Attributes* out) {
  (*out)["service"] = task.service_annotations().name();
  (*out)["serviceid"] = task.service_id();
  if (!task.node_id().empty()) (*out)["nodeid"] = task.node_id();
  if (!task.status().err().empty()) (*out)["error"] = task.status().err();
}

std::string ActionOf(const pb::WatchMessage::Event& event) {
  if (event.action() == pb::WATCH_ACTION_CREATE) return "create";
  return event.action() == pb::WATCH_ACTION_REMOVE ? "remove" : "update";
}

std::string NameOf(const pb::Task& task) {
  const std::string slot = task.slot() != 0 ? std::to_string(task.slot()) : task.node_id();
  return task.service_annotations().name() + "." + slot;
}

}  // namespace

std::optional<Change> Describe(const pb::WatchMessage::Event& event) {
  const pb::Object& now = event.object();
  const bool changed = event.action() == pb::WATCH_ACTION_UPDATE && event.has_old_object();
  Change out;
  out.action = ActionOf(event);
  const auto name = [&out](const char* type, const auto& object) {
    out.type = type;
    out.id = object.id();
    out.attributes["name"] = object.spec().annotations().name();
  };
  if (now.has_node()) {
    name("node", now.node());
    out.attributes["name"] = now.node().description().hostname();
    if (changed) AddNodeChanges(event.old_object().node(), now.node(), &out.attributes);
  } else if (now.has_service()) {
    name("service", now.service());
    if (changed) AddServiceChanges(event.old_object().service(), now.service(), &out.attributes);
  } else if (now.has_task()) {
    const pb::Task& task = now.task();
    const pb::Task& old = changed ? event.old_object().task() : pb::Task::default_instance();
    // A task is updated many times during its life. Only changes of its state are reported.
    if (changed && old.status().state() == task.status().state()) return std::nullopt;
    out.type = "task";
    out.id = task.id();
    out.attributes["name"] = NameOf(task);
    // A task that is created or removed has no earlier state.
    AddIfChanged("state", changed ? WordFor(old.status().state()) : "",
                 WordFor(task.status().state()), &out.attributes);
    AddTaskAttributes(task, &out.attributes);
  } else if (now.has_network()) {
    name("network", now.network());
  } else if (now.has_secret() && !now.secret().internal()) {
    name("secret", now.secret());
  } else if (now.has_config()) {
    name("config", now.config());
  } else if (now.has_volume()) {
    name("volume", now.volume());
  } else {
    return std::nullopt;
  }
  return out;
}

}  // namespace swarm::changes
