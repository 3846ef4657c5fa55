#include "object.h"

#include <utility>

#include "base/strings.h"

namespace swarm::store {
namespace {

// Calls `fn` with the object as its own message type; not for tasks.
template <class Fn>
decltype(auto) WithType(Table table, const void* object, Fn&& fn) {
  switch (table) {
    case Table::kCluster:
      return fn(As<pb::Cluster>(object));
    case Table::kConfig:
      return fn(As<pb::Config>(object));
    case Table::kExtension:
      return fn(As<pb::Extension>(object));
    case Table::kNetwork:
      return fn(As<pb::Network>(object));
    case Table::kNode:
      return fn(As<pb::Node>(object));
    case Table::kResource:
      return fn(As<pb::Resource>(object));
    case Table::kSecret:
      return fn(As<pb::Secret>(object));
    case Table::kService:
      return fn(As<pb::Service>(object));
    case Table::kTask:
    case Table::kVolume:
      break;
  }
  return fn(As<pb::Volume>(object));
}

void SetTime(const TaskTime& time, google::protobuf::Timestamp* out) {
  out->set_seconds(time.seconds);
  out->set_nanos(time.nanos);
}

const pb::Annotations& NoAnnotations() { return pb::Annotations::default_instance(); }

}  // namespace

std::string_view IdOf(Table table, const void* object) {
  if (table == Table::kTask) return AsTask(object).id;
  return WithType(table, object, [](const auto& m) -> std::string_view { return m.id(); });
}

std::uint64_t VersionOf(Table table, const void* object) {
  if (table == Table::kTask) return AsTask(object).version;
  return WithType(table, object, [](const auto& m) { return m.meta().version().index(); });
}

const pb::Annotations& AnnotationsOf(Table table, const void* object) {
  switch (table) {
    case Table::kTask: {
      const Task& task = AsTask(object);
      return task.extras ? task.extras->annotations : NoAnnotations();
    }
    case Table::kCluster:
      return As<pb::Cluster>(object).spec().annotations();
    case Table::kConfig:
      return As<pb::Config>(object).spec().annotations();
    case Table::kExtension:
      return As<pb::Extension>(object).annotations();
    case Table::kNetwork:
      return As<pb::Network>(object).spec().annotations();
    case Table::kNode:
      return As<pb::Node>(object).spec().annotations();
    case Table::kResource:
      return As<pb::Resource>(object).annotations();
    case Table::kSecret:
      return As<pb::Secret>(object).spec().annotations();
    case Table::kService:
      return As<pb::Service>(object).spec().annotations();
    case Table::kVolume:
      return As<pb::Volume>(object).spec().annotations();
  }
  return NoAnnotations();
}

void SetMeta(Table table, void* object, const Stamp& stamp) {
  if (table == Table::kTask) {
    Task& task = *static_cast<Task*>(object);
    task.version = stamp.version;
    if (!task.created_at.present) task.created_at = stamp.now;
    task.updated_at = stamp.now;
    return;
  }
  WithType(table, object, [&stamp](const auto& m) {
    // WithType reads; `object` itself is not const.
    pb::Meta& meta = *const_cast<std::remove_cvref_t<decltype(m)>&>(m).mutable_meta();
    meta.mutable_version()->set_index(stamp.version);
    if (!meta.has_created_at()) SetTime(stamp.now, meta.mutable_created_at());
    SetTime(stamp.now, meta.mutable_updated_at());
  });
}

bool HasUniqueNames(Table table) { return table != Table::kNode && table != Table::kTask; }

bool NameKey(Table table, const void* object, std::string& out) {
  if (table == Table::kTask) {
    out = base::ToLower(TaskName(AsTask(object)));
    return true;
  }
  if (table == Table::kNode) {
    const auto& node = As<pb::Node>(object);
    out = base::ToLower(node.description().hostname());
    return node.has_description();
  }
  out = base::ToLower(AnnotationsOf(table, object).name());
  return true;
}

Ref<Anchor> MakeAnchor(Table table, const void* object) {
  std::string name;
  const bool has_name = NameKey(table, object, name);
  return Anchor::Make(IdOf(table, object), has_name, name,
                      table == Table::kTask ? AsTask(object).slot : 0);
}

bool FitsAnchor(Table table, const void* object, const void* before, const Anchor& anchor) {
  if (table == Table::kTask) {
    const Task& is = AsTask(object);
    const Task& was = AsTask(before);
    if (is.slot != was.slot) return false;
    // These are what TaskName reads. Most changes leave them alone, and need not make the name.
    if (is.service_annotations == was.service_annotations && is.extras == was.extras &&
        (is.slot != 0 || is.node_id == was.node_id)) {
      return true;
    }
  }
  std::string name;
  const bool has_name = NameKey(table, object, name);
  return has_name == anchor.has_name && name == anchor.name();
}

int ActionField(Table table) {
  switch (table) {
    case Table::kNode:
      return 2;
    case Table::kService:
      return 3;
    case Table::kTask:
      return 4;
    case Table::kNetwork:
      return 5;
    case Table::kCluster:
      return 6;
    case Table::kSecret:
      return 7;
    case Table::kResource:
      return 8;
    case Table::kExtension:
      return 9;
    case Table::kConfig:
      return 10;
    case Table::kVolume:
      return 11;
  }
  return 0;
}

}  // namespace swarm::store
