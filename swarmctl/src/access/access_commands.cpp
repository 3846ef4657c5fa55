// swarmctl access: grant, inspect, ls, renew, revoke, update.
#include <absl/strings/str_cat.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "access/grant_folder.h"
#include "access/grant_text.h"
#include "access/remote.h"
#include "base/units.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "output/listing.h"
#include "output/words.h"
#include "pki/root_ca.h"
#include "swarmd/v1/grants.calls.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::Grant;

Result<Duration> ParseLifetime(const std::string& text) {
  constexpr std::uint64_t kMaxDays = 100'000;
  if (text.ends_with('d')) {
    const auto days = ParseUint(std::string_view(text).substr(0, text.size() - 1), 10, 32);
    if (days.ok()) return Duration(std::chrono::days(std::min(*days, kMaxDays)));
  } else if (const auto duration = base::ParseDuration(text, base::DurationSyntax::kGo)) {
    return *duration;
  }
  return Bad("invalid --expires " + gotext::Quote(text) +
             "\nhint: write days or hours, such as 90d or 12h");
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
      return run.Misused("invalid --limit " + gotext::Quote(text) +
                         ": write NAME=VALUE, such as tasks=200");
    }
    const std::string name = text.substr(0, equals);
    const std::string value = text.substr(equals + 1);
    constexpr std::uint64_t kSmallestLikelySize = 1U << 20U;
    const auto bytes = ParseUint(value, 10, 64);
    if ((name == "memory" || name == "images") && bytes.ok() && *bytes > 0 &&
        *bytes < kSmallestLikelySize)
      run.Warn(absl::StrCat("--limit ", text, " counts bytes; add a unit, as in ", text, "MiB"));
    (*request->mutable_limits())[name] = value;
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

void DescribeIssuedGrant(Invocation& run, const Grant& grant, bool renews) {
  // With --print, standard output has only the credentials.
  auto& out = run.flags.Bool("print") ? run.err : run.out;
  out += (renews ? "renewed " : "granted ") + grant.name() + ": " + RoleText(grant) +
         (grant.stacks().empty() ? "" : " of " + Join(grant.stacks(), ", ")) + ", until " +
         AbsoluteTime(grant.expires_at()) + "\n";
  if (renews) out += "The old credentials no longer work.\n";
  if (run.flags.Bool("print")) {
    out +=
        "Store the credentials as the secret variable SWARM_GRANT. They cannot be shown again.\n";
  }
  if (!run.flags.Given("out")) return;
  const std::string path = Escaped(run.flags.String("out"));
  out += "Give the folder " + path + " to the grant's user, and keep no copy. The user runs:\n";
  out += renews ? "  swarmctl context update NAME --credentials " + path + "\n"
                : "  swarmctl -s tcp://MANAGER:4242 --credentials " + path + " service ls\n";
  out += "The folder also works as DOCKER_CERT_PATH. Its file `token` is the web view's login.\n";
}

Status IssueCredentials(Invocation& run, swarmd::v1::CreateGrantRequest request, bool renews) {
  const bool to_folder = run.flags.Given("out");
  if (!to_folder && !run.flags.Bool("print")) {
    return run.Misused("add --out FOLDER to save the credentials, or --print to print them");
  }
  if (run.flags.Given("expires")) {
    SWARM_ASSIGN_OR_RETURN(const Duration lifetime, ParseLifetime(run.flags.String("expires")));
    SetDuration(lifetime, request.mutable_lifetime());
  }

  SWARM_ASSIGN_OR_RETURN(const pki::PrivateKey key, pki::PrivateKey::Generate());
  SWARM_ASSIGN_OR_RETURN(*request.mutable_csr(), pki::MakeCsr(key));
  // The key is written first, so that no grant is made for a folder that cannot be written.
  GrantFolder folder(run.flags.String("out"));
  if (to_folder) {
    SWARM_RETURN_IF_ERROR(folder.Create());
    SWARM_RETURN_IF_ERROR(folder.Write(kKeyFile, key.Pkcs8Pem()));
  }
  SWARM_ASSIGN_OR_RETURN(const auto made, run.client.Call(renews ? swarmd::v1::Grants::kRenewGrant
                                                                 : swarmd::v1::Grants::kCreateGrant,
                                                          request));
  if (!renews && ChangesRights(run) && !made.grant().has_permissions()) {
    return Bad(
        "this manager is too old for permissions and limits, and has created the grant without "
        "them\nhint: run `swarmctl access revoke " +
        request.name() + "`, and upgrade the managers");
  }
  if (to_folder) {
    Status written = folder.Write(kCertificateFile, made.certificate());
    if (written.ok()) written = folder.Write(kRootsFile, made.roots());
    if (written.ok()) written = folder.Write(kTokenFile, made.token() + "\n");
    if (!written.ok()) {
      return Bad(
          written.message() +
          "\nhint: the grant exists, but its credentials are lost. Run `swarmctl access renew " +
          request.name() + "` with another --out");
    }
    folder.Keep();
  }
  if (run.flags.Bool("print")) {
    Credentials credentials;
    credentials.certificate_pem = made.certificate();
    credentials.key_pem = key.Pkcs8Pem();
    credentials.roots_pem = made.roots();
    run.out += GrantText(credentials) + "\n";
  }
  DescribeIssuedGrant(run, made.grant(), renews);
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
  SWARM_RETURN_IF_ERROR(run.client.Call(swarmd::v1::Grants::kUpdateGrant, request).status());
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
  SWARM_ASSIGN_OR_RETURN(const auto found, run.client.Call(swarmd::v1::Grants::kGetGrant, request));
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
  SWARM_ASSIGN_OR_RETURN(auto found, run.client.Call(swarmd::v1::Grants::kListGrants,
                                                     swarmd::v1::ListGrantsRequest()));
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
    SWARM_RETURN_IF_ERROR(run.client.Call(swarmd::v1::Grants::kRevokeGrant, request).status());
    run.out += name + "\n";
    return Status::Ok();
  });
}

