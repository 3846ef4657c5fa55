// swarmctl plugin ls: the plugins of this node that run as separate programs, and the plugins of
// all nodes.
#include <string>
#include <vector>

#include "cli/registration.h"
#include "manager/adapter.h"
#include "output/listing.h"
#include "plugins/cluster_plugins.h"
#include "swarmd/v1/plugins.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;
namespace pb = ::docker::swarmkit::v1;

Status NoExternalPluginsError() {
  return {Code::kFailedPrecondition,
          "this node has no plugin that runs as a separate process ({use: external} in "
          "plugins.executor)\n"
          "hint: `swarmd plugins` lists the other plugins, which restart only with swarmd"};
}

void ShowExternalPlugins(Invocation& run, Form form, const api::ListPluginsResponse& found) {
  // The list functions need an ID, so the plugin's name serves as its ID.
  struct Row {
    const api::Plugin* plugin;
    const std::string& id() const { return plugin->name(); }
    operator const google::protobuf::Message&() const { return *plugin; }  // NOLINT: for ShowJson
  };
  std::vector<Row> rows;
  rows.reserve(found.plugins().size());
  for (const api::Plugin& plugin : found.plugins()) rows.push_back({&plugin});
  ShowObjects(run, form, rows, ListTable(),
              {"Name",
               "Role",
               "State",
               "Version",
               "PID",
               {"Started", Column::Use::kExpendable},
               "Restarts",
               {"Command", Column::Use::kExpendable},
               "Error"},
              [&run](const Row& row) {
                const api::Plugin& plugin = *row.plugin;
                return std::vector<std::string>{
                    OneLine(plugin.name()),
                    OneLine(plugin.role()),
                    plugin.ready() ? "READY" : "DOWN",
                    OneLine(plugin.version()),
                    plugin.pid() != 0 ? std::to_string(plugin.pid()) : "",
                    plugin.has_started_at() ? RelativeTime(plugin.started_at(), run.now) : "",
                    std::to_string(plugin.restarts()),
                    OneLine(base::Join(plugin.command(), " ")),
                    OneLine(plugin.error())};
              });
}

Status ListPlugins(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  const auto show_cluster = [&run, form](const char* before) -> Status {
    SWARM_ASSIGN_OR_RETURN(auto nodes,
                           run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
    run.out += before;
    ShowClusterPlugins(run, form, std::move(nodes));
    return Status::Ok();
  };
  if (run.flags.Bool("cluster")) return show_cluster("");

  auto programs = run.client.Call(api::Plugins::kListPlugins, api::ListPluginsRequest());
  if (IsLacking(programs.status())) programs = NoExternalPluginsError();
  if (!programs.ok()) {
    if (form != Form::kText || programs.status().code() != Code::kFailedPrecondition) {
      return programs.status();
    }
    const Status shown = show_cluster("");
    if (shown.ok()) return shown;
    return {
        programs.status().code(),
        programs.status().message() + "\nThe cluster's plugins are unknown: " + shown.message()};
  }
  ShowExternalPlugins(run, form, *programs);
  if (form != Form::kText) return Status::Ok();
  // Show the cluster's plugins only on a terminal. Scripts may parse the table to its end, and must
  // not wait for a leader.
  const bool terminal = run.environment.output_columns && run.environment.output_columns() > 0;
  run.Flush();
  if (!terminal || !show_cluster("\n").ok()) {
    run.err += "On a manager, `swarmctl plugin ls --cluster` lists the plugins of all nodes.\n";
  }
  return Status::Ok();
}

// The command `restart` is not listed here, because it is described in plugins.proto.
Command PluginCommands() {
  std::vector<FlagSpec> list_flags = ListFlags("");
  list_flags.push_back({"cluster", 0, FlagKind::kBool, "",
                        "List only the nodes' plugins, also with --format and --quiet"});
  Command group{"plugin",
                {},
                "",
                "Install, list and remove plugins",
                {},
                {{"ls",
                  {},
                  "",
                  "List this node's external executors, and the plugins of all nodes",
                  list_flags,
                  {},
                  ListPlugins,
                  Completes::kNothing,
                  "Nodes with the same plugins are shown together. A plugin without a version has "
                  "swarmd's version.\n"
                  "Without --cluster, --format and --quiet apply to this node's external "
                  "executors. If the node has\n"
                  "external executors and the output is a pipe, only their table is printed."}},
                nullptr};
  group.described = {[](auto&&...) { return NoExternalPluginsError(); }, "plugin name missing"};
  return group;
}

const RegisteredCommand kPluginCommands(PluginCommands);

}  // namespace
}  // namespace swarm::ctl
