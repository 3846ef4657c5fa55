#include "plugins/plugin_commands.h"

#include <string>
#include <vector>

#include "output/listing.h"
#include "plugins/cluster_plugins.h"
#include "swarmd/v1/plugins.pb.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;
namespace pb = ::docker::swarmkit::v1;

template <class Response, class Request>
Result<Response> CallPlugins(Invocation& run, const std::string& method, const Request& request) {
  Result<Response> response =
      run.client.CallService<Response>("/swarmd.v1.Plugins/" + method, request);
  if (response.status().code() != Code::kUnimplemented) return response;
  return Status(Code::kFailedPrecondition,
                "this node has no plugin that is a program of its own ({use: external} in "
                "plugins.executor)\nhint: `swarmd plugins` lists the others, which only a restart "
                "of swarmd replaces");
}

void ShowPrograms(Invocation& run, Form form, const api::ListPluginsResponse& found) {
  // Lists need an ID, for which a plugin's name stands.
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
    SWARM_ASSIGN_OR_RETURN(
        auto nodes, run.client.Call<pb::ListNodesResponse>("ListNodes", pb::ListNodesRequest()));
    run.out += before;
    ShowClusterPlugins(run, form, std::move(nodes));
    return Status::Ok();
  };
  if (run.flags.Bool("cluster")) return show_cluster("");

  const auto programs =
      CallPlugins<api::ListPluginsResponse>(run, "ListPlugins", api::ListPluginsRequest());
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
  ShowPrograms(run, form, *programs);
  if (form != Form::kText) return Status::Ok();
  // Scripts may read the table of programs to its end, and must not wait for a leader.
  const bool terminal = run.environment.output_columns && run.environment.output_columns() > 0;
  run.Flush();
  if (!terminal || !show_cluster("\n").ok()) {
    run.err += "At a manager, `swarmctl plugin ls --cluster` lists the plugins of all nodes.\n";
  }
  return Status::Ok();
}

Status RestartPlugins(Invocation& run) {
  return run.ForEach("plugin name missing", [&run](const std::string& name) -> Status {
    api::RestartPluginRequest request;
    request.set_name(name);
    SWARM_ASSIGN_OR_RETURN(const auto response,
                           CallPlugins<api::RestartPluginResponse>(run, "RestartPlugin", request));
    const std::string& version = response.plugin().version();
    run.out += OneLine(name) +
               " is ready: " + (version.empty() ? "" : "version " + OneLine(version) + ", ") +
               "process " + std::to_string(response.plugin().pid()) + "\n";
    return Status::Ok();
  });
}

}  // namespace

Command PluginCommands() {
  std::vector<FlagSpec> list_flags = ListFlags("");
  list_flags.push_back({"cluster", 0, FlagKind::kBool, "",
                        "List only the nodes' plugins, also with --format and --quiet"});
  return {"plugin",
          {},
          "",
          "Install, list and remove plugins",
          {},
          {{"ls",
            {},
            "",
            "List this node's programs, and the plugins of all nodes",
            list_flags,
            {},
            ListPlugins,
            Completes::kNothing,
            "Nodes with equal lists are shown together. A plugin without a version has that of "
            "swarmd.\n"
            "Without --cluster, --format and --quiet concern the programs of this node's external\n"
            "executors. If it has such programs, a pipe gets only their table."},
           {"restart",
            {},
            "<name>...",
            "Replace a program while its tasks keep running",
            {},
            {},
            RestartPlugins,
            Completes::kNothing,
            "The node stops the program and starts its command again. This waits until the new\n"
            "program answers, and says why if it does not. It works on a worker too."}},
          nullptr};
}

}  // namespace swarm::ctl
