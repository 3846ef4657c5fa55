// swarmctl admission.
#include <string>
#include <utility>
#include <vector>

#include "admission/servers.h"
#include "compiled_commands.h"
#include "output/listing.h"
#include "output/words.h"
#include "swarm/times.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::AdmissionServer;

// Every make of leader has the servers as resources, so they can always be seen and removed.
Result<pb::ListResourcesResponse> ListServerResources(Invocation& run) {
  pb::ListResourcesRequest request;
  request.mutable_filters()->set_kind(admission::kServerKind);
  return run.client.Call<pb::ListResourcesResponse>("ListResources", request);
}

Status AddAdmissionServer(Invocation& run) {
  if (run.arguments.size() != 2) return run.Misused("add takes a name and a URL");
  AdmissionServer request;
  request.set_name(run.arguments[0]);
  request.set_url(run.arguments[1]);
  const std::string on_failure = run.flags.String("on-failure");
  if (on_failure == "allow") {
    request.set_on_failure(AdmissionServer::ALLOW);
  } else if (on_failure != "refuse") {
    return run.Misused("--on-failure must be refuse or allow");
  }
  if (run.flags.Given("answer-timeout")) {
    SetDuration(run.flags.Time("answer-timeout"), request.mutable_timeout());
  }
  if (run.flags.Given("tls-ca")) {
    auto pem = run.environment.read(run.flags.String("tls-ca"));
    if (!pem.ok()) return pem.status().WithContext("cannot read the file of --tls-ca");
    if (pem->empty()) return {Code::kInvalidArgument, "the file of --tls-ca is empty"};
    request.set_tls_ca(*std::move(pem));
  }
  const auto added = run.client.CallService<AdmissionServer>(
      "/swarmd.v1.AdmissionServers/AddAdmissionServer", request);
  if (added.status().code() == Code::kUnimplemented) {
    return {Code::kFailedPrecondition,
            "this manager or the leader cannot ask admission servers\nboth must be swarmd 0.3 or "
            "later, with {use: admission-http} or {use: defaults} in plugins.components"};
  }
  SWARM_RETURN_IF_ERROR(added.status());
  run.out += request.name() + "\n";
  return Status::Ok();
}

Result<swarmd::v1::ListAdmissionServersResponse> FindAdmissionServers(Invocation& run) {
  auto listed = run.client.CallService<swarmd::v1::ListAdmissionServersResponse>(
      admission::kListServers, swarmd::v1::ListAdmissionServersRequest());
  if (listed.status().code() != Code::kUnimplemented) return listed;
  SWARM_ASSIGN_OR_RETURN(const auto stored, ListServerResources(run));
  swarmd::v1::ListAdmissionServersResponse out;
  for (const pb::Resource& resource : stored.resources()) {
    AdmissionServer& server = *out.add_servers() =
        admission::Shown(admission::ServerOf(resource).settings);
    server.set_state("failing");
    server.set_last_error(admission::kLeaderDoesNotAsk);
  }
  return out;
}

std::vector<std::string> AdmissionServerRow(const AdmissionServer& server) {
  return {server.name(),
          server.url(),
          gotext::FormatDuration(ToDuration(server.timeout())),
          server.on_failure() == AdmissionServer::ALLOW ? "allow" : "refuse",
          server.state(),
          server.created_by(),
          server.last_error()};
}

Status ListAdmissionServers(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(auto found, FindAdmissionServers(run));
  SortByName(found.mutable_servers(), [](const auto& server) { return server.name(); });
  if (form == Form::kJson) {
    ShowJson(run, found.servers());
  } else if (form == Form::kIds) {
    for (const auto& server : found.servers()) run.out += Escaped(server.name()) + "\n";
  } else {
    ShowRows(run, form, found.servers(), ListTable(),
             {"Name",
              "URL",
              "Timeout",
              "On Failure",
              "State",
              {"By", Column::Use::kExpendable},
              "Last Error"},
             AdmissionServerRow);
  }
  return Status::Ok();
}

Status RemoveAdmissionServer(Invocation& run, const std::string& name) {
  swarmd::v1::RemoveAdmissionServerRequest request;
  request.set_name(name);
  const auto removed = run.client.CallService<AdmissionServer>(
      "/swarmd.v1.AdmissionServers/RemoveAdmissionServer", request);
  if (removed.status().code() != Code::kUnimplemented) return removed.status();
  SWARM_ASSIGN_OR_RETURN(const auto stored, ListServerResources(run));
  for (const pb::Resource& resource : stored.resources()) {
    if (admission::ServerOf(resource).settings.name() != name) continue;
    pb::RemoveResourceRequest removal;
    removal.set_resource_id(resource.id());
    return run.client.Call<pb::RemoveResourceResponse>("RemoveResource", removal).status();
  }
  return admission::NoSuchServer(name);
}

Status RemoveAdmissionServers(Invocation& run) {
  return run.ForEach("the server's name is missing", [&run](const std::string& name) -> Status {
    SWARM_RETURN_IF_ERROR(RemoveAdmissionServer(run, name));
    run.out += Escaped(name) + "\n";
    return Status::Ok();
  });
}

Command AdmissionCommands() {
  const FlagSpec timeout{"answer-timeout", 0, FlagKind::kDuration, "5s",
                         "How long the server may take, up to 30s"};
  FlagSpec on_failure{"on-failure", 0, FlagKind::kString, "refuse",
                      "What becomes of a change without a valid answer: refuse or allow"};
  on_failure.choices = {"refuse", "allow"};
  FlagSpec authority{"tls-ca", 0, FlagKind::kString, "",
                     "Trust only the authorities in this PEM file"};
  authority.completes = Completes::kFiles;
  return {
      "admission",
      {},
      "",
      "Have your own servers check each change of a service",
      {},
      {{"add",
        {},
        "<name> <url>",
        "Add a server that allows, refuses or warns",
        {timeout, on_failure, authority},
        {},
        AddAdmissionServer,
        Completes::kNothing,
        "The leader posts each new or changed service to the URL as JSON, without secret\n"
        "values. The answer is {\"allowed\": true or false}, and may have a \"reason\" and a\n"
        "list of \"warnings\". Every manager must be able to reach the URL."},
       {"ls",
        {"list"},
        "",
        "List admission servers, with their state",
        ListFlags(""),
        {},
        ListAdmissionServers},
       {"remove", {"rm"}, "<name>...", "Remove admission servers", {}, {}, RemoveAdmissionServers}},
      nullptr};
}

}  // namespace

void admission_http_cli::AddCommands(Command& root) {
  AddCommand(root, AdmissionCommands(), "Cluster Commands");
}

}  // namespace swarm::ctl
