#include "tasks/container_events.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "event_lines.h"
#include "json_message.h"
#include "swarm/streams.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {
namespace {

bool AsksForContainers(const Filters& filters) {
  if (filters.Has("type")) return filters.Fits("type", "container");
  constexpr const char* kOthers[] = {"node",   "service", "task",   "network", "secret",
                                     "config", "volume",  "plugin", "daemon"};
  return std::ranges::none_of(kOthers, [&filters](const char* key) { return filters.Has(key); });
}

// Returns the event's line, or "" if the client is not to see the event.
std::string ContainerEventLine(const Api& api, const Filters& filters, own_tasks::Event event) {
  if (!ShownTasks(api).Contains(event.task)) return "";
  const TaskContainer container =
      api.own.WithImage({std::make_shared<const pb::Task>(std::move(event.task)), nullptr});
  const std::string_view action = event.action;
  const WallTime when = event.time;
  const std::string& image = container.spec().image();
  auto attributes = container.Labels();
  attributes["name"] = container.Name();
  attributes["image"] = image;
  if (action == "die")
    attributes["exitCode"] = std::to_string(container.task->status().container().exit_code());
  if (action == "kill") attributes["signal"] = std::to_string(event.signal);
  const auto matches_container = [&container](const std::string& text) {
    return container.id().starts_with(text) || container.Name().starts_with(text);
  };
  const bool fits = (filters.Fits("event", action) ||
                     filters.Fits("event", action.substr(0, action.find(':')))) &&
                    filters.Fits("scope", "local") && filters.FitsLabels(attributes) &&
                    filters.Fits("image", image.substr(0, image.find('@'))) &&
                    (!filters.Has("container") ||
                     std::ranges::any_of(filters.Of("container"), matches_container));
  if (!fits) return "";

  std::string line;
  {
    ObjectWriter out(line);
    // Older clients read the next three fields.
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

std::string OwnEventLines(const Api& api, const EventQuery& query, own_tasks::Events& read,
                          bool replaying) {
  std::string lines;
  if (ShowsAllNodes(api)) return lines;
  // When replaying the past, dropped events matter only if `since` asks for them.
  const bool missed = !replaying || (query.since && !read.events.empty() &&
                                     *query.since < read.events.front().time);
  if (const auto node = api.own.node(); node && read.lost && missed) {
    lines = LossLine(node->id(), node->description().hostname(),
                     "the node no longer has these events of its containers", api.clock.Now());
  }
  for (own_tasks::Event& event : read.events) {
    if ((replaying && event.time < query.since) || (query.until && event.time > query.until))
      continue;
    lines += ContainerEventLine(api, query.filters, std::move(event));
  }
  return lines;
}

}  // namespace

std::string ContainerEventLines(Api& api, const Filters& filters,
                                const pb::WatchMessage::Event& event, WallTime when) {
  if (!event.object().has_task() || !AsksForContainers(filters)) return "";
  const pb::Task& task = event.object().task();
  const bool removed = event.action() == pb::WATCH_ACTION_REMOVE;
  const pb::TaskState before = (removed ? task : event.old_object().task()).status().state();
  const pb::TaskState state = task.status().state();
  const bool runs = !removed && state == pb::RUNNING;
  // Managers never see a task as running if it exits at once, or before it is healthy. Such a task
  // gets both `start` and `die` now.
  const bool ended_before_running = event.has_old_object() && before < pb::RUNNING &&
                                    (state == pb::COMPLETE || state == pb::FAILED);
  if ((!ended_before_running && runs == (before == pb::RUNNING)) || !ShowsAllNodes(api)) return "";
  std::string lines;
  if (runs || ended_before_running) lines = ContainerEventLine(api, filters, {"start", when, task});
  if (!runs) lines += ContainerEventLine(api, filters, {"die", when, task});
  return lines;
}

Async<Status> WriteOwnEvents(Api& api, Exchange& client, EventQuery query) {
  if (!AsksAgent(api) || !AsksForContainers(query.filters)) co_return Status::Ok();
  const WallTime until = query.until.value_or(WallTime::max());
  bool replaying = query.since || until <= api.clock.Now();
  for (std::uint64_t next = replaying ? 0 : UINT64_MAX;;) {
    const Future<bool> new_events;
    const auto wake = [done = new_events.Callback()] { done(true); };
    const std::shared_ptr<void> watch = api.own.tasks->Watch(wake);
    const WallTime now = api.clock.Now();
    own_tasks::Events read = api.own.tasks->ReadEvents(next);
    next = read.next;
    if (read.events.empty()) {
      if (until <= now) co_return Status::Ok();
      replaying = query.since > now;
      const auto timer =
          api.scope.loop()->After(std::min<Duration>(until - now, std::chrono::hours(1)), wake);
      (void)co_await new_events;
    } else if (std::string lines = OwnEventLines(api, query, read, replaying); !lines.empty()) {
      const bool written = co_await WritePiece(client, std::move(lines));
      if (!written) co_return Status::Ok();
    }
  }
}

}  // namespace swarm::dockerapi
