#include "access/access_commands.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "access/grant_folder.h"
#include "access/remote.h"
#include "base/units.h"
#include "cli/errors.h"
#include "output/listing.h"
#include "pki/root_ca.h"
#include "swarmd/v1/grants.pb.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::Grant;

template <class Response, class Request>
Result<Response> CallGrants(Invocation& run, const std::string& method, const Request& request) {
  auto answer = run.client.CallService<Response>("/swarmd.v1.Grants/" + method, request);
  if (answer.status().code() != Code::kUnimplemented) return answer;
  if (method == "RenewGrant")
    return Bad(
        "this node renews no grants\nrun the command on a swarmd manager of release 0.4.0 or "
        "later");
  if (method == "GetGrant" || method == "UpdateGrant") {
    return Status(Code::kFailedPrecondition,
                  "this node keeps no permissions and limits\nrun the command on a swarmd manager "
                  "of release 0.3.0 or later that has the plugin access");
  }
  return Status(Code::kFailedPrecondition,
                "this node keeps no grants\nrun the command on a swarmd manager whose "
                "plugins.components has {use: access} or {use: defaults}");
}

Result<Duration> ParseLifetime(const std::string& text) {
  constexpr std::uint64_t kMaxDays = 100'000;
  if (text.ends_with('d')) {
    const auto days = ParseUint(std::string_view(text).substr(0, text.size() - 1), 10, 32);
    if (days.ok()) return Duration(std::chrono::days(std::min(*days, kMaxDays)));
  } else if (const auto duration = base::ParseDuration(text, base::DurationSyntax::kGo)) {
    return *duration;
  }
  return Bad("--expires is " + gotext::Quote(text) + ": write days or hours, such as 90d or 12h");
}

bool ChangesRights(const Invocation& run) {
  return run.flags.Given("allow") || run.flags.Given("disallow") || run.flags.Given("limit");
}

template <class Request>
Status ReadRights(Invocation& run, Request* request) {
  for (const std::string& text : run.flags.Strings("allow")) request->add_allow(text);
  for (const std::string& text : run.flags.Strings("disallow")) request->add_disallow(text);
  for (const std::string& text : run.flags.Strings("limit")) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos) {
      return run.Misused("--limit is " + gotext::Quote(text) +
                         ": write NAME=VALUE, such as tasks=200");
    }
    (*request->mutable_limits())[text.substr(0, equals)] = text.substr(equals + 1);
  }
  return Status::Ok();
}

Result<swarmd::v1::CreateGrantRequest> RequestOfFlags(Invocation& run) {
  swarmd::v1::CreateGrantRequest request;
  SWARM_ASSIGN_OR_RETURN(
      *request.mutable_name(),
      run.OneArgument("the grant's name is missing", "grant takes exactly 1 argument"));
  Grant::Role role = Grant::UNKNOWN;
  if (!Grant::Role_Parse(ToUpper(run.flags.String("role")), &role) || role == Grant::UNKNOWN) {
    return run.Misused("--role must be viewer, deployer or admin");
  }
  request.set_role(role);
  for (const std::string& pattern : run.flags.Strings("stack")) request.add_stacks(pattern);
  SWARM_RETURN_IF_ERROR(ReadRights(run, &request));
  return request;
}

std::string RoleText(const Grant& grant) { return ToLower(Grant::Role_Name(grant.role())); }

