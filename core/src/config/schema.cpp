#include "config/schema.h"

#include <array>

#include "base/host_port.h"
#include "config/values.h"
#include "host/plan.h"

namespace swarm::config {
namespace {

constexpr SettingDescriptor Text(const char* key, const char* value, const char* help) {
  return {key, SettingType::kString, value, help};
}

constexpr SettingDescriptor Secret(const char* key, const char* help) {
  return {key, SettingType::kString, "\"\"", help, 0, 0, "", true};
}

constexpr SettingDescriptor Choice(const char* key, const char* value, const char* help,
                                   const char* choices) {
  return {key, SettingType::kChoice, value, help, 0, 0, choices};
}

constexpr std::array<SettingDescriptor, 12> kNode = {{
    Text("hostname", "\"\"", "Name of this node. Empty: the machine's hostname."),
    Text("state_dir", "/var/lib/swarmd",
         "Folder for everything the node stores. It is created if it is missing."),
    Choice("on_stop", "detach",
           "Effect on tasks when swarmd stops. detach: they keep running. leave: they are removed.",
           "detach,leave"),
    {"force_new_cluster", SettingType::kBool, "false",
     "Keep the cluster's data but drop its other managers. Applies to one start only."},
    {"auto_lock", SettingType::kBool, "false",
     "Lock the managers of a new cluster, so that they need the unlock key to start."},
    Secret("unlock_key", "Unlock key of a locked cluster: SWMKEY-1-... Empty: none."),
    Text("unlock_key_file", "\"\"",
         "File that holds the unlock key. It is read only if unlock_key is empty. If it is "
         "missing, a "
         "locked manager waits for `swarmctl unlock`."),
    {"external_cas", SettingType::kStringList, "[]",
     "External CAs that sign certificates for a new cluster, each as "
     "\"protocol=cfssl,url=https://...\"."},
    Text("generic_resources", "\"\"",
         "Resources other than CPU and memory that the node offers, such as "
         "\"fpga=2,gpu=UUID1,gpu=UUID2\"."),
    {"safe_mode", SettingType::kBool, "false",
     "Serve the control API without starting or stopping any task, so that a harmful object can be "
     "removed."},
    Text("restore", "\"\"",
         "Backup file from `swarmctl cluster backup` to restore. This node becomes the cluster's "
         "only manager. Applies to one start only. Empty: none."),
    Text("restore_key_file", "\"\"",
         "File that holds the key of that backup. Empty: the backup's name with .key added."),
}};

constexpr std::array<SettingDescriptor, 4> kListen = {{
    Text("remote", "0.0.0.0:4242", "host:port to listen on for managers and agents."),
    Text("advertise", "\"\"",
         "host:port at which other nodes reach this node. Empty: the --advertise-addr of `swarmctl "
         "init` or `swarmctl join`, or else detected."),
    Text("metrics", "\"\"",
         "host:port of the HTTP monitoring endpoints /metrics, /healthz and /readyz. They require "
         "no authentication. Empty: none."),
    Text("debug", "\"\"",
         "Loopback address and port of the debug endpoints: the monitoring endpoints, /loops, and "
         "/log, which changes log levels. Empty: none."),
}};

constexpr std::array<SettingDescriptor, 4> kControl = {{
    Text("socket", "/var/run/swarmd.sock",
         "Path of the socket. A socket that an earlier run left behind is replaced."),
    Text("mode", "\"0660\"", "Permission bits of the socket, in octal."),
    Text("group", "\"\"", "Group that owns the socket. Empty: the group swarmd runs as."),
    {"plaintext", SettingType::kBool, "true",
     "Also accept HTTP/2 without TLS on the socket, which makes swarmctl faster."},
}};

constexpr std::array<SettingDescriptor, 3> kJoin = {{
    Text("address", "\"\"",
         "host:port of a manager to join through. Empty: continue from the state folder. A new "
         "node then waits for `swarmctl init` or `swarmctl join`; without `version` it creates a "
         "cluster."),
    Text("token_file", "\"\"",
         "File that holds the join token. It is read only if token is empty."),
    Secret("token",
           "Join token: SWMTKN-1-... It decides whether the node joins as a manager or a worker."),
}};

constexpr std::array<SettingDescriptor, 2> kLog = {{
    Choice("level", "info", "Lowest level to log.", "debug,info,warn,warning,error,fatal,panic"),
    Choice("format", "text", "Format of the log. text: for people. json: for programs.",
           "text,json"),
}};

constexpr std::array<CoreSection, 5> kSections = {{
    {"node", "This node.", kNode},
    {"listen", "Addresses on which this node listens.", kListen},
    {"listen.control", "Local socket for swarmctl and other clients.", kControl},
    {"join", "How the node joins a cluster. Applies to its first start only.", kJoin},
    {"log", "The log, which goes to standard error.", kLog},
}};

constexpr SettingDescriptor kPluginPath = {
    "path", SettingType::kStringList, "[]",
    "Folders to search for plugins, in this order, before swarmd's own folder."};

constexpr std::array<PluginSection, 10> kPluginSections = {{
    {"consensus", "Consensus: how the managers replicate the cluster's state.", "consensus"},
    {"store", "The cluster's state.", "store"},
    {"proxy", "Forwarding of calls that only the leader can answer.", "proxy"},
    {"dispatcher", "Distribution of tasks to agents.", "dispatcher"},
    {"ca", "Certificates of this node and of nodes that join.", "identity,ca"},
    {"agent", "The part that runs this node's tasks through executors.", "agent"},
    {"executor",
     "Ways to run tasks. A task selects one with the label swarm.executor. The default one runs "
     "all others.",
     "executor", true},
    {"network", "Networks that connect tasks across nodes. none: only Docker Engines have them.",
     "network"},
    {"control", "APIs for clients.", "control", true},
    {"components",
     "Components that turn services into running tasks. To add a component to the defaults, write "
     "[{use: defaults}, {use: my-component}].",
     "", true},
}};

const Node* At(const Node& root, std::string_view path) {
  const Node* node = &root;
  while (node != nullptr && !path.empty()) {
    const std::size_t dot = path.find('.');
    node = node->Find(path.substr(0, dot));
    path = dot == std::string_view::npos ? "" : path.substr(dot + 1);
  }
  return node;
}

// Nothing when `text` is a good address; else a hint for the message, which may be empty.
std::optional<std::string> AddressFault(std::string_view text) {
  const auto address = base::HostPort::Split(text);
  if (!text.starts_with('[') && address.host.find(':') != std::string::npos)
    return "; write an IPv6 address in brackets: \"[::1]:4242\"";
  const auto port = ParseInteger(address.port);
  if (port && *port >= 0 && *port <= 65535) return std::nullopt;
  return "";
}

// The value that counts: of a flag given twice, the last one.
const Node* Given(const Node& root, std::string_view path) {
  const Node* node = At(root, path);
  return node != nullptr && node->from_flag && !node->items.empty() ? &node->items.back() : node;
}

void CheckAddress(const Node& root, std::string_view path, const std::string& value,
                  Errors& errors) {
  if (value.empty()) return;
  const std::optional<std::string> fault = AddressFault(value);
  const Node* node = Given(root, path);
  if (!fault || node == nullptr) return;
  errors.Add(node->place, std::string(path) +
                              ": expected host:port with a port from 0 to 65535, got " +
                              Describe(*node) + *fault);
}

// The address told to others. Without a port it has that of listen.remote, as with Docker.
std::string CheckAdvertised(const Node& root, const NodeConfig::Listen& listen, Errors& errors) {
  std::string address = listen.advertise;
  const Node* node = Given(root, "listen.advertise");
  if (address.empty() || node == nullptr) return address;
  const auto advertised = base::HostPort::Split(address);
  if (advertised.wildcard()) {
    errors.Add(node->place, "listen.advertise: " + Describe(*node) +
                                " is not an address that other nodes can reach; use an address of "
                                "this machine, or leave it empty to detect the address");
    return address;
  }
  const std::string port = base::HostPort::Split(listen.remote).port;
  if (advertised.port.empty() && !address.ends_with(':') && ParseInteger(port) > 0)
    address += ":" + port;
  CheckAddress(root, "listen.advertise", address, errors);
  return address;
}

// Only a shell knows ~ and $NAME: taken as they are, they would name a folder called "~".
void CheckPath(const Node& root, std::string_view path, const std::string& value, Errors& errors) {
  const std::size_t dollar = value.find('$');
  const bool variable = dollar != std::string::npos && dollar + 1 < value.size() &&
                        (value[dollar + 1] == '{' || value[dollar + 1] == '_' ||
                         (value[dollar + 1] >= 'A' && value[dollar + 1] <= 'Z'));
  if (!value.starts_with('~') && !variable) return;
  const Node* node = Given(root, path);
  if (node == nullptr) return;
  errors.Add(node->place, std::string(path) + ": " + (variable ? "variables are" : "~ is") +
                              " not expanded here; write the whole path instead of " +
                              Describe(*node));
}

unsigned CheckMode(const Node& root, const std::string& value, Errors& errors) {
  unsigned mode = 0;
  bool good = !value.empty() && value.size() <= 4;
  for (const char c : value) {
    good = good && c >= '0' && c <= '7';
    mode = mode * 8 + static_cast<unsigned>(c - '0');
  }
  if (good && mode <= 0777) return mode;
  const Node* node = At(root, "listen.control.mode");
  if (node != nullptr && node->kind == Node::Kind::kScalar) {
    errors.Add(node->place,
               "listen.control.mode: expected octal permission bits such as \"0660\", got " +
                   Describe(*node));
  }
  return 0;
}

}  // namespace

std::span<const CoreSection> CoreSections() { return kSections; }

std::vector<std::string> SubsectionsOf(std::string_view path) {
  std::vector<std::string> out;
  for (const CoreSection& section : kSections) {
    const std::size_t dot = section.path.rfind('.');
    const bool top = dot == std::string_view::npos;
    if ((top ? "" : section.path.substr(0, dot)) != path) continue;
    out.emplace_back(top ? section.path : section.path.substr(dot + 1));
  }
  return out;
}

const SettingDescriptor& PluginPathSetting() { return kPluginPath; }

std::span<const PluginSection> PluginSections() { return kPluginSections; }

std::string_view PluginPrefix(std::string_view section) {
  if (section == "executor") return "executor-";
  return section == "network" ? "network-" : "";
}

std::string PluginName(std::string_view section, std::string_view use) {
  const std::string_view prefix = PluginPrefix(section);
  return std::string(use.starts_with(prefix) ? "" : prefix) + std::string(use);
}

std::string UseOf(const PluginSection& section, const PluginDescriptor& descriptor) {
  const std::string_view name = descriptor.name;
  const std::string_view prefix = PluginPrefix(section.key);
  return std::string(name.starts_with(prefix) ? name.substr(prefix.size()) : name);
}

const PluginSection& SectionFor(const PluginDescriptor& descriptor) {
  for (const PluginSection& section : kPluginSections) {
    const std::vector<std::string> roles = host::SplitList(section.roles);
    for (std::size_t u = 0; u < descriptor.unit_count; ++u) {
      const std::string_view role = descriptor.units[u].role;
      if (std::ranges::count(roles, role.substr(0, role.find('/'))) > 0) return section;
    }
  }
  return kPluginSections.back();
}

Node* FindPluginEntry(Node& list, std::string_view name) {
  for (Node& item : list.items) {
    const Node* own = item.Find("name");
    const Node* use = item.Find("use");
    if (own != nullptr ? own->scalar == name : use != nullptr && use->scalar == name) return &item;
  }
  return nullptr;
}

void FillCore(const Node& root, NodeConfig& config, Errors& errors) {
  std::map<std::string_view, Settings> values;
  for (const CoreSection& section : kSections) {
    const Node* node = At(root, section.path);
    Node empty;
    empty.place = root.place;
    values.emplace(section.path, CheckSection(node == nullptr ? empty : *node, section.schema,
                                              SubsectionsOf(section.path), section.path, errors));
  }
  const Settings& node = values.at("node");
  config.node = {node.GetString("hostname"),
                 node.GetString("state_dir"),
                 node.GetString("on_stop") == "leave",
                 node.GetBool("force_new_cluster"),
                 node.GetBool("auto_lock"),
                 node.GetString("unlock_key"),
                 node.GetString("unlock_key_file"),
                 node.GetStringList("external_cas"),
                 node.GetString("generic_resources"),
                 node.GetBool("safe_mode"),
                 node.GetString("restore"),
                 node.GetString("restore_key_file")};
  const Settings& listen = values.at("listen");
  config.listen.remote = listen.GetString("remote");
  config.listen.advertise = listen.GetString("advertise");
  config.listen.metrics = listen.GetString("metrics");
  config.listen.debug = listen.GetString("debug");
  CheckAddress(root, "listen.remote", config.listen.remote, errors);
  CheckAddress(root, "listen.metrics", config.listen.metrics, errors);
  CheckAddress(root, "listen.debug", config.listen.debug, errors);
  config.listen.advertise = CheckAdvertised(root, config.listen, errors);
  const Settings& control = values.at("listen.control");
  config.listen.control = {control.GetString("socket"),
                           CheckMode(root, control.GetString("mode"), errors),
                           control.GetString("group"), control.GetBool("plaintext")};
  const Settings& join = values.at("join");
  config.join = {join.GetString("address"), join.GetString("token"), join.GetString("token_file")};
  CheckAddress(root, "join.address", config.join.address, errors);
  CheckPath(root, "node.state_dir", config.node.state_dir, errors);
  CheckPath(root, "node.unlock_key_file", config.node.unlock_key_file, errors);
  CheckPath(root, "node.restore", config.node.restore, errors);
  CheckPath(root, "node.restore_key_file", config.node.restore_key_file, errors);
  CheckPath(root, "listen.control.socket", config.listen.control.socket, errors);
  CheckPath(root, "join.token_file", config.join.token_file, errors);
  const Settings& log = values.at("log");
  config.log = {log.GetString("level"), log.GetString("format")};
}

}  // namespace swarm::config
