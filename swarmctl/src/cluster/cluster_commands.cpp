// swarmctl cluster: ls, inspect, update, unlock-key.
#include <algorithm>
#include <fstream>
#include <map>
#include <sstream>

#include "backup/backup_command.h"
#include "cfssl/spec.h"
#include "cli/command.h"
#include "cli/credentials.h"
#include "cli/filters.h"
#include "cli/registration.h"
#include "cluster/cluster_settings.h"
#include "cluster/root_rotation.h"
#include "gotext/gotext.h"
#include "manager/resolve.h"
#include "model/options.h"
#include "network_report/encryption.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "pki/text_keys.h"
#include "services/log_driver.h"
#include "swarm/times.h"
#include "swarmd/v1/grants.calls.h"
#include "swarmkit/v1/ca.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

Status ListClusters(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  pb::ListClustersRequest request;
  SWARM_RETURN_IF_ERROR(ReadFilters(run, CommonFilters(request.mutable_filters())));
  SWARM_ASSIGN_OR_RETURN(const auto found, run.client.Call(pb::Control::kListClusters, request));
  ShowObjects(run, form, found.clusters(), ListTable(), {"ID", "Name"},
              [](const pb::Cluster& cluster) {
                return std::vector<std::string>{cluster.id(), cluster.spec().annotations().name()};
              });
  return Status::Ok();
}

// There is one cluster, so its name can be left out.
Result<pb::Cluster> WantedCluster(Invocation& run, const std::string& command) {
  if (run.arguments.size() > 1) {
    return run.Misused(command + " command takes exactly 1 argument");
  }
  if (!run.arguments.empty()) return FindCluster(run.client, run.arguments[0]);
  SWARM_ASSIGN_OR_RETURN(const auto all,
                         run.client.Call(pb::Control::kListClusters, pb::ListClustersRequest()));
  if (all.clusters_size() != 1) return run.Misused("cluster name missing");
  return all.clusters(0);
}

void PrintAuthority(const pb::Cluster& cluster, const std::string& rotation, Table& table) {
  const pb::CAConfig& config = cluster.spec().ca_config();
  table.Line("Certificate Authority settings:");
  if (config.has_node_cert_expiry()) {
    table.Line("  Certificate Validity Duration: " + DurationText(config.node_cert_expiry()));
  }
  if (!config.external_cas().empty()) {
    table.Line("  External CAs:");
    for (const auto& ca : config.external_cas()) {
      table.Line("    " + pb::ExternalCA::CAProtocol_Name(ca.protocol()) + ": " + ca.url());
    }
  }
  if (!rotation.empty()) table.Line("  Root Rotation: " + rotation);
  if (cluster.root_ca().join_tokens().worker().empty()) {
    return table.Line("  Join Tokens: (hidden)");
  }
  table.Line("  Join Tokens:");
  table.Line("    Worker: " + cluster.root_ca().join_tokens().worker());
  table.Line("    Manager: " + cluster.root_ca().join_tokens().manager());
}

Status SummarizeCluster(Invocation& run, const pb::Cluster& cluster) {
  std::string rotation;
  if (cluster.root_ca().has_root_rotation()) {
    SWARM_ASSIGN_OR_RETURN(rotation, RotationText(run.client, cluster));
  }
  const pb::ClusterSpec& spec = cluster.spec();
  Table table = SummaryTable();
  table.Line("ID\t: " + cluster.id());
  table.Line("Name\t: " + spec.annotations().name());
  table.Line("Orchestration settings:");
  table.Line("  Task history entries: " +
             std::to_string(spec.orchestration().task_history_retention_limit()));
  if (const auto encrypts = network_report::EncryptionSetting(spec))
    table.Line(std::string("  Traffic between nodes: ") +
               (*encrypts ? "encrypted" : "not encrypted"));
  table.Line("Dispatcher settings:");
  table.Line("  Dispatcher heartbeat period: " +
             DurationText(spec.dispatcher().heartbeat_period()));
  if (const auto timeout = option::kSilenceTimeout.In(spec.annotations()); timeout > Duration())
    table.Line("  Silence timeout: " + gotext::FormatDuration(*timeout));
  PrintAuthority(cluster, rotation, table);
  if (spec.task_defaults().has_log_driver()) {
    const pb::Driver& driver = spec.task_defaults().log_driver();
    table.Line("Default Log Driver\t: " + driver.name());
    const std::map<std::string, std::string> options(driver.options().begin(),
                                                     driver.options().end());
    for (const auto& [key, value] : options) {
      table.Line("  " + key + "\t" + (value.empty() ? "" : ": " + value));
    }
  }
  run.out += table.Text();
  return Status::Ok();
}

