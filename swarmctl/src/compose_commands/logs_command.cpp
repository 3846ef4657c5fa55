// swarmctl compose logs.
#include <fmt/core.h>

#include <algorithm>

#include "cli/times.h"
#include "compose_commands/container_logs.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "output/words.h"
#include "tasks/logs.h"

namespace swarm::ctl {
namespace {

Result<ContainerLogs::Options> ContainerLogOptions(Invocation& run) {
  ContainerLogs::Options out{.follow = run.flags.Bool("follow"),
                             .prefix = !run.flags.Bool("no-log-prefix"),
                             .colour = !run.flags.Bool("no-color"),
                             .timestamps = run.flags.Bool("timestamps"),
                             .index = run.flags.Uint("index")};
  if (out.index != 0 && run.arguments.size() != 1)
    return run.Misused("--index requires one service to be selected");
  // Docker takes a negative number for "all".
  const std::string tail = run.flags.String("tail");
  SWARM_ASSIGN_OR_RETURN(out.tail, ParseTail(tail.starts_with('-') ? "all" : tail));
  if (!run.flags.String("since").empty()) {
    SWARM_ASSIGN_OR_RETURN(const auto since, ParseSince(run.flags.String("since"), run.now));
    out.since = ToWallTime(since);
  }
  if (!run.flags.String("until").empty()) {
    SWARM_ASSIGN_OR_RETURN(const auto until, ParseUntil(run.flags.String("until"), run.now));
    out.until = ToWallTime(until);
  }
  return out;
}

Status ComposeLogs(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const ContainerLogs::Options options, ContainerLogOptions(run));
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, run.arguments));
  if (options.index != 0) {
    SWARM_ASSIGN_OR_RETURN(const auto containers, ListContainers(run.client, selection.services));
    if (!std::ranges::contains(containers, options.index, &ComposeContainer::number)) {
      return {Code::kNotFound, fmt::format("service \"{}\" is not running container #{}",
                                           run.arguments[0], options.index)};
    }
  }
  ContainerLogs logs(run, selection.services, options);
  while (!logs.ended()) SWARM_RETURN_IF_ERROR(logs.Step().status());
  return Status::Ok();
}

Command ComposeLogsCommand() {
  using K = FlagKind;
  std::vector<FlagSpec> flags = {
      {"follow", 'f', K::kBool, "", "Follow the output"},
      {"index", 0, K::kUint, "", "Show only the replica with this number"},
      {"no-color", 0, K::kBool, "", "Do not colour the prefixes"},
      {"no-log-prefix", 0, K::kBool, "", "Do not begin each line with the container's name"},
      {"since", 0, K::kString, "", "Show only lines since a time, such as 42m or 2030-01-31T12:00"},
      {"until", 0, K::kString, "", "Show only lines until a time, in the formats of --since"},
      {"tail", 'n', K::kString, "all", "Show only the last lines of each container"},
      {"timestamps", 't', K::kBool, "", "Show the time of each line"}};
  AllowEmpty({"since", "until"}, &flags);
  Command out{"logs", {}, "[SERVICE...]", "Show the output of the containers",
              flags,  {}, ComposeLogs};
  out.about = "`swarmctl stack logs` also shows the logs of earlier releases, and searches them.";
  return out;
}

const RegisteredCommand kComposeLogs(ComposeLogsCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
