// The `swarmctl gateway` commands. The command `disable` is generated from gateway.proto.
#include <string>
#include <vector>

#include <algorithm>
#include "base/ip_address.h"
#include "base/strings.h"
#include "cli/credentials.h"
#include "cli/registration.h"
#include "gateway_calls.h"
#include "output/listing.h"
#include "swarmd/v1/gateway.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using swarmd::v1::Domain;
using swarmd::v1::GatewaySettings;

Result<swarmd::v1::ListDomainsResponse> ReadDomains(Invocation& run) {
  return run.client.Call(swarmd::v1::Gateway::kListDomains, swarmd::v1::ListDomainsRequest());
}

Result<std::string> ReadCredentialFile(Invocation& run, const std::string& flag) {
  if (!run.flags.Given(flag)) return std::string();
  const auto bytes = run.environment.read(run.flags.String(flag));
  if (!bytes.ok()) return bytes.status().WithContext("cannot read the file of --" + flag);
  return DecodeCredential(*bytes, run.flags.String(flag));
}

Status AddAcmeCredentials(Invocation& run, swarmd::v1::EnableAuthorityRequest* request) {
  if (run.flags.Given("dns") != run.flags.Given("dns-credentials") ||
      (run.flags.Given("dns-wait") && !run.flags.Given("dns")))
    return run.Misused("DNS challenges need both --dns and --dns-credentials");
  request->set_eab_key_id(run.flags.String("eab-kid"));
  SWARM_ASSIGN_OR_RETURN(const std::string key, ReadCredentialFile(run, "eab-key-file"));
  if (!key.empty()) request->mutable_credentials()->set_eab_key(Trim(key));
  if (!run.flags.Given("dns")) return Status::Ok();
  request->set_dns_provider(ToLower(run.flags.String("dns")));
  const std::int64_t wait =
      run.flags.Given("dns-wait") ? run.flags.Time("dns-wait") / std::chrono::seconds(1) : 60;
  request->set_dns_wait_seconds(
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(wait, 0, UINT32_MAX)));
  SWARM_ASSIGN_OR_RETURN(const std::string lines, ReadCredentialFile(run, "dns-credentials"));
  for (const std::string& line : base::SplitNonEmpty(lines, "\n")) {
    if (line.starts_with('#')) continue;
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos)
      return run.Misused("the file of --dns-credentials must have lines such as AUTH_TOKEN=VALUE");
    std::string value = Trim(line.substr(equals + 1));
    if (value.size() > 1 && value.front() == value.back() &&
        (value.front() == '"' || value.front() == '\''))
      value = value.substr(1, value.size() - 2);
    (*request->mutable_credentials()->mutable_dns())[ToUpper(
        Join(base::SplitNonEmpty(Trim(line.substr(0, equals)), "-"), "_"))] = value;
  }
  return Status::Ok();
}

Status EnableAuthority(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("enable"));
  if (!run.flags.Given("email")) return run.Misused("--email is missing");
  swarmd::v1::EnableAuthorityRequest request;
  request.set_email(run.flags.String("email"));
  request.set_directory(run.flags.String("acme"));
  SWARM_RETURN_IF_ERROR(AddAcmeCredentials(run, &request));
  if (run.flags.Given("acme-ca")) {
    if (!run.flags.Given("acme")) return run.Misused("--acme-ca needs --acme");
    const auto roots = run.environment.read(run.flags.String("acme-ca"));
    if (!roots.ok()) return roots.status().WithContext("cannot read the file of --acme-ca");
    if (roots->empty()) return run.Misused("the file of --acme-ca is empty");
    request.set_server_roots(*roots);
  }
  SWARM_ASSIGN_OR_RETURN(const auto settings,
                         run.client.Call(swarmd::v1::Gateway::kEnableAuthority, request));
  run.out += "Certificates are ordered from " + Escaped(settings.directory()) + "\n";
  if (!settings.terms().empty()) {
    run.out += "By using this CA, you accept its terms: " + Escaped(settings.terms()) + "\n";
  }
  run.err += "To see the certificates, run `swarmctl gateway ls`.\n";
  return Status::Ok();
}

