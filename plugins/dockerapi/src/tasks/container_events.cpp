#include "tasks/container_events.h"

#include <algorithm>
#include <chrono>

#include "json_message.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {

std::string ContainerEventLine(Api& api, const Filters& filters,
                               const pb::WatchMessage::Event& event, WallTime when) {
  if (!filters.Of("type").contains("container") || !event.object().has_task()) return "";
  const pb::Task& task = event.object().task();
  const bool removed = event.action() == pb::WATCH_ACTION_REMOVE;
  const bool ran = (removed ? task : event.old_object().task()).status().state() == pb::RUNNING;
  const bool runs = !removed && task.status().state() == pb::RUNNING;
  if (ran == runs || !ShownTasks(api).Contains(task)) return "";

  const TaskContainer container{std::make_shared<const pb::Task>(task), nullptr};
  const char* action = runs ? "start" : "die";
  const std::string& image = container.spec().image();
  auto attributes = container.Labels();
  attributes["name"] = container.Name();
  attributes["image"] = image;
  if (!runs) attributes["exitCode"] = std::to_string(task.status().container().exit_code());
  const auto names_it = [&container](const std::string& text) {
    return container.id().starts_with(text) || container.Name().starts_with(text);
  };
  const bool fits =
      filters.Fits("event", action) && filters.Fits("scope", "local") &&
      filters.FitsLabels(attributes) && filters.Fits("image", image.substr(0, image.find('@'))) &&
      (!filters.Has("container") || std::ranges::any_of(filters.Of("container"), names_it));
  if (!fits) return "";

  std::string line;
  {
    ObjectWriter out(line);
    // Older clients read these three.
    out.Text("status", action);
    out.Text("id", container.id());
    out.Text("from", image);
    out.Text("Type", "container");
    out.Text("Action", action);
    {
      ObjectWriter actor(out.Key("Actor"));
      actor.Text("ID", container.id());
      actor.Texts("Attributes", attributes);
    }
    out.Text("scope", "local");
    out.Key("time") += std::to_string(when.time_since_epoch() / std::chrono::seconds(1));
    out.Key("timeNano") += std::to_string(when.time_since_epoch() / std::chrono::nanoseconds(1));
  }
  return line + "\n";
}

}  // namespace swarm::dockerapi
