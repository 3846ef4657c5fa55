#include "tasks/logs.h"

#include <re2/re2.h>
#include <limits>

#include "base/foreign_texts.h"
#include "cli/errors.h"
#include "manager/adapter.h"
#include "output/words.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/logbroker.calls.h"
#include "tasks/log_order.h"
#include "tasks/log_printer.h"
#include "tasks/task_names.h"

namespace swarm::ctl {
namespace {

constexpr const char* kMark = "\u276f ";

struct Style {
  bool prefix = true;
  bool times = false;
  bool details = false;
};

std::string DetailsText(const pb::LogMessage& message) {
  std::vector<std::string> pairs;
  for (const auto& attribute : message.attrs()) {
    pairs.push_back(attribute.key() + "=" + attribute.value());
  }
  return pairs.empty() ? "" : Join(pairs, ",") + " ";
}

// What stands before the text of a message.
std::string Beginning(Client& client, const pb::LogMessage& message, const Style& style) {
  std::string out;
  if (style.times) out += AbsoluteTime(message.timestamp()) + " ";
  if (style.prefix) {
    const std::string& id = message.context().task_id();
    const auto removed = task_output::Attached<task_output::RemovedTask>(message.context());
    out += (removed ? removed->name() + "." + id.substr(0, 12) : client.TaskName(id)) + "@" +
           client.NodeName(message.context().node_id()) + kMark;
  }
  if (style.details) out += DetailsText(message);
  return out;
}

// A flag or a \Q in one pattern must not reach the next.
std::string AnyOfPatterns(std::vector<std::string> patterns) {
  if (patterns.size() == 1) return patterns.front();
  for (std::string& pattern : patterns) {
    pattern.insert(0, "(?:");
    pattern += RE2(pattern + "\\E)", RE2::Quiet).ok() ? "\\E)" : ")";
  }
  return Join(patterns, "|");
}

Result<pb::LogSubscriptionOptions> Options(Invocation& run, task_output::LogQuery query) {
  pb::LogSubscriptionOptions out;
  out.set_follow(run.flags.Bool("follow"));
  const auto tail = ParseTail(run.flags.String("tail"));
  if (!tail.ok()) return run.Misused(tail.status().message());
  out.set_tail(*tail);
  if (run.flags.Given("since")) {
    auto since = ParseSince(run.flags.String("since"), run.now);
    if (!since.ok()) return run.Misused(since.status().message());
    *out.mutable_since() = std::move(*since);
  }
  if (run.flags.Given("until")) {
    if (out.follow()) return run.Misused("give either --until or --follow");
    const auto until = ParseUntil(run.flags.String("until"), run.now);
    if (!until.ok()) return run.Misused(until.status().message());
    if (until->seconds() < std::max<std::int64_t>(1, out.since().seconds())) {
      return run.Misused("--until means " + AbsoluteTime(*until) +
                         ", which is before --since; name the day, as in \"today 12:00\"");
    }
    query.set_until(ToWallTime(*until).time_since_epoch().count());
  }
  if (run.flags.Given("grep"))
    query.set_pattern((run.flags.Bool("ignore-case") ? "(?i)" : "") +
                      AnyOfPatterns(run.flags.Strings("grep")));
  // Nodes would take the tail before they filter, and earlier matches would be missing unnoticed.
  if (run.flags.Given("grep") && out.follow() && out.tail() < -1)
    return run.Misused(
        "with --grep and --follow, --tail must be 0 or all; --since 10m limits the earlier "
        "matches");
  task_output::Attach(query, &out);
  return out;
}

// The leader misses only the nodes of tasks that it still has.
void WarnOfUnsearchedNodes(Invocation& run) {
  const auto found = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
  if (!found.ok()) return;
  std::vector<std::string> names;
  for (const pb::Node& node : found->nodes()) {
    if (node.status().state() != pb::NodeStatus::READY)
      names.push_back(node.description().hostname());
  }
  if (!names.empty())
    run.Warn("nodes that are not ready are not searched: " + Shortened(Join(names, ", "), 200));
}

}  // namespace

Result<std::int64_t> ParseTail(const std::string& text) {
  if (text.empty() || text == "all") return 0;
  const auto lines = ParseUint(text, 10, 63);
  // One more, since -1 stands for no lines.
  if (lines.ok() && *lines < std::numeric_limits<std::int64_t>::max()) {
    return -static_cast<std::int64_t>(*lines) - 1;
  }
  return Status(Code::kInvalidArgument, "--tail must be a number of lines, or all: " + text);
}

std::vector<FlagSpec> LogFlags() {
  using K = FlagKind;
  return {
      {"follow", 'f', K::kBool, "", "Follow log output"},
      {.name = "tail",
       .shorthand = 'n',
       .default_text = "all",
       .help = "Show only the last lines of each replica, or the last matches of a search",
       .shorthand_needs_count = true},
      {"since", 0, K::kString, "",
       "Show only lines since a time: 10m, 2d, 03:10, yesterday, 2030-01-31 12:00"},
      {"until", 0, K::kString, "", "Show only lines until a time, in the formats of --since"},
      {"grep", 0, K::kRepeated, "", "Show only lines that match one of these regular expressions"},
      {"ignore-case", 'i', K::kBool, "", "Make --grep case-insensitive"},
      {"timestamps", 't', K::kBool, "", "Show the time of each line"},
      {"details", 0, K::kBool, "", "Show the attributes of each line"},
      {"raw", 0, K::kBool, "", "Show only the text, without task and node"}};
}

Status ShowLogs(Invocation& run, const pb::LogSelector& selector, task_output::LogQuery query) {
  const Style style{!run.flags.Bool("raw"), run.flags.Bool("timestamps"),
                    run.flags.Bool("details")};
  pb::SubscribeLogsRequest request;
  *request.mutable_selector() = selector;
  const bool by_name = !query.service_names().empty();
  pb::LogSubscriptionOptions& options = *request.mutable_options();
  SWARM_ASSIGN_OR_RETURN(options, Options(run, std::move(query)));
  SWARM_ASSIGN_OR_RETURN(const auto filter, task_output::LineFilter::From(options));
  const bool searches = filter.filters() && !options.follow();
  LogOrder order;
  if (searches || by_name) WarnOfUnsearchedNodes(run);
  if (searches) {
    // Nodes would take the tail before they filter.
    if (options.tail() < 0) order.KeepOnlyLast(static_cast<std::size_t>(-(options.tail() + 1)));
    options.clear_tail();
  }
  // Nodes send the tail of every task, also of those that were replaced long ago.
  const bool trims = options.tail() < -1 && selector.task_ids().empty();
  if (trims) order.KeepOnlyLastOfReplica(static_cast<std::size_t>(-(options.tail() + 1)));
  const Duration quiet = trims && !options.follow() ? Duration(kMostHistory) : kEndOfHistory;
  SWARM_ASSIGN_OR_RETURN(Answers answers,
                         run.client.Open(pb::Logs::kSubscribeLogs, std::move(request)));
  // Who follows wants to see what is new at once, once the history has been shown.
  const bool follow = run.flags.Bool("follow");
  TaskNames names(run.client, selector, follow && style.prefix);
  LogPrinter printer(run, {.beginning = [&run, &style](const pb::LogMessage& message) {
                       return Escaped(Beginning(run.client, message, style));
                     }});
  const auto print = [&] {
    const std::vector<pb::LogMessage> messages = order.Take();
    if (!messages.empty()) names.CatchUp();
    printer.Print(messages);
  };
  run.EndWithReader();
  const SteadyTime history_ends = run.environment.steady() + kMostHistory;
  bool live = false;
  bool first = true;
  for (;;) {
    if ((!searches && !answers.Wait(trims && first ? kMostHistory : quiet)) ||
        (follow && run.environment.steady() > history_ends)) {
      print();
      live = follow;
    }
    auto next = answers.Next();
    if (!next.ok() || !*next) print();
    if (!next.ok()) {
      if (by_name && next.status().code() == Code::kInvalidArgument)
        SWARM_RETURN_IF_ERROR(CheckLeaderHas(run.client, peers::kLogsOfRemovedServices));
      const std::string_view warning = foreign::WarningAtEndOfLogs(next.status().message());
      if (!warning.empty()) return {next.status().code(), std::string(warning)};
      return next.status().WithContext(first ? "failed to subscribe to logs"
                                             : "failed receiving stream message");
    }
    if (!*next && first && by_name && !searches)
      run.Warn("no node has retained logs of that service; use its full name, as in STACK_SERVICE");
    if (!*next) return Status::Ok();
    first = false;
    SWARM_ASSIGN_OR_RETURN(const auto batch, (*next)->As<pb::SubscribeLogsMessage>());
    for (pb::LogMessage message : batch->messages()) {
      if (task_output::IsWarning(message)) run.Warn(message.data());
      if (task_output::IsWarning(message) || !filter.Matches(message)) continue;
      // The other pieces of a long line need not match.
      if (run.flags.Given("grep") && !message.data().ends_with('\n'))
        *message.mutable_data() += '\n';
      TaskOfReplica task = trims ? names.ReplicaOf(message.context()) : TaskOfReplica();
      if (!order.Add(std::move(message), task)) print();
    }
    if (live) print();
  }
}

}  // namespace swarm::ctl
