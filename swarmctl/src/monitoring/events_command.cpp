// swarmctl events.

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "base/json.h"
#include "changes/changes.h"
#include "cli/command.h"
#include "cli/filters.h"
#include "cli/registration.h"
#include "convert/stack.h"
#include "manager/feed.h"
#include "output/listing.h"
#include "stacks/short_names.h"
#include "swarm/times.h"
#include "tasks/logs.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

constexpr Duration kEventWatchInterval = 50ms;
// The poll interval for a manager that does not support Watch.
constexpr Duration kEventPollInterval = 1s;
// How long an unreachable manager is tolerated. It may be electing a leader, or restarting.
constexpr Duration kMaxManagerOutage = 1min;

struct Span {
  std::optional<WallTime> since;
  std::optional<WallTime> until;
};

Result<std::optional<WallTime>> TimeOf(Invocation& run, const std::string& flag,
                                       decltype(&ParseSince) parse) {
  if (!run.flags.Given(flag)) return std::optional<WallTime>();
  const auto time = parse(run.flags.String(flag), run.now);
  if (!time.ok()) return run.Misused(time.status().message());
  return std::optional<WallTime>(ToWallTime(*time));
}

Result<Span> SpanOf(Invocation& run) {
  Span out;
  SWARM_ASSIGN_OR_RETURN(out.since, TimeOf(run, "since", ParseSince));
  SWARM_ASSIGN_OR_RETURN(out.until, TimeOf(run, "until", ParseUntil));
  // If --until is in the past and --since is missing, the user must want past events.
  if (out.until && *out.until <= run.now && !out.since) out.since = WallTime();
  return out;
}

// The parsed --filter flags. Several values for one key are alternatives.
class EventFilter {
 public:
  Status Read(Invocation& run) {
    std::vector<FilterKey> keys;
    for (const char* key : {"type", "event", "id", "name", "service", "node"}) {
      keys.push_back({key, [this, key](const std::string& value) {
                        wanted_[key].push_back(ToLower(value));
                        return Status::Ok();
                      }});
    }
    SWARM_RETURN_IF_ERROR(ReadFilters(run, keys));
    AddNamesInProject(run);
    return Status::Ok();
  }

  bool Fits(const changes::Change& change, Client& client) const {
    const auto& a = change.attributes;
    const auto attribute = [&a](const char* name) {
      const auto found = a.find(name);
      return found == a.end() ? "" : found->second;
    };
    const std::string name = attribute("name");
    // A filter for a service or a node also matches its tasks.
    const auto own = [&](const char* type) {
      return change.type == type ? std::vector{name, change.id} : std::vector<std::string>();
    };
    auto service = own("service");
    auto node = own("node");
    if (change.type == "task") {
      service = {attribute("service"), attribute("serviceid")};
      if (wanted_.contains("node"))
        node = {client.NodeName(attribute("nodeid")), attribute("nodeid")};
    }
    return Has("type", {change.type}) && Has("event", {change.action}) && Has("id", {change.id}) &&
           Has("name", {name}) && Has("service", service) && Has("node", node);
  }

 private:
  // Asks no manager, because a service may have been removed, or not be deployed yet.
  void AddNamesInProject(Invocation& run) {
    if (!wanted_.contains("service") && !wanted_.contains("name")) return;
    const auto stack = StackOfProject(run);
    if (!stack.ok()) return;
    for (auto& [key, values] : wanted_) {
      if (key != "service" && key != "name") continue;
      for (const std::string& value : std::vector(values)) {
        // A name may be that of a task, such as "web.1", whose dot stays.
        values.push_back(
            ToLower(key == "name" ? *stack + "_" + value : convert::ServiceName(*stack, value)));
      }
    }
  }

  bool Has(const std::string& key, const std::vector<std::string>& values) const {
    const auto wanted = wanted_.find(key);
    if (wanted == wanted_.end()) return true;
    return std::any_of(values.begin(), values.end(), [&wanted](const std::string& value) {
      const auto& all = wanted->second;
      return std::find(all.begin(), all.end(), ToLower(value)) != all.end();
    });
  }

  std::map<std::string, std::vector<std::string>> wanted_;
};

