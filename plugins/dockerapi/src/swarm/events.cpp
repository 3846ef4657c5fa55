// The route /events: the changes of the cluster, containers and engines, one JSON object a line.
#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "changes/changes.h"
#include "engines/engine_api.h"
#include "event_lines.h"
#include "swarm/routes.h"
#include "swarm/streams.h"
#include "swarm/times.h"
#include "swarmkit/v1/watch.calls.h"
#include "tasks/container_events.h"

namespace swarm::dockerapi {
namespace {

// The time allowed for replaying past events. They are read from the Raft log in pieces, and other
// clients may delay the reading.
constexpr Duration kReplayTimeout = std::chrono::seconds(30);
constexpr Duration kShortestWatch = std::chrono::seconds(2);
constexpr Duration kLongestWatch = std::chrono::years(10);
// If a watch's timeout is noticed this much too late, the client has fallen behind and lost events.
constexpr Duration kAllowedWatchLag = std::chrono::seconds(2);
constexpr Duration kRolePollInterval = std::chrono::milliseconds(250);
constexpr const char* kEventTypes[] = {"node", "service", "task", "network", "secret", "config"};

bool FitsChange(const Filters& filters, const changes::Change& change) {
  if (!filters.Fits("type", change.type) || !filters.Fits("event", change.action)) return false;
  // Docker compares `label` with the event's attributes, which for swarm objects are not labels.
  if (!filters.Fits("scope", "swarm") || !filters.FitsLabels(change.attributes)) return false;
  for (const char* type : kEventTypes) {
    if (!filters.Has(type)) continue;
    const bool same = change.type == type && (filters.Fits(type, change.id) ||
                                              filters.Fits(type, change.attributes.at("name")));
    if (!same) return false;
  }
  // Only engine events can match these filters.
  return !filters.Has("container") && !filters.Has("image") && !filters.Has("volume") &&
         !filters.Has("plugin") && !filters.Has("daemon");
}

Result<EventQuery> ReadEventQuery(const Request& request) {
  EventQuery query;
  SWARM_ASSIGN_OR_RETURN(query.filters, Filters::Read(request.Query("filters"), {}));
  SWARM_ASSIGN_OR_RETURN(query.since, QueryTime(request, "since"));
  SWARM_ASSIGN_OR_RETURN(query.until, QueryTime(request, "until"));
  return query;
}

// Formats watch messages as event lines: first the past events, if requested, then new changes.
class EventFormatter {
 public:
  EventFormatter(const EventQuery& query, Api& api)
      : query_(query), api_(api), clock_(api.clock), replaying_(query.since.has_value()) {}

  bool replaying() const { return replaying_; }

  // Returns nothing once the client has all that it asked for.
  std::optional<std::string> Format(const pb::WatchMessage& message) {
    // An empty message follows the last past event.
    if (message.events().empty() && std::exchange(replaying_, false)) {
      previous_objects_.clear();
      if (query_.until && *query_.until <= clock_.Now()) return std::nullopt;
    }
    std::string out;
    for (pb::WatchMessage::Event event : message.events()) {
      if (replaying_) CompletePastEvent(&event);
      const WallTime when = replaying_ ? last_event_time_ : clock_.Now();
      const auto object = changes::Describe(event);
      if ((replaying_ && when < *query_.since) || (query_.until && when > *query_.until)) continue;
      if (object && FitsChange(query_.filters, *object)) out += EventLine(*object, when);
      out += ContainerEventLines(api_, query_.filters, event, when);
    }
    return out;
  }

 private:
  // Completes a past event. The log has neither the time of a change nor the previous object. The
  // time is taken from the changed object, or for a removal from the changes before it.
  void CompletePastEvent(pb::WatchMessage::Event* event) {
    const auto id_and_time = [this](const auto& object) {
      if (object.meta().has_updated_at()) {
        last_event_time_ = std::max(last_event_time_, ToWallTime(object.meta().updated_at()));
      }
      return object.id();
    };
    const pb::Object& now = event->object();
    const std::string id = now.has_node()      ? id_and_time(now.node())
                           : now.has_service() ? id_and_time(now.service())
                           : now.has_task()    ? id_and_time(now.task())
                           : now.has_network() ? id_and_time(now.network())
                           : now.has_secret()  ? id_and_time(now.secret())
                                               : id_and_time(now.config());
    auto [before, is_new] = previous_objects_.try_emplace(id, now);
    if (!is_new) {
      *event->mutable_old_object() = std::move(before->second);
      before->second = now;
    }
    if (event->action() == pb::WATCH_ACTION_REMOVE) {
      // The log has only the ID of a removed object.
      if (event->has_old_object()) *event->mutable_object() = event->old_object();
      previous_objects_.erase(before);
    }
  }

