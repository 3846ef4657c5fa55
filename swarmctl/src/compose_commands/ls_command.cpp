// swarmctl compose ls.
#include <fmt/core.h>
#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/json.h"
#include "compose_commands/containers.h"
#include "compose_commands/group.h"
#include "compose_commands/list_format.h"
#include "output/table.h"
#include "output/words.h"
#include "stacks/cluster_state.h"

namespace swarm::ctl {
namespace {

struct ListedProject {
  std::map<std::string_view, int> containers;  // by state
  std::set<std::string> files;

  // Returns a text such as "exited(1), running(3)".
  std::string StatusText() const {
    std::vector<std::string> parts;
    parts.reserve(containers.size());
    for (const auto& [state, count] : containers)
      parts.push_back(fmt::format("{}({})", state, count));
    return Join(parts, ", ");
  }
  std::string FilesText() const { return Join(std::vector(files.begin(), files.end()), ","); }
};

Result<std::vector<pb::Service>> ServicesOfWantedProjects(Invocation& run) {
  std::vector<std::string> patterns;
  for (const std::string& filter : run.flags.Strings("filter")) {
    if (!filter.starts_with("name="))
      return run.Misused("invalid filter '" + Escaped(filter) + "'; the only filter is name=NAME");
    patterns.push_back(filter.substr(filter.find('=') + 1));
  }
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(run.client));
  std::vector<pb::Service> out;
  for (const pb::Service& service : all.services()) {
    const std::string& stack = model::StackOf(service);
    const auto matches = [&stack](const std::string& pattern) {
      return RE2::PartialMatch(stack, RE2(pattern, RE2::Quiet));
    };
    if (!stack.empty() && (patterns.empty() || std::ranges::any_of(patterns, matches)))
      out.push_back(service);
  }
  return out;
}

Status ComposeLs(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const bool as_json, WantsJson(run));
  SWARM_ASSIGN_OR_RETURN(const std::vector<pb::Service> services, ServicesOfWantedProjects(run));
  SWARM_ASSIGN_OR_RETURN(const auto containers, ListContainers(run.client, services));
  std::map<std::string, ListedProject> projects;
  for (const ComposeContainer& one : containers) {
    if (!one.IsUp() && !run.flags.Bool("all")) continue;
    ListedProject& project = projects[model::StackOf(*one.service)];
    ++project.containers[one.StateWord()];
    // The label's value is "FILE#MARKS".
    const std::string_view label = model::Of(*one.service).Value(option::kDefinedIn);
    const std::string_view file = label.substr(0, label.rfind('#'));
    if (!file.empty()) project.files.emplace(file);
  }
  if (run.flags.Bool("quiet")) {
    for (const auto& [name, project] : projects) run.out += Escaped(name) + "\n";
    return Status::Ok();
  }
  auto list = nlohmann::json::array();
  Table table(20, 3);
  table.Row({"NAME", "STATUS", "CONFIG FILES"});
  for (const auto& [name, project] : projects) {
    list.push_back(
        {{"Name", name}, {"Status", project.StatusText()}, {"ConfigFiles", project.FilesText()}});
    table.Row({name, project.StatusText(), project.FilesText()});
  }
  run.out += as_json ? base::WriteJson(list) + "\n" : table.Text();
  return Status::Ok();
}

Command ComposeLsCommand() {
  std::vector<FlagSpec> flags = {
      {"all", 'a', FlagKind::kBool, "", "Also show stopped projects"},
      {"filter", 0, FlagKind::kRepeated, "", "Show only projects that match name=PATTERN"},
      TableOrJsonFlag(),
      {"quiet", 'q', FlagKind::kBool, "", "Only display the names of projects"}};
  return {"ls", {}, "", "List the projects that run in the cluster", flags, {}, ComposeLs};
}

const RegisteredCommand kComposeLs(ComposeLsCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