Status IssueCredentials(Invocation& run, swarmd::v1::CreateGrantRequest request, bool renews) {
  if (!run.flags.Given("out"))
    return run.Misused("--out must name a new folder for the grant's files");
  if (run.flags.Given("expires")) {
    SWARM_ASSIGN_OR_RETURN(const Duration lifetime, ParseLifetime(run.flags.String("expires")));
    SetDuration(lifetime, request.mutable_lifetime());
  }

  SWARM_ASSIGN_OR_RETURN(const pki::PrivateKey key, pki::PrivateKey::Generate());
  SWARM_ASSIGN_OR_RETURN(*request.mutable_csr(), pki::MakeCsr(key));
  // The key is written first, so that no grant is made for a folder that cannot be written.
  const std::string path = run.flags.String("out");
  GrantFolder folder(path);
  SWARM_RETURN_IF_ERROR(folder.Create());
  SWARM_RETURN_IF_ERROR(folder.Write(kKeyFile, key.Pkcs8Pem()));
  SWARM_ASSIGN_OR_RETURN(const auto made, CallGrants<swarmd::v1::CreateGrantResponse>(
                                              run, renews ? "RenewGrant" : "CreateGrant", request));
  if (!renews && ChangesRights(run) && !made.grant().has_permissions()) {
    return Bad(
        "this manager is too old for permissions and limits, and has made the grant without "
        "them\nrun `swarmctl access revoke " +
        request.name() + "`, and upgrade the managers");
  }
  Status written = folder.Write(kCertificateFile, made.certificate());
  if (written.ok()) written = folder.Write(kRootsFile, made.roots());
  if (written.ok()) written = folder.Write(kTokenFile, made.token() + "\n");
  if (!written.ok()) {
    return Bad(written.message() +
               "\nthe grant exists without its files: run `swarmctl access renew " +
               request.name() + "` with another --out");
  }
  folder.Keep();
  const Grant& grant = made.grant();
  run.out += (renews ? "renewed " : "granted ") + grant.name() + ": " + RoleText(grant) +
             (grant.stacks().empty() ? "" : " of " + Join(grant.stacks(), ", ")) + ", until " +
             AbsoluteTime(grant.expires_at()) + "\n";
  run.out +=
      "Give the folder " + Escaped(path) + " to its holder, and keep no copy. It is used so:\n";
  run.out += "  swarmctl -s tcp://MANAGER:4242 --credentials " + Escaped(path) + " service ls\n";
  run.out += "It is also a DOCKER_CERT_PATH, and its file `token` logs in to the web view.\n";
  if (renews)
    run.out +=
        "The former folder no longer works. For a context, run `swarmctl context update NAME "
        "--credentials FOLDER`.\n";
  return Status::Ok();
}

Status CreateGrant(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(auto request, RequestOfFlags(run));
  return IssueCredentials(run, std::move(request), false);
}

Status RenewGrant(Invocation& run) {
  swarmd::v1::CreateGrantRequest request;
  SWARM_ASSIGN_OR_RETURN(
      *request.mutable_name(),
      run.OneArgument("the grant's name is missing", "renew takes exactly 1 argument"));
  return IssueCredentials(run, std::move(request), true);
}

Status UpdateGrant(Invocation& run) {
  swarmd::v1::UpdateGrantRequest request;
  SWARM_ASSIGN_OR_RETURN(
      *request.mutable_name(),
      run.OneArgument("the grant's name is missing", "update takes exactly 1 argument"));
  if (!ChangesRights(run)) return run.Misused("name a change with --allow, --disallow or --limit");
  SWARM_RETURN_IF_ERROR(ReadRights(run, &request));
  SWARM_RETURN_IF_ERROR(
      CallGrants<swarmd::v1::UpdateGrantResponse>(run, "UpdateGrant", request).status());
  run.out += request.name() + "\n";
  return Status::Ok();
}

std::string StateText(const Grant& grant) {
  if (grant.state() == Grant::EXPIRED) return "expired";
  return grant.state() == Grant::ROOT_ROTATED ? "ended by root rotation" : "valid";
}

void Summarize(Invocation& run, const swarmd::v1::GetGrantResponse& found) {
  const Grant& grant = found.grant();
  Table summary = SummaryTable();
  summary.Line("Name\t: " + grant.name());
  summary.Line("Role\t: " + RoleText(grant));
  summary.Line("Stacks\t: " + (grant.stacks().empty() ? "all" : Join(grant.stacks(), ", ")));
  summary.Line("State\t: " + StateText(grant));
  summary.Line("Expires\t: " + AbsoluteTime(grant.expires_at()));
  if (grant.has_permissions()) {
    const auto& allow = grant.permissions().allow();
    summary.Line("Permissions\t: " + (allow.empty() ? "none" : Join(allow, ", ")));
  }
  for (const std::string& warning : found.warnings()) summary.Line("Warning\t: " + warning);
  run.out += summary.Text();
  if (found.quotas().empty()) return;
  Table table = ListTable();
  table.Header({"Resource", "Used", "Limit"});
  for (const auto& quota : found.quotas()) {
    table.Row({quota.resource() + (quota.network().empty() ? "" : " on " + quota.network()),
               quota.used_text(), quota.limit_text()});
  }
  run.out += "\n" + table.Text();
}

Status InspectGrant(Invocation& run) {
  if (run.arguments.size() > 1) return run.Misused("inspect takes at most 1 argument");
  swarmd::v1::GetGrantRequest request;
  if (!run.arguments.empty()) request.set_name(run.arguments.front());
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         CallGrants<swarmd::v1::GetGrantResponse>(run, "GetGrant", request));
  return ShowOne(run, found, [&] {
    Summarize(run, found);
    return Status::Ok();
  });
}

