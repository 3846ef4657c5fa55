#include "plugins/plugin_commands.h"

#include <string>
#include <vector>

#include "output/listing.h"
#include "swarmd/v1/plugins.pb.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;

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

Status ListPlugins(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(const auto found, CallPlugins<api::ListPluginsResponse>(
                                               run, "ListPlugins", api::ListPluginsRequest()));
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
  return {
      "plugin",
      {},
      "",
      "Manage this node's plugins that are programs of their own",
      {},
      {{"ls", {}, "", "List the programs and whether they answer", ListFlags(""), {}, ListPlugins},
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
