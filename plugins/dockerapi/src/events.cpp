// /events: what changes in the cluster, a JSON object a line.
#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "answers.h"
#include "api.h"
#include "changes/changes.h"
#include "engine_events.h"
#include "event_lines.h"
#include "filters.h"
#include "joint.h"
#include "objects.h"
#include "pump.h"
#include "swarm/times.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::dockerapi {
namespace {

using changes::Change;

// The past is read from the log, in pieces, which other clients may hold up.
constexpr Duration kPastPatience = std::chrono::seconds(30);
constexpr Duration kLeastListening = std::chrono::seconds(2);
constexpr Duration kLongestListening = std::chrono::years(10);
// A client that comes to the end of its time so much later had fallen behind.
constexpr Duration kLate = std::chrono::seconds(2);

bool FitsFilters(const Filters& filters, const Change& object) {
  if (!filters.Fits("type", object.type) || !filters.Fits("event", object.action)) return false;
  if (!filters.Fits("scope", "swarm")) return false;
  for (const char* type : {"node", "service", "task", "network", "secret", "config"}) {
    if (!filters.Has(type)) continue;
    const bool same = object.type == type && (filters.Fits(type, object.id) ||
                                              filters.Fits(type, object.attributes.at("name")));
    if (!same) return false;
  }
  // What only engines tell of.
  return !filters.Has("container") && !filters.Has("image") && !filters.Has("volume") &&
         !filters.Has("plugin") && !filters.Has("daemon");
}

// What a client hears: first the past, if it asked for that, then what happens.
class Teller {
 public:
  struct Span {
    std::optional<WallTime> since;
    std::optional<WallTime> until;
  };

  Teller(Filters filters, Span span, const Clock& clock)
      : filters_(std::move(filters)),
        span_(span),
        clock_(clock),
        in_past_(span.since.has_value()) {}

  bool in_past() const { return in_past_; }

  // Nothing: that was all.
  std::optional<std::string> operator()(const pb::WatchMessage& message) {
    // The log says no more of what happened before now.
    if (message.events().empty() && std::exchange(in_past_, false)) {
      before_.clear();
      if (span_.until && *span_.until <= clock_.Now()) return std::nullopt;
    }
    std::string out;
    for (pb::WatchMessage::Event event : message.events()) {
      if (in_past_) Remember(&event);
      const WallTime when = in_past_ ? last_ : clock_.Now();
      const auto object = changes::Describe(event);
      const bool told =
          object && (!in_past_ || when >= *span_.since) && (!span_.until || when <= *span_.until);
      if (told && FitsFilters(filters_, *object)) out += EventLine(*object, when);
    }
    return out;
  }

 private:
  // The log has neither the time of a change nor what was before. The changed object has the time;
  // one that was removed does not, but the changes before it do.
  void Remember(pb::WatchMessage::Event* event) {
    const auto id_and_time = [this](const auto& object) {
      if (object.meta().has_updated_at()) {
        last_ = std::max(last_, ToWallTime(object.meta().updated_at()));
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
    auto [before, is_new] = before_.try_emplace(id, now);
    if (!is_new) {
      *event->mutable_old_object() = std::move(before->second);
      before->second = now;
    }
    if (event->action() == pb::WATCH_ACTION_REMOVE) {
      // The log names only its ID.
      if (event->has_old_object()) *event->mutable_object() = event->old_object();
      before_.erase(before);
    }
  }

  const Filters filters_;
  const Span span_;
  const Clock& clock_;
  bool in_past_;
  WallTime last_;
  std::map<std::string, pb::Object> before_;  // by ID, while in the past
};

Status Events(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string&) {
  const Request& request = exchange->request();
  SWARM_ASSIGN_OR_RETURN(Filters filters, Filters::Read(request.Query("filters"), {}));
  Teller::Span span;
  SWARM_ASSIGN_OR_RETURN(span.since, TimeOf(request, "since"));
  SWARM_ASSIGN_OR_RETURN(span.until, TimeOf(request, "until"));
  CallOptions options;
  if (span.until) {
    const WallTime now = api.clock.Now();
    const Duration left = std::max(*span.until, now) - now;
    // Up to a time that is over, only the past can be meant.
    if (left <= Duration::zero() && !span.since) span.since = WallTime();
    options.timeout = left <= Duration::zero()
                          ? kPastPatience
                          : std::clamp(left, kLeastListening, kLongestListening);
  }
  if (span.since) options.metadata.emplace("swarm-resume", "oldest");
  pb::WatchRequest watch;
  watch.set_include_old_object(true);
  for (const char* kind : {"node", "service", "task", "network", "secret", "config"}) {
    auto* entry = watch.add_entries();
    entry->set_kind(kind);
    entry->set_action(static_cast<pb::WatchActionKind>(
        pb::WATCH_ACTION_CREATE | pb::WATCH_ACTION_UPDATE | pb::WATCH_ACTION_REMOVE));
  }
  const bool lines = request.Header("accept").find("application/jsonl") != std::string_view::npos;
  const auto teller = std::make_shared<Teller>(std::move(filters), span, api.clock);
  const bool alone = !api.engines->own() && !api.engines->pooled();
  const std::shared_ptr<Exchange> answer = alone ? exchange : std::make_shared<Joint>(exchange, 2);
  const SteadyTime late = api.clock.SteadyNow() + options.timeout.value_or(Duration()) + kLate;
  const auto fail = [teller, late, &clock = api.clock, id = api.node.node_id,
                     name = api.node.hostname](Exchange& client, const Status& why) {
    const bool on_time = why.code() == Code::kDeadlineExceeded && clock.SteadyNow() < late;
    if (on_time && !teller->in_past()) return client.End();
    // A manager that stops only breaks the connection, as an engine does.
    if (why.code() != Code::kCancelled && why.code() != Code::kUnavailable) {
      client.Write(LossLine(id, name, why.message(), clock.Now()), [](bool) {});
    }
    client.Abort();
  };
  const Status begun = Stream<pb::WatchMessage>(
      api.manager, "Watch/Watch", std::move(watch), answer,
      lines ? "application/jsonl" : "application/json",
      {[teller](const pb::WatchMessage& message) { return (*teller)(message); }, fail}, options);
  if (begun.ok() && !alone) TellEvents(*api.engines, answer);
  return begun;
}

constexpr Route kOfEvents[] = {{"GET", "/events", "", nullptr, Events}};

}  // namespace

const Routes kEventRoutes = kOfEvents;

}  // namespace swarm::dockerapi