Status InspectCluster(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, WantedCluster(run, "inspect"));
  return ShowOne(run, cluster, [&] { return SummarizeCluster(run, cluster); });
}

Result<std::string> ReadPem(Invocation& run, const std::string& what, const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::stringstream text;
  if (in) text << in.rdbuf();
  if (!in) return run.Misused("cannot read the " + what + " from " + path);
  return DecodeCredential(text.str(), path);
}

// A root to move the cluster to.
Status SetRoot(Invocation& run, pb::CAConfig* config) {
  if (run.flags.Given("ca-cert")) {
    SWARM_ASSIGN_OR_RETURN(*config->mutable_signing_ca_cert(),
                           ReadPem(run, "root certificate", run.flags.String("ca-cert")));
  }
  if (run.flags.Given("ca-key")) {
    SWARM_ASSIGN_OR_RETURN(*config->mutable_signing_ca_key(),
                           ReadPem(run, "root key", run.flags.String("ca-key")));
  }
  return Status::Ok();
}

Status SetExternalCas(Invocation& run, pb::CAConfig* config) {
  if (!run.flags.Given("external-ca")) return Status::Ok();
  config->clear_external_cas();
  for (const std::string& text : run.flags.Strings("external-ca")) {
    if (text.empty()) continue;  // clears the list
    auto parsed = cfssl::ParseExternalCa(text);
    if (!parsed.ok()) return run.Misused(parsed.status().message());
    auto& options = *parsed->mutable_options();
    if (const auto file = options.find("cacert"); file != options.end()) {
      SWARM_ASSIGN_OR_RETURN(*parsed->mutable_ca_cert(),
                             ReadPem(run, "external CA's certificate", file->second));
      options.erase(file);
    }
    *config->add_external_cas() = std::move(*parsed);
  }
  return Status::Ok();
}

Status SetRotation(Invocation& run, pb::KeyRotation* rotation) {
  if (run.flags.Given("rotate-join-token")) {
    const std::string role = ToLower(run.flags.String("rotate-join-token"));
    if (role == "worker") {
      rotation->set_worker_join_token(true);
    } else if (role == "manager") {
      rotation->set_manager_join_token(true);
    } else {
      return run.Misused("--rotate-join-token flag must be followed by 'worker' or 'manager'");
    }
  }
  rotation->set_manager_unlock_key(run.flags.Bool("rotate-unlock-key"));
  return Status::Ok();
}

// The key is told by a service of its own, not with the cluster.
Status PrintUnlockKey(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const auto response,
                         run.client.Call(pb::CA::kGetUnlockKey, pb::GetUnlockKeyRequest()));
  if (response.unlock_key().empty()) {
    run.out += "Managers not auto-locked\n";
  } else {
    run.out +=
        "Managers auto-locked.  Unlock key: " + pki::FormatUnlockKey(response.unlock_key()) + "\n";
  }
  return Status::Ok();
}

Status UnlockKey(Invocation& run) {
  // Of whatever name: a manager knows the key of its own cluster.
  if (run.arguments.size() > 1) {
    return run.Misused("unlock-key command takes exactly 1 argument");
  }
  return PrintUnlockKey(run);
}

// A Docker Engine knows no grants.
int CountValidGrants(Invocation& run) {
  const auto listed =
      run.client.Call(swarmd::v1::Grants::kListGrants, swarmd::v1::ListGrantsRequest());
  if (!listed.ok()) return 0;
  return static_cast<int>(
      std::ranges::count(listed->grants(), swarmd::v1::Grant::VALID, &swarmd::v1::Grant::state));
}

