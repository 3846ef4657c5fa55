#include "watch_message.h"

#include <memory>
#include <utility>

#include "cluster_redaction.h"
#include "secret_redaction.h"
#include "stored_object.h"
#include "swarmkit/v1/watch.pb.h"
#include "watch_selector.h"

namespace swarm::controlapi {
namespace {

// The message is on an arena: its parts are never destroyed one by one, so they may point at the
// store's objects, which `events` keeps alive. Neither the message nor these objects ever change.
struct WatchMessageOwner {
  google::protobuf::Arena arena;
  std::vector<Event> events;
};

// Returns a copy of the task without the parts that it shares with other tasks.
Task OwnParts(const Task& task) {
  Task own = task;
  own.spec = nullptr;
  own.service_annotations = nullptr;
  own.endpoint = nullptr;
  return own;
}

void SetWatchObject(const Task& task, pb::Object* object) {
  pb::Task* out = object->mutable_task();
  TaskToProto(OwnParts(task), out);
  if (task.spec) {
    out->unsafe_arena_set_allocated_spec(const_cast<pb::TaskSpec*>(task.spec.get()));
  }
  if (task.service_annotations) {
    out->unsafe_arena_set_allocated_service_annotations(
        const_cast<pb::Annotations*>(task.service_annotations.get()));
  }
  if (task.endpoint) {
    out->unsafe_arena_set_allocated_endpoint(const_cast<pb::Endpoint*>(task.endpoint.get()));
  }
}
void SetWatchObject(const pb::Cluster& cluster, pb::Object* out) {
  *out->mutable_cluster() = std::move(*Redact(cluster));
}
void SetWatchObject(const pb::Secret& secret, pb::Object* out) {
  *out->mutable_secret() = std::move(*Redact(secret));
}
void SetWatchObject(const pb::Config& config, pb::Object* out) {
  out->unsafe_arena_set_allocated_config(const_cast<pb::Config*>(&config));
}
void SetWatchObject(const pb::Extension& extension, pb::Object* out) {
  out->unsafe_arena_set_allocated_extension(const_cast<pb::Extension*>(&extension));
}
void SetWatchObject(const pb::Network& network, pb::Object* out) {
  out->unsafe_arena_set_allocated_network(const_cast<pb::Network*>(&network));
}
void SetWatchObject(const pb::Node& node, pb::Object* out) {
  out->unsafe_arena_set_allocated_node(const_cast<pb::Node*>(&node));
}
void SetWatchObject(const pb::Resource& resource, pb::Object* out) {
  out->unsafe_arena_set_allocated_resource(const_cast<pb::Resource*>(&resource));
}
void SetWatchObject(const pb::Service& service, pb::Object* out) {
  out->unsafe_arena_set_allocated_service(const_cast<pb::Service*>(&service));
}
void SetWatchObject(const pb::Volume& volume, pb::Object* out) {
  out->unsafe_arena_set_allocated_volume(const_cast<pb::Volume*>(&volume));
}

void SetObjectOrTask(Table table, const MessagePtr& object, const TaskPtr& task, pb::Object* out) {
  if (table == Table::kTask) return SetWatchObject(*task, out);
  WithType(table, *object, [out](const auto& typed) { SetWatchObject(typed, out); });
}

}  // namespace

Payload WatchMessageOf(std::vector<Event> events, std::optional<Index> version, bool with_old) {
  auto owner = std::make_shared<WatchMessageOwner>();
  owner->events = std::move(events);
  auto* message = google::protobuf::Arena::CreateMessage<pb::WatchMessage>(&owner->arena);
  message->mutable_events()->Reserve(static_cast<int>(owner->events.size()));
  for (const Event& event : owner->events) {
    auto* shown = message->add_events();
    shown->set_action(ActionOf(event.change));
    SetObjectOrTask(event.table, event.object, event.task, shown->mutable_object());
    if (with_old && (event.old_object || event.old_task)) {
      SetObjectOrTask(event.table, event.old_object, event.old_task, shown->mutable_old_object());
    }
  }
  if (version) message->mutable_version()->set_index(version->value());
  return Payload::FromMessage(std::shared_ptr<const google::protobuf::Message>(owner, message));
}

}  // namespace swarm::controlapi