// Returns the change in the format of Docker's /events.
nlohmann::json JsonOf(const changes::Change& change, WallTime at) {
  const auto nanos = at.time_since_epoch().count();
  return {{"Type", change.type},
          {"Action", change.action},
          {"Actor", {{"ID", change.id}, {"Attributes", change.attributes}}},
          {"scope", "swarm"},
          {"time", nanos / 1'000'000'000},
          {"timeNano", nanos}};
}

// "TIME service update ID (name=web, replicas.new=3, replicas.old=1)"
std::string LineOf(const changes::Change& change, WallTime at) {
  google::protobuf::Timestamp time;
  SetTimestamp(at, &time);
  return AbsoluteTime(time) + " " + change.type + " " + change.action + " " + change.id + " (" +
         Escaped(PairText(change.attributes, ", ")) + ")";
}

// For a terminal, without ids: "TIME task update web.1 (node=n1, state=starting->running)".
std::string ShortLineOf(changes::Change change, WallTime at) {
  auto& attributes = change.attributes;
  std::string name = attributes["name"].empty() ? change.id : attributes["name"];
  // The tasks of a global service are named after their nodes.
  if (attributes.contains("node") && name == attributes["service"] + "." + attributes["nodeid"]) {
    name = attributes["service"] + "." + attributes["node"];
    attributes.erase("node");
  }
  for (const char* key : {"name", "nodeid", "service", "serviceid"}) attributes.erase(key);
  std::map<std::string, std::string> shown;
  for (const auto& [key, value] : attributes) {
    std::string& text = shown[key.substr(0, key.find('.'))];
    // The keys are sorted, so "x.new" comes first. Prepend the value of "x.old" to get "old->new".
    text.insert(0, key.ends_with(".old") ? value + "->" : value);
  }
  google::protobuf::Timestamp time;
  SetTimestamp(at, &time);
  time.clear_nanos();
  return Escaped(AbsoluteTime(time) + " " + change.type + " " + change.action + " " + name +
                 (shown.empty() ? "" : " (" + PairText(shown, ", ") + ")"));
}

class EventPrinter {
 public:
  EventPrinter(Invocation& run, Span span, EventFilter filter)
      : run_(run), span_(span), filter_(std::move(filter)), format_(run.flags.String("format")) {}

  // Prints the change if it matches. Returns false once the time of --until has passed.
  Result<bool> PrintIfMatching(const Feed::Change& change) {
    if (span_.until && change.at > *span_.until) return false;
    if (span_.since && change.at < *span_.since) return true;
    auto described = changes::Describe(change.event);
    if (!described || !filter_.Fits(*described, run_.client)) return true;
    if (auto& attributes = described->attributes; attributes.contains("nodeid")) {
      attributes["node"] = run_.client.NodeName(attributes.at("nodeid"));
    }
    SWARM_RETURN_IF_ERROR(Print(*described, change.at));
    return true;
  }
  bool IsOver(WallTime now) const { return span_.until && now >= *span_.until; }

 private:
  Status Print(const changes::Change& change, WallTime at) {
    if (format_ == "text") {
      run_.out += (run_.Width() == 0 ? LineOf(change, at) : ShortLineOf(change, at)) + "\n";
    } else if (format_ == "json") {
      run_.out += base::WriteJson(JsonOf(change, at)) + "\n";
    } else {
      SWARM_ASSIGN_OR_RETURN(const std::string line, Render(format_, JsonOf(change, at)));
      PrintRendered(run_, line);
    }
    return Status::Ok();
  }

  Invocation& run_;
  const Span span_;
  const EventFilter filter_;
  const std::string format_;
};

// Tolerates an unreachable manager for a while, because it may come back.
class OutageTolerance {
 public:
  explicit OutageTolerance(Invocation& run) : run_(run) {}

  Status TolerateError(const Status& error) {
    if (error.code() != Code::kUnavailable || !has_answered_) return error;
    const SteadyTime now = run_.environment.steady();
    if (!unreachable_since_) {
      unreachable_since_ = now;
      run_.err += "Warning: no manager answers; waiting for one\n";
    }
    return now - *unreachable_since_ > kMaxManagerOutage ? error : Status::Ok();
  }
  // Call it after each successful poll. It ends the current outage, and warns if events may have
  // been lost. `anew` is Feed::News::anew.
  void Reset(bool anew) {
    if (has_answered_ && anew) run_.err += "Warning: some events before this one may be missing\n";
    has_answered_ = true;
    unreachable_since_.reset();
  }

 private:
  Invocation& run_;
  bool has_answered_ = false;
  std::optional<SteadyTime> unreachable_since_;
};

Status Events(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("events"));
  SWARM_RETURN_IF_ERROR(ReadForm(run).status());
  SWARM_ASSIGN_OR_RETURN(const Span span, SpanOf(run));
  EventFilter filter;
  SWARM_RETURN_IF_ERROR(filter.Read(run));
  Feed feed(run.client,
            {{"node", "service", "task", "network", "secret", "config", "volume"},
             false,
             span.since.has_value()},
            run.environment.now);
  EventPrinter printer(run, span, std::move(filter));
  OutageTolerance outage(run);
  run.EndWithReader();
  for (;;) {
    const WallTime began = run.environment.now();
    const auto news = feed.Take();
    if (news.ok()) {
      outage.Reset(news->anew);
      for (const Feed::Change& change : news->changes) {
        SWARM_ASSIGN_OR_RETURN(const bool more, printer.PrintIfMatching(change));
        if (!more) return Status::Ok();
      }
    } else {
      SWARM_RETURN_IF_ERROR(outage.TolerateError(news.status()));
    }
    if (printer.IsOver(began)) return Status::Ok();
    run.Flush();
    if (!run.environment.pause(feed.listens() ? kEventWatchInterval : kEventPollInterval))
      return Status::Ok();
  }
}

constexpr const char* kAbout =
    "Runs until you interrupt it, or until the time given with --until. For tasks, only changes\n"
    "of state are shown. Past events go back as far as the manager's log; a Docker Engine shows\n"
    "only new events.";

Command EventsCommand() {
  std::vector<FlagSpec> flags = ListFlags("type, event, id, name, service, node");
  std::erase_if(flags, [](const FlagSpec& f) { return f.name == "quiet" || f.name == "no-trunc"; });
  flags.push_back(
      {"no-trunc", 0, FlagKind::kBool, "", "Show IDs and exact times, even on a terminal"});
  flags.push_back(
      {"since", 0, FlagKind::kString, "",
       "Show events since a time (2030-01-31T12:00:00Z) or a duration before now (10m)"});
  flags.push_back(
      {"until", 0, FlagKind::kString, "", "Stop at this time, or after this duration (5s)"});
  return {"events", {}, "", "Stream the cluster's events", flags, {}, Events, Completes::kNothing,
          kAbout};
}

const RegisteredCommand kEventsCommand(EventsCommand);

}  // namespace
}  // namespace swarm::ctl
