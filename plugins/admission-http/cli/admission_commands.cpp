// The command `swarmctl admission`. Its subcommands `ls` and `remove` are generated from
// admission.proto.
#include <string>
#include <utility>

#include "admission/servers.h"
#include "cli/command.h"
#include "cli/registration.h"
#include "output/words.h"
#include "swarm/times.h"
#include "swarmd/v1/admission.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::AdmissionServer;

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
  const auto added = run.client.Call(swarmd::v1::AdmissionServers::kAddAdmissionServer, request);
  SWARM_RETURN_IF_ERROR(added.status());
  run.out += request.name() + "\n";
  return Status::Ok();
}

Payload ListStoredServers(const pb::ListResourcesResponse& stored) {
  swarmd::v1::ListAdmissionServersResponse out;
  for (const pb::Resource& resource : stored.resources()) {
    AdmissionServer& server = *out.add_servers() =
        admission::WithoutUrlSecrets(admission::ServerOf(resource).settings);
    server.set_state("failing");
    server.set_last_error(admission::kLeaderDoesNotAsk);
  }
  return Payload::Of(std::move(out));
}

Result<Payload> RemoveStoredServer(Invocation& run, const pb::ListResourcesResponse& stored,
                                   const std::string& name) {
  for (const pb::Resource& resource : stored.resources()) {
    AdmissionServer server = admission::ServerOf(resource).settings;
    if (server.name() != name) continue;
    pb::RemoveResourceRequest removal;
    removal.set_resource_id(resource.id());
    SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kRemoveResource, removal).status());
    return Payload::Of(std::move(server));
  }
  return admission::NoSuchServer(name);
}

// Answers `ls` and `remove` if the leader lacks the plugin. The servers are stored as resources,
// which any leader can list and remove.
Result<Payload> AnswerFromResources(Invocation& run, std::string_view method,
                                    const Payload& request) {
  pb::ListResourcesRequest list;
  list.mutable_filters()->set_kind(admission::kServerKind);
  SWARM_ASSIGN_OR_RETURN(const auto stored, run.client.Call(pb::Control::kListResources, list));
  if (method == swarmd::v1::AdmissionServers::kListAdmissionServers.name())
    return ListStoredServers(stored);
  SWARM_ASSIGN_OR_RETURN(const auto removal,
                         request.As<swarmd::v1::RemoveAdmissionServerRequest>());
  return RemoveStoredServer(run, stored, removal->name());
}

Command AdmissionCommands() {
  const FlagSpec timeout{"answer-timeout", 0, FlagKind::kDuration, "5s",
                         "How long the server may take, up to 30s"};
  FlagSpec on_failure{
      "on-failure", 0, FlagKind::kString, "refuse",
      "What to do with a change if the server gives no valid answer: refuse or allow"};
  on_failure.choices = {"refuse", "allow"};
  FlagSpec tls_ca{"tls-ca", 0, FlagKind::kString, "",
                  "Trust only the CA certificates in this PEM file"};
  tls_ca.completes = Completes::kFiles;
  Command group{
      "admission",
      {},
      "",
      "Have your own servers approve changes to services",
      {},
      {{"add",
        {},
        "<name> <url>",
        "Add an admission server",
        {timeout, on_failure, tls_ca},
        {},
        AddAdmissionServer,
        Completes::kNothing,
        "The leader posts each new or changed service to the URL as JSON, without secret\n"
        "values. The answer is {\"allowed\": true or false}, and may have a \"reason\" and a\n"
        "list of \"warnings\". Every manager must be able to reach the URL."}},
      nullptr};
  group.described = {AnswerFromResources, "the server's name is missing"};
  return group;
}

const RegisteredCommand kAdmissionCommands(AdmissionCommands, {.section = "Cluster Commands"});

}  // namespace
}  // namespace swarm::ctl