std::vector<std::string> GrantRow(const Invocation& run, const Grant& grant) {
  return {grant.name(),
          RoleText(grant),
          grant.stacks().empty() ? "all" : Join(grant.stacks(), ","),
          StateText(grant),
          RelativeTime(grant.expires_at(), run.now),
          RelativeTime(grant.created_at(), run.now),
          grant.created_by()};
}

Status ListGrants(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(auto found, CallGrants<swarmd::v1::ListGrantsResponse>(
                                         run, "ListGrants", swarmd::v1::ListGrantsRequest()));
  SortByName(found.mutable_grants(), [](const Grant& grant) { return grant.name(); });
  const std::vector<Column> columns = {"Name",
                                       "Role",
                                       "Stacks",
                                       "State",
                                       "Expires",
                                       {"Created", Column::Use::kExpendable},
                                       {"By", Column::Use::kExpendable}};
  if (form == Form::kJson) {
    ShowJson(run, found.grants());
  } else if (form == Form::kIds) {
    for (const Grant& grant : found.grants()) run.out += Escaped(grant.name()) + "\n";
  } else if (form == Form::kTemplate) {
    RowTemplate rows(run, columns);
    for (const Grant& grant : found.grants()) {
      if (!rows.Add(GrantRow(run, grant))) return Status::Ok();
    }
    rows.End();
  } else {
    std::vector<std::vector<std::string>> rows;
    rows.reserve(found.grants().size());
    for (const Grant& grant : found.grants()) rows.push_back(GrantRow(run, grant));
    Table table = ListTable();
    FillTable(run, columns, rows, &table);
    run.out += table.Text();
  }
  return Status::Ok();
}

Status RevokeGrants(Invocation& run) {
  return run.ForEach("the grant's name is missing", [&run](const std::string& name) -> Status {
    swarmd::v1::RevokeGrantRequest request;
    request.set_name(name);
    SWARM_RETURN_IF_ERROR(
        CallGrants<swarmd::v1::RevokeGrantResponse>(run, "RevokeGrant", request).status());
    run.out += name + "\n";
    return Status::Ok();
  });
}

std::vector<FlagSpec> WithRightsFlags(std::vector<FlagSpec> flags = {}) {
  flags.insert(
      flags.end(),
      {{"allow", 0, FlagKind::kStrings, "", "Give a deployer a permission, e.g. network:proxy"},
       {"disallow", 0, FlagKind::kStrings, "", "Take a permission away, e.g. exec or port"},
       {"limit", 0, FlagKind::kStrings, "",
        "Set a deployer's limit, e.g. tasks=200 or cpus=none"}});
  return flags;
}

std::vector<FlagSpec> GrantFlags() {
  FlagSpec role{"role", 0, FlagKind::kString, "", "viewer, deployer or admin"};
  role.choices = {"viewer", "deployer", "admin"};
  FlagSpec out{"out", 0, FlagKind::kString, "", "New or empty folder for the grant's files"};
  out.completes = Completes::kFiles;
  return {role,
          {"stack", 0, FlagKind::kStrings, "", "Limit it to these stacks; * stands for any text"},
          {"expires", 0, FlagKind::kString, "90d", "How long it lasts, e.g. 30d or 12h"},
          out};
}

}  // namespace

Command AccessCommands() {
  return {
      "access",
      {},
      "",
      "Give people and jobs access to the cluster",
      {},
      {{"grant",
        {},
        "<name>",
        "Make a grant, and write its credentials",
        WithRightsFlags(GrantFlags()),
        {},
        CreateGrant,
        Completes::kNothing,
        "A viewer changes nothing, and sees no secret values. A deployer sees and changes its\n"
        "stacks only, and cannot become root on a node. An admin may do everything."},
       {"renew",
        {},
        "<name>",
        "Give a grant new credentials and a new end",
        {{"expires", 0, FlagKind::kString, "", "How long it lasts (default: as long as before)"},
         GrantFlags().back()},
        {},
        RenewGrant,
        Completes::kNothing,
        "It keeps its role, stacks, permissions and limits. The former credentials end at once."},
       {"update",
        {},
        "<name>",
        "Change a deployer's permissions and limits",
        WithRightsFlags(),
        {},
        UpdateGrant,
        Completes::kNothing,
        "The limits are tasks, cpus, memory, addresses, images and streams. Services that run\n"
        "keep what they have."},
       {"inspect",
        {},
        "[name]",
        "Show a grant, by default your own, with use and limits",
        {FormatFlag()},
        {},
        InspectGrant},
       {"ls", {}, "", "List grants", ListFlags(""), {}, ListGrants},
       {"revoke",
        {"rm"},
        "<name>...",
        "End grants at once, and their open streams",
        {},
        {},
        RevokeGrants}},
      nullptr};
}

}  // namespace swarm::ctl