std::vector<FlagSpec> WithRightsFlags(std::vector<FlagSpec> flags = {}) {
  flags.insert(
      flags.end(),
      {{"allow", 0, FlagKind::kStrings, "", "Give a deployer a permission, e.g. network:proxy"},
       {"disallow", 0, FlagKind::kStrings, "", "Remove a permission, e.g. exec or port"},
       {"limit", 0, FlagKind::kStrings, "",
        "Set a deployer's limit, e.g. tasks=200 or cpus=none"}});
  return flags;
}

std::vector<FlagSpec> WithCredentialsFlags(std::vector<FlagSpec> flags) {
  FlagSpec out{"out", 0, FlagKind::kString, "",
               "Write the credentials to this new or empty folder"};
  out.completes = Completes::kFiles;
  flags.insert(flags.end(), {out,
                             {"print", 0, FlagKind::kBool, "",
                              "Print the credentials as one line, for the variable SWARM_GRANT"}});
  return flags;
}

std::vector<FlagSpec> GrantFlags() {
  FlagSpec role{"role", 0, FlagKind::kString, "", "The grant's role: viewer, deployer or admin"};
  role.choices = {"viewer", "deployer", "admin"};
  return WithCredentialsFlags(
      {role,
       {"stack", 0, FlagKind::kStrings, "", "Limit the grant to these stacks; * is a wildcard"},
       {"expires", 0, FlagKind::kString, "90d", "How long the grant is valid, e.g. 30d or 12h"}});
}

Command AccessCommands() {
  return {
      "access",
      {},
      "",
      "Manage grants, which give people and CI jobs access",
      {},
      {{"grant",
        {},
        "<name>",
        "Create a grant with a role and an expiry",
        WithRightsFlags(GrantFlags()),
        {},
        CreateGrant,
        Completes::kNothing,
        "A viewer has read-only access, and cannot see secrets. A deployer can see and change "
        "only\n"
        "its own stacks, and cannot become root on a node. An admin can do everything."},
       {"renew",
        {},
        "<name>",
        "Renew a grant, and replace its credentials",
        WithCredentialsFlags({{"expires", 0, FlagKind::kString, "",
                               "How long the grant is valid (default: as long as before)"}}),
        {},
        RenewGrant,
        Completes::kGrants,
        "The grant keeps its role, stacks, permissions and limits. The old credentials stop "
        "working\n"
        "immediately."},
       {"update",
        {},
        "<name>",
        "Change a deployer's permissions and limits",
        WithRightsFlags(),
        {},
        UpdateGrant,
        Completes::kGrants,
        "The limits are tasks, cpus, memory, addresses, images and streams. Removing a permission\n"
        "or lowering a limit does not affect running services."},
       {"inspect",
        {},
        "[name]",
        "Show a grant's permissions, limits and usage (default: your own)",
        {FormatFlag()},
        {},
        InspectGrant,
        Completes::kGrants},
       {"ls", {}, "", "List grants", ListFlags(""), {}, ListGrants},
       {"revoke",
        {"rm"},
        "<name>...",
        "Revoke grants, and close their open sessions",
        {},
        {},
        RevokeGrants,
        Completes::kGrants}},
      nullptr};
}

const RegisteredCommand kAccessCommands(AccessCommands);

}  // namespace
}  // namespace swarm::ctl