  const EventQuery& query_;
  Api& api_;
  const Clock& clock_;
  bool replaying_;
  WallTime last_event_time_;
  // The latest version of each object by ID, while past events are replayed.
  std::map<std::string, pb::Object> previous_objects_;
};

Result<TypedStream<pb::WatchRequest, pb::WatchMessage>> OpenWatch(Manager& manager, bool with_past,
                                                                  std::optional<Duration> timeout) {
  CallOptions options;
  options.timeout = timeout;
  if (with_past) options.metadata.emplace("swarm-resume", "oldest");
  pb::WatchRequest watch;
  watch.set_include_old_object(true);
  for (const char* type : kEventTypes) {
    auto* entry = watch.add_entries();
    entry->set_kind(type);
    entry->set_action(static_cast<pb::WatchActionKind>(
        pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
  }
  return manager.Open(pb::Watch::kWatch, std::move(watch), std::move(options));
}

Async<Status> WriteClusterEvents(Api& api, Exchange& client, EventQuery& query) {
  std::optional<Duration> timeout;
  const WallTime now = api.clock.Now();
  if (query.until && *query.until > now) {
    timeout = std::clamp(*query.until - now, kShortestWatch, kLongestWatch);
  } else if (query.until) {
    // If `until` has already passed, the client can only want past events.
    query.since = query.since.value_or(WallTime());
    timeout = kReplayTimeout;
  }
  const SteadyTime late = api.clock.SteadyNow() + timeout.value_or(Duration()) + kAllowedWatchLag;
  SWARM_CO_ASSIGN_OR_RETURN(const auto watch,
                            OpenWatch(api.manager, query.since.has_value(), timeout));
  EventFormatter formatter(query, api);
  Status failure;
  for (;;) {
    const auto message = co_await ReadNext(watch);
    failure = message.status();
    if (!message.ok()) break;
    if (!*message) co_return Status::Ok();
    std::optional<std::string> lines = formatter.Format(**message);
    if (!lines) co_return Status::Ok();
    if (lines->empty()) continue;
    const bool written = co_await WritePiece(client, *std::move(lines));
    if (!written) co_return Status::Ok();
  }
  const bool on_time = failure.code() == Code::kDeadlineExceeded && api.clock.SteadyNow() < late;
  if (on_time && !formatter.replaying()) co_return Status::Ok();
  // If the manager stops, just break the connection as an engine does. Report other failures.
  if (failure.code() != Code::kCancelled && failure.code() != Code::kUnavailable) {
    const NodeInfo& self = api.manager.self();
    client.Write(LossLine(self.node_id, self.hostname, failure.message(), api.clock.Now()),
                 [](bool) {});
  }
  co_return failure;
}

Async<Status> WriteAllEvents(Api& api, const Call& call, EventQuery& query) {
  const Future<Status> engines_done;
  const auto writing = WriteEngineEvents(api.engines, call.exchange, engines_done.Callback());
  Async<Status> own = WriteOwnEvents(api, *call.exchange, query);
  own.Start(api.scope);
  // If the node becomes a manager, the client gets the cluster's events from then on.
  const bool has_since = query.since.has_value();
  while (!api.manager.active()) {
    const WallTime now = api.clock.Now();
    if (query.until && *query.until <= now) break;
    if (!has_since) query.since = now;
    SWARM_CO_RETURN_IF_ERROR(co_await Pause(api.scope, kRolePollInterval));
  }
  if (api.manager.active()) {
    SWARM_CO_RETURN_IF_ERROR(co_await WriteClusterEvents(api, *call.exchange, query));
  }
  if (!query.until) co_return Status::Ok();
  SWARM_CO_RETURN_IF_ERROR(co_await own);
  co_return co_await engines_done;
}

AsyncResponse StreamEvents(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(EventQuery query, ReadEventQuery(call.request));
  std::string type = "application/jsonl";
  if (call.request.Header("accept").find(type) == std::string_view::npos) type = "application/json";
  Async<Status> writer = WriteAllEvents(api, call, query);
  co_return co_await StreamResponse(api, call, type, std::move(writer));
}

}  // namespace

Routes EventRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/events", StreamEvents, Needs::kAnyNode}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
