// The flags of `service create` and `service update`, as help shows them.
#include <utility>

#include "cli/list_changes.h"
#include "services/service_flags.h"

namespace swarm::ctl {
namespace {

using K = FlagKind;
using Specs = std::vector<FlagSpec>;

void Add(Specs* out, const std::string& group, Specs specs) {
  for (FlagSpec& spec : specs) {
    spec.group = group;
    out->push_back(std::move(spec));
  }
}

void Describe(Specs* specs, const std::string& name, std::vector<std::string> choices,
              Completes completes = Completes::kNothing) {
  for (FlagSpec& spec : *specs) {
    if (spec.name != name) continue;
    spec.choices = choices;
    spec.completes = completes;
  }
}

void SetAliases(Specs* specs) {
  // The names and letters that Docker's client has for them.
  constexpr struct {
    std::string_view name;
    char letter;
    std::string_view alias;
  } kDocker[] = {
      {"label", 'l', ""},
      {"env", 'e', ""},
      {"dir", 'w', "workdir"},
      {"user", 'u', ""},
      {"tty", 't', ""},
      {"publish", 'p', ""},
      {"add-capability", 0, "cap-add"},
      {"rm-capability", 0, "cap-drop"},
      {"memory-limit", 0, "limit-memory"},
      {"memory-reservation", 0, "reserve-memory"},
      {"cpu-limit", 0, "limit-cpu"},
      {"cpu-reservation", 0, "reserve-cpu"},
      {"pids-limit", 0, "limit-pids"},
      {"generic-resources", 0, "generic-resource"},
      {"update-on-failure", 0, "update-failure-action"},
      {"rollback-on-failure", 0, "rollback-failure-action"},
      // What SwarmKit's tool calls otherwise.
      {"mount-rm", 0, "rm-mount"},
      {"secret-add", 0, "add-secret"},
      {"secret-rm", 0, "rm-secret"},
      {"config-add", 0, "add-config"},
      {"config-rm", 0, "rm-config"},
  };
  for (const auto& [name, letter, alias] : kDocker) {
    for (FlagSpec& spec : *specs) {
      if (spec.name != name) continue;
      spec.shorthand = letter;
      if (!alias.empty()) spec.aliases.emplace_back(alias);
    }
  }
}

Specs ServiceItself() {
  return {
      {"name", 0, K::kString, "", "Service name"},
      {"label", 0, K::kPairs, "", "Service label (key=value)"},
      {"replicas", 0, K::kUint, "1",
       "Number of replicas of a replicated service, or of tasks that must complete in a replicated "
       "job"},
      {"max-concurrent", 0, K::kUint, "",
       "Number of tasks of a replicated job that run at once (default: all)"},
  };
}

Specs Container() {
  return {
      {"image", 0, K::kString, "", "Container image"},
      {"command", 0, K::kTexts, "", "Override entrypoint in the container"},
      {"args", 0, K::kTexts, "", "Args to pass to the container"},
      {"env", 0, K::kPairs, "", "Environment variables to pass to the container (NAME=value)"},
      {"container-label", 0, K::kPairs, "", "Container label (key=value)"},
      {"dir", 0, K::kString, "", "Working directory"},
      {"user", 0, K::kString, "", "User, user:group"},
      {"group", 0, K::kStrings, "", "Additional groups for the user"},
      {"tty", 0, K::kBool, "", "Open a tty"},
      {"open-stdin", 0, K::kBool, "", "Open stdin"},
      {"init", 0, K::kBool, "",
       "Run an init inside the container that forwards signals and reaps processes"},
      {"read-only", 0, K::kBool, "", "Mount the root file system read-only"},
      {"stop-signal", 0, K::kString, "", "Signal that stops the container"},
      {"stop-grace-period", 0, K::kDuration, "",
       "Time that the container has to stop before it is killed"},
      {"isolation", 0, K::kString, "", "Isolation on Windows (default|process|hyperv)"},
      {"add-capability", 0, K::kStrings, "", "Add a kernel capability"},
      {"rm-capability", 0, K::kStrings, "", "Remove a kernel capability"},
      {"sysctl", 0, K::kPairs, "", "Kernel parameter (key=value)"},
  };
}

Specs Health() {
  return {
      {"health-cmd", 0, K::kString, "", "Command that checks whether the container is healthy"},
      {"health-interval", 0, K::kDuration, "", "Time between checks"},
      {"health-timeout", 0, K::kDuration, "", "Longest time for one check"},
      {"health-retries", 0, K::kInt, "",
       "Failed checks in a row after which the container is unhealthy"},
      {"health-start-period", 0, K::kDuration, "",
       "Time after the start during which failed checks do not count"},
      {"no-healthcheck", 0, K::kBool, "", "Disable the health check of the image"},
  };
}

Specs Resources() {
  return {
      {"memory-reservation", 0, K::kString, "", "Amount of reserved memory (e.g. 512m)"},
      {"memory-limit", 0, K::kString, "", "Memory limit (e.g. 512m, 1.5g, 64MiB)"},
      {"memory-swap", 0, K::kString, "",
       "Swap limit; needs a memory limit (e.g. 512m; -1 = unlimited)"},
      {"memory-swappiness", 0, K::kInt, "", "Swappiness, 0 to 100"},
      {"cpu-reservation", 0, K::kString, "", "Number of CPU cores reserved (e.g. 0.5)"},
      {"cpu-limit", 0, K::kString, "", "CPU cores limit (e.g. 0.5)"},
      {"generic-resources", 0, K::kString, "", "Generic resources to reserve (e.g. gpu=3,fpga=1)"},
      {"pids-limit", 0, K::kInt, "", "Maximum number of processes (0 = unlimited)"},
      {"ulimit", 0, K::kStrings, "", "Ulimit options, name=soft[:hard]"},
      {"oom-score-adj", 0, K::kInt, "", "OOM score adjustment"},
  };
}

Specs Updating() {
  return {
      {"update-parallelism", 0, K::kUint, "1", "Task update parallelism (0 = all at once)"},
      {"update-delay", 0, K::kDuration, "", "Delay between task updates (0s = none)"},
      {"update-on-failure", 0, K::kString, "",
       "Action on failure during update (pause|continue|rollback)"},
      {"update-order", 0, K::kString, "", "Order of updates (stop-first|start-first)"},
      {"update-monitor", 0, K::kDuration, "", "How long to monitor each updated task for failure"},
      {"update-max-failure-ratio", 0, K::kString, "",
       "Fraction of tasks that may fail during an update, 0 to 1"},
      {"rollback-parallelism", 0, K::kUint, "1",
       "Task update parallelism during rollback (0 = all at once)"},
      {"rollback-delay", 0, K::kDuration, "",
       "Delay between task updates during rollback (0s = none)"},
      {"rollback-on-failure", 0, K::kString, "",
       "Action on failure during rollback (pause|continue)"},
      {"rollback-order", 0, K::kString, "",
       "Order of updates during rollback (stop-first|start-first)"},
      {"rollback-monitor", 0, K::kDuration, "",
       "How long to monitor each task for failure after a rollback"},
      {"rollback-max-failure-ratio", 0, K::kString, "",
       "Fraction of tasks that may fail during a rollback, 0 to 1"},
  };
}

Specs Restarting() {
  return {
      {"restart-condition", 0, K::kString, "any",
       "Condition to restart the task (any, failure, none)"},
      {"restart-delay", 0, K::kDuration, "5s", "Delay between task restarts"},
      {"restart-max-attempts", 0, K::kUint, "",
       "Maximum number of restart attempts (0 = unlimited)"},
      {"restart-window", 0, K::kDuration, "0s",
       "Time window to evaluate restart attempts (0 = unlimited)"},
  };
}

Specs Placement() {
  return {
      {"constraint", 0, K::kStrings, "", "Placement constraint (e.g. node.labels.key==value)"},
      {"placement-pref", 0, K::kStrings, "", "Placement preference (e.g. spread=node.labels.rack)"},
      {"platform", 0, K::kStrings, "", "Platforms that can run the image (e.g. linux/amd64)"},
      {"replicas-max-per-node", 0, K::kUint, "",
       "Maximum number of replicas per node (only works in replicated service mode)"},
  };
}

Specs Networking() {
  return {
      {"ports", 0, K::kStrings, "",
       "Ports to publish, name:target[/protocol][:published] (e.g. web:80:8080)"},
      {"publish-mode", 0, K::kString, "", "How to publish the ports of --ports (host|ingress)"},
      {"endpoint-mode", 0, K::kString, "", "How clients find the tasks (vip|dnsrr)"},
      {"network", 0, K::kStrings, "", "Network names"},
      {"hostname", 0, K::kString, "", "Container hostname"},
      {"host", 0, K::kStrings, "", "Additional line for the hosts file (e.g. \"10.0.0.1 db\")"},
      {"dns", 0, K::kStrings, "", "Name servers"},
      {"dns-search", 0, K::kStrings, "", "DNS search domains"},
      {"dns-option", 0, K::kStrings, "", "DNS resolver options"},
  };
}

Specs Files(ServiceVerb verb) {
  Specs out = {
      {"bind", 0, K::kStrings, "", "Define a bind mount, source:target"},
      {"volume", 0, K::kStrings, "", "Define a volume mount, target"},
      {"tmpfs", 0, K::kStrings, "", "Define a tmpfs mount, target[:options]"},
      {"npipe", 0, K::kStrings, "", "Define an npipe mount, source:target"},
      {"mount", 0, K::kRepeated, "",
       "Define any mount, type=volume,source=name,target=path[,readonly][,volume-driver=...]"},
  };
  if (verb == ServiceVerb::kCreate) {
    out.push_back({"secret", 0, K::kStrings, "", "Add a secret from swarm, name[:target]"});
    out.push_back({"config", 0, K::kStrings, "", "Add a config from swarm, name[:target]"});
    return out;
  }
  out.push_back({"mount-rm", 0, K::kStrings, "", "Remove a mount by its target"});
  out.push_back({"secret-add", 0, K::kStrings, "", "Add a secret, name[:target]"});
  out.push_back({"secret-rm", 0, K::kStrings, "", "Remove a secret by name or ID"});
  out.push_back({"config-add", 0, K::kStrings, "", "Add a config, name[:target]"});
  out.push_back({"config-rm", 0, K::kStrings, "", "Remove a config by name or ID"});
  for (FlagSpec& spec : out) {
    if (spec.name == "mount") spec.aliases.emplace_back("mount-add");
  }
  return out;
}

// What changes a part of a list.
Specs PartialChanges() {
  Specs out = {{"publish-rm", 0, K::kStrings, "", "Remove a published port by its target port"},
               {"replace-lists", 0, K::kBool, "",
                "Let --env, --label, --network and similar flags replace their whole lists"}};
  const auto add = [&out](Specs specs) {
    for (FlagSpec& spec : specs) out.push_back(std::move(spec));
  };
  add(PairChangeFlags("label", "a service label"));
  add(PairChangeFlags("container-label", "a container label"));
  add(PairChangeFlags("env", "an environment variable"));
  add(PairChangeFlags("sysctl", "a kernel parameter"));
  add(TextChangeFlags("constraint", "a placement constraint"));
  add(TextChangeFlags("placement-pref", "a placement preference"));
  add(TextChangeFlags("network", "a network"));
  add(TextChangeFlags("host", "a line of the hosts file (name:address)"));
  add(TextChangeFlags("dns", "a name server"));
  add(TextChangeFlags("dns-search", "a DNS search domain"));
  add(TextChangeFlags("dns-option", "a DNS resolver option"));
  add(TextChangeFlags("group", "a group of the user"));
  return out;
}

}  // namespace

std::vector<FlagSpec> ServiceFlags(ServiceVerb verb) {
  Specs out = ServiceItself();
  if (verb == ServiceVerb::kCreate) {
    out.push_back({"mode", 0, K::kString, "replicated",
                   "Service mode (replicated|global|replicated-job|global-job); a job ends once "
                   "its tasks have completed"});
    Describe(&out, "mode", {"replicated", "global", "replicated-job", "global-job"});
  } else {
    out.push_back({"force", 0, K::kBool, "", "Force tasks to restart even if nothing has changed"});
    out.push_back(
        {"pull", 0, K::kBool, "", "Restart the tasks with the newest image of their tag"});
    out.push_back({"rollback", 0, K::kBool, "",
                   "Return to the settings before the last update, like `service rollback`"});
    Add(&out, "Adding and removing list items", PartialChanges());
  }
  Add(&out, "Container", Container());
  Add(&out, "Health", Health());
  Add(&out, "Resources", Resources());
  Add(&out, "Updates and rollbacks", Updating());
  Add(&out, "Restarts", Restarting());
  Add(&out, "Placement", Placement());
  Add(&out, "Network", Networking());
  Add(&out, "Network",
      {{verb == ServiceVerb::kCreate ? "publish" : "publish-add", 0, K::kRepeated, "",
        "Publish a port, published:target[/protocol] (e.g. 8080:80)"}});
  Add(&out, "Files", Files(verb));
  Add(&out, "Logging",
      {{"log-driver", 0, K::kString, "", "Specify a log driver"},
       {"log-opt", 0, K::kPairs, "", "Add log driver options"}});
  const std::vector<std::string> orders{"stop-first", "start-first"};
  Describe(&out, "update-on-failure", {"pause", "continue", "rollback"});
  Describe(&out, "update-order", orders);
  Describe(&out, "rollback-on-failure", {"pause", "continue"});
  Describe(&out, "rollback-order", orders);
  Describe(&out, "restart-condition", {"any", "failure", "none"});
  Describe(&out, "publish-mode", {"host", "ingress"});
  Describe(&out, "endpoint-mode", {"vip", "dnsrr"});
  Describe(&out, "isolation", {"default", "process", "hyperv"});
  for (const char* name : {"network", "network-add", "network-rm"}) {
    Describe(&out, name, {}, Completes::kNetworks);
  }
  for (const char* name : {"secret", "secret-add"}) Describe(&out, name, {}, Completes::kSecrets);
  for (const char* name : {"config", "config-add"}) Describe(&out, name, {}, Completes::kConfigs);
  AllowEmpty({"constraint", "dir", "dns", "dns-option", "dns-search", "generic-resources", "group",
              "health-cmd", "host", "hostname", "log-driver", "placement-pref", "platform", "ports",
              "stop-signal", "ulimit", "user"},
             &out);
  // A new service has no networks to clear, so there it would be an empty name.
  if (verb == ServiceVerb::kUpdate) AllowEmpty({"network"}, &out);
  SetAliases(&out);
  return out;
}

}  // namespace swarm::ctl