Status ChooseGatewayNodes(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("nodes"));
  const bool limits = run.flags.Given("constraint");
  const bool all = run.flags.Bool("all");
  if (limits && all) return run.Misused("give either --constraint or --all");
  if (limits || all) {
    swarmd::v1::SetGatewayConstraintsRequest request;
    for (const std::string& one : run.flags.Strings("constraint")) request.add_constraints(one);
    SWARM_RETURN_IF_ERROR(
        run.client.Call(swarmd::v1::Gateway::kSetGatewayConstraints, request).status());
  }
  SWARM_ASSIGN_OR_RETURN(const auto found, ReadDomains(run));
  const auto& constraints = found.settings().constraints();
  run.out += constraints.empty()
                 ? "Every node serves the domains.\n"
                 : "Only the nodes with " + Escaped(base::Join(constraints, " and ")) +
                       " serve the domains.\n";
  for (const std::string& text : found.warnings()) run.Warn(text);
  return Status::Ok();
}

// Warns if a trusted range includes an address that tasks share. Tasks reach their own node from an
// address in 169.254.63.0/24, and other nodes from their own node's address.
void WarnOfSharedAddresses(Invocation& run, const swarmd::v1::TrustedProxies& trusted) {
  const auto nodes = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
  const auto of_tasks = base::IpPrefix::Parse("169.254.63.0/24");
  for (const std::string& text : trusted.ranges()) {
    const auto range = base::IpPrefix::Parse(text);
    if (!range || !of_tasks) continue;
    const auto is_inside = [&range](const pb::Node& node) {
      const auto address = base::IpAddress::Parse(node.status().addr());
      return address && range->Contains(*address);
    };
    if (range->bits == 0) {
      run.Warn(
          "every client that reaches a node can now forge its address, "
          "also for swarm.domain.allow");
    } else if (range->Contains(of_tasks->address) || of_tasks->Contains(range->address) ||
               (nodes.ok() && std::ranges::any_of(nodes->nodes(), is_inside))) {
      run.Warn(text +
               " has an address that all tasks of a node share, so any of them can now forge its "
               "client address, also for swarm.domain.allow. To trust only a tunnel that runs as a "
               "task, name its service with --service instead");
    }
  }
}

Status TrustProxies(Invocation& run) {
  swarmd::v1::TrustedProxies request;
  for (const std::string& range : base::SplitNonEmpty(Join(run.arguments, ","), ", \t\r\n"))
    request.add_ranges(range);
  for (const std::string& name : run.flags.Strings("service")) request.add_services(name);
  request.set_proxy_protocol(run.flags.Bool("proxy-protocol"));
  const bool names_any = !request.ranges().empty() || !request.services().empty();
  if (names_any ? run.flags.Bool("none") : request.proxy_protocol())
    return run.Misused("give either the ranges and services, or only --none");
  if (names_any || run.flags.Bool("none"))
    SWARM_RETURN_IF_ERROR(
        run.client.Call(swarmd::v1::Gateway::kSetTrustedProxies, request).status());
  SWARM_ASSIGN_OR_RETURN(const auto found, ReadDomains(run));
  const swarmd::v1::TrustedProxies& trusted = found.settings().trusted();
  std::vector<std::string> senders(trusted.ranges().begin(), trusted.ranges().end());
  for (const std::string& name : trusted.services()) senders.push_back("the tasks of " + name);
  run.out += senders.empty()
                 ? "No proxy is trusted.\n"
                 : "Forwarded headers are trusted from " + Escaped(Join(senders, ", ")) + ".\n";
  if (trusted.proxy_protocol())
    run.out += "Their connections must begin with the PROXY protocol.\n";
  WarnOfSharedAddresses(run, trusted);
  return Status::Ok();
}

Status PrintLocalRoot(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("root"));
  SWARM_ASSIGN_OR_RETURN(const auto root, run.client.Call(swarmd::v1::Gateway::kGetLocalRoot,
                                                          swarmd::v1::GetLocalRootRequest()));
  run.out += root.certificate();
  return Status::Ok();
}

std::string NextOrderText(const Invocation& run, const Domain& domain) {
  if (domain.ordering()) return "under way";
  if (!domain.has_next_order_at()) return "";
  // Read the clock again: for a due order the leader reports the time of its answer, which is later
  // than `run.now`.
  const bool due = ToWallTime(domain.next_order_at()) <= run.environment.now();
  return due ? "due" : RelativeTime(domain.next_order_at(), run.now);
}

std::vector<std::string> DomainRow(const Invocation& run, const Domain& domain) {
  const bool served = domain.certificate() != Domain::NONE;
  return {domain.host() + domain.path(),
          domain.service_name(),
          domain.port() == 0 ? "" : std::to_string(domain.port()),
          base::ToLower(Domain::Certificate_Name(domain.certificate())) +
              (domain.secret_name().empty() ? "" : " " + domain.secret_name()),
          served ? RelativeTime(domain.certificate_ends_at(), run.now) : "",
          NextOrderText(run, domain),
          domain.protection(),
          domain.error()};
}