Status UpdateCluster(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, WantedCluster(run, "update"));
  pb::UpdateClusterRequest request;
  request.set_cluster_id(cluster.id());
  *request.mutable_cluster_version() = cluster.meta().version();
  pb::ClusterSpec* spec = request.mutable_spec();
  *spec = cluster.spec();
  SWARM_RETURN_IF_ERROR(SetClusterSettings(run, spec));
  if (const Status able = CheckNodesCanEncrypt(run); !able.ok()) {
    return able.WithMessage(able.message() +
                            "\nhint: nothing was changed. Fix that node or remove it, or accept "
                            "unencrypted traffic with `swarmctl cluster update --encrypt=false`");
  }
  if (run.flags.Given("autolock")) {
    spec->mutable_encryption_config()->set_auto_lock_managers(run.flags.Bool("autolock"));
  }
  // Any other number than the last asks for a new root.
  if (run.flags.Bool("rotate-ca")) {
    spec->mutable_ca_config()->set_force_rotate(spec->ca_config().force_rotate() + 1);
  }
  SWARM_RETURN_IF_ERROR(SetRotation(run, request.mutable_rotation()));
  // They are counted first, because the caller's own may be among them.
  const int grants =
      run.flags.Bool("rotate-ca") || run.flags.Given("ca-cert") ? CountValidGrants(run) : 0;
  SWARM_ASSIGN_OR_RETURN(const auto response,
                         run.client.Call(pb::Control::kUpdateCluster, request));
  if (grants > 0 && response.cluster().root_ca().has_root_rotation()) {
    run.Warn("all access grants (" + std::to_string(grants) +
             ") become invalid when the rotation is complete. Then run `swarmctl access renew NAME "
             "--out FOLDER` on a manager for each grant, and give the new folder to its holder");
  }
  if (network_report::EncryptionSetting(cluster.spec()) == true &&
      network_report::EncryptionSetting(*spec) == false)
    run.Warn(
        "traffic between nodes is no longer encrypted, except on networks with the option "
        "`encrypted`");
  run.out += response.cluster().id() + "\n";
  return run.flags.Bool("rotate-unlock-key") ? PrintUnlockKey(run) : Status::Ok();
}

std::vector<FlagSpec> UpdateFlags() {
  std::vector<FlagSpec> out = {
      {"rotate-join-token", 0, FlagKind::kString, "", "Rotate join token for worker or manager"},
      {"rotate-ca", 0, FlagKind::kBool, "",
       "Create a new root certificate and move all nodes to it without interruption; afterwards "
       "the join tokens change, and all access grants become invalid"},
      {"rotate-unlock-key", 0, FlagKind::kBool, "", "Rotate manager unlock key"},
      {"autolock", 0, FlagKind::kBool, "",
       "Enable or disable manager autolocking (requiring an unlock key to start a stopped "
       "manager)"},
  };
  for (FlagSpec& flag : out) {
    if (flag.name == "rotate-join-token") flag.choices = {"worker", "manager"};
  }
  for (FlagSpec& flag : ClusterSettingFlags()) out.push_back(std::move(flag));
  return out;
}

}  // namespace

std::vector<FlagSpec> ClusterSettingFlags() {
  std::vector<FlagSpec> out = {
      {"taskhistory", 0, FlagKind::kInt, "",
       "Number of historic task entries to retain per slot or node"},
      {"certexpiry", 0, FlagKind::kDuration, "2160h0m0s",
       "Duration node certificates will be valid for"},
      {"external-ca", 0, FlagKind::kRepeated, "",
       "External CA that signs certificates: protocol=cfssl,url=https://HOST/PATH[,cacert=FILE]; "
       "FILE is the CA's root certificate (default: the cluster's); replaces the current list, and "
       "'' clears it"},
      {"heartbeatperiod", 0, FlagKind::kDuration, "", "How often agents send heartbeats"},
      {"silence-timeout", 0, FlagKind::kDuration, "",
       "How long a node may be unreachable before its tasks are replaced on other nodes (0s = one "
       "heartbeat period)"},
      {"encrypt", 0, FlagKind::kBool, "",
       "Encrypt all overlay traffic between nodes, including domains and published ports; "
       "--encrypt=false accepts unencrypted traffic"},
      {"log-driver", 0, FlagKind::kString, "", "Set default log driver for cluster"},
      {"log-opt", 0, FlagKind::kPairs, "", "Set options for default log driver"},
      {"ca-cert", 0, FlagKind::kString, "",
       "File with a root certificate to move all nodes to; without --ca-key, an external CA must "
       "sign the certificates"},
      {"ca-key", 0, FlagKind::kString, "", "File with the private key of --ca-cert"},
  };
  for (FlagSpec& flag : out) {
    if (flag.name == "ca-cert" || flag.name == "ca-key") flag.completes = Completes::kFiles;
  }
  AllowEmpty({"external-ca", "log-driver"}, &out);
  return out;
}

Status SetClusterSettings(Invocation& run, pb::ClusterSpec* spec) {
  if (run.flags.Given("taskhistory")) {
    spec->mutable_orchestration()->set_task_history_retention_limit(run.flags.Int("taskhistory"));
  }
  if (run.flags.Given("heartbeatperiod")) {
    SetDuration(run.flags.Time("heartbeatperiod"),
                spec->mutable_dispatcher()->mutable_heartbeat_period());
  }
  if (run.flags.Given("silence-timeout")) {
    const Duration timeout = run.flags.Time("silence-timeout");
    option::kSilenceTimeout.Set(spec->mutable_annotations()->mutable_labels(),
                                gotext::FormatDuration(timeout));
    const Duration period = ToDuration(spec->dispatcher().heartbeat_period());
    if (timeout > Duration::zero() && timeout < period) {
      run.Warn("a node may still be unreachable for the heartbeat period of " +
               gotext::FormatDuration(period) + ": lower that period too, with --heartbeatperiod");
    }
  }
  if (run.flags.Given("encrypt")) {
    option::kEncrypt.Set(spec->mutable_annotations()->mutable_labels(),
                         run.flags.Bool("encrypt") ? "true" : "false");
  }
  if (run.flags.Given("certexpiry")) {
    SetDuration(run.flags.Time("certexpiry"),
                spec->mutable_ca_config()->mutable_node_cert_expiry());
  }
  SWARM_RETURN_IF_ERROR(SetRoot(run, spec->mutable_ca_config()));
  SWARM_RETURN_IF_ERROR(SetExternalCas(run, spec->mutable_ca_config()));
  if (!run.flags.Given("log-driver") && !run.flags.Given("log-opt")) return Status::Ok();
  const Status status = SetLogDriver(run.flags, spec->mutable_task_defaults());
  return status.ok() ? status : run.Misused(status.message());
}

Status CheckNodesCanEncrypt(Invocation& run) {
  if (!run.flags.Bool("encrypt")) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  for (const pb::Node& node : found.nodes())
    SWARM_RETURN_IF_ERROR(network_report::CheckCanEncrypt(node.description()));
  return Status::Ok();
}

namespace {

Command ClusterCommands() {
  constexpr auto kNames = Completes::kClusters;
  return {"cluster",
          {},
          "",
          "Configure, upgrade and back up the cluster",
          {},
          {BackupCommand(),
           {"inspect",
            {},
            "[cluster name]",
            "Inspect a cluster",
            {FormatFlag()},
            {},
            InspectCluster,
            kNames},
           {"ls", {"list"}, "", "List clusters", ListFlags(kCommonFilters), {}, ListClusters},
           {"unlock-key",
            {},
            "[cluster name]",
            "Print the key that unlocks managers",
            {},
            {},
            UnlockKey,
            kNames},
           {"update",
            {},
            "[cluster name]",
            "Update a cluster",
            UpdateFlags(),
            {},
            UpdateCluster,
            kNames}},
          nullptr};
}

const RegisteredCommand kClusterCommands(ClusterCommands);

}  // namespace
}  // namespace swarm::ctl