// Prints the errors below the table, because they are too long for a column.
void PrintDomainErrors(Invocation& run, const swarmd::v1::ListDomainsResponse& found) {
  const char* before = "\n";
  for (const Domain& domain : found.domains()) {
    if (domain.error().empty()) continue;
    const std::string name = domain.host() + domain.path();
    run.out += std::exchange(before, "") +
               Escaped((name.empty() ? "" : name + " of ") + domain.service_name() + ": " +
                       domain.error()) +
               "\n";
  }
}

Status ListDomains(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(const auto found, ReadDomains(run));
  if (form == Form::kJson) {
    ShowJson(run, found.domains());
  } else if (form == Form::kIds) {
    for (const Domain& domain : found.domains()) {
      if (!domain.host().empty()) run.out += Escaped(domain.host() + domain.path()) + "\n";
    }
  } else {
    ShowRows(run, form, found.domains(), ListTable(),
             {"Domain",
              "Service",
              {"Port", Column::Use::kExpendable},
              "Certificate",
              "Ends",
              "Next Order",
              "Protection",
              {"Error", Column::Use::kField}},
             [&run](const Domain& domain) { return DomainRow(run, domain); });
    if (form == Form::kText) PrintDomainErrors(run, found);
  }
  for (const std::string& text : found.warnings()) run.Warn(text);
  return Status::Ok();
}

Command GatewayCommands() {
  FlagSpec roots{"acme-ca", 0, FlagKind::kString, "",
                 "PEM file with the CA certificate for connecting to a private ACME server"};
  roots.completes = Completes::kFiles;
  Command group{
      "gateway",
      {},
      "",
      "Manage domains and their HTTPS certificates",
      {},
      {{"enable",
        {},
        "",
        "Order certificates from Let's Encrypt or another ACME CA",
        {{"email", 0, FlagKind::kString, "", "Contact address for the CA"},
         {"acme", 0, FlagKind::kString, "", "URL of the ACME directory, if not Let's Encrypt's"},
         roots,
         {"dns", 0, FlagKind::kString, "",
          "DNS provider for DNS challenges, by its name in lexicon, such as cloudflare"},
         {"dns-credentials", 0, FlagKind::kString, "",
          "File with the provider's options, such as AUTH_TOKEN=VALUE"},
         {"dns-wait", 0, FlagKind::kDuration, "",
          "Propagation time of a new DNS record (default: 1m)"},
         {"eab-kid", 0, FlagKind::kString, "", "Key ID of an external account binding"},
         {"eab-key-file", 0, FlagKind::kString, "", "File with the HMAC key of that binding"}},
        {},
        EnableAuthority,
        Completes::kNothing,
        "The command accepts the CA's terms, and prints their URL. The DNS records of each domain\n"
        "must point to the nodes, and port 80 must be open. Run the command again to retry failed\n"
        "orders at once."},
       GatewayLogsCommand(),
       {"ls",
        {"list"},
        "",
        "List domains, with their certificates, protection and errors",
        ListFlags(""),
        {},
        ListDomains},
       {"nodes",
        {},
        "",
        "Show or limit which nodes serve the domains and get their keys",
        {{"constraint", 0, FlagKind::kRepeated, "",
          "Only nodes that match, such as node.labels.edge==true; replaces the current "
          "constraints"},
         {"all", 0, FlagKind::kBool, "", "Remove the constraints"}},
        {},
        ChooseGatewayNodes},
       {"root",
        {},
        "",
        "Print the local CA's root certificate, for example for curl --cacert",
        {},
        {},
        PrintLocalRoot},
       {"trust",
        {},
        "[range...]",
        "Show or set the trusted proxies: CDNs, tunnels and load balancers",
        {{"proxy-protocol", 0, FlagKind::kBool, "",
          "Expect the PROXY protocol on connections from trusted proxies"},
         {.name = "service",
          .kind = FlagKind::kRepeated,
          .default_text = "",
          .help = "Trust the tasks of this service, such as a tunnel",
          .completes = Completes::kServices},
         {"none", 0, FlagKind::kBool, "", "Trust no proxy"}},
        {},
        TrustProxies,
        Completes::kNothing,
        "X-Forwarded-For and X-Forwarded-Proto are accepted only from trusted proxies. The ranges "
        "and\n"
        "services that you give replace the current list."}},
      nullptr};
  group.described = DescribedChildren();
  return group;
}

const RegisteredCommand kGatewayCommands(GatewayCommands, {.section = "Application Commands"});

}  // namespace
}  // namespace swarm::ctl
