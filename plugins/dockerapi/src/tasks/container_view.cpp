#include "tasks/container_view.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "base/ip_address.h"
#include "base/strings.h"
#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "images/images.h"
#include "json_message.h"
#include "model/compose_view.h"
#include "model/hooks.h"
#include "swarm/objects.h"
#include "swarm/shapes.h"
#include "swarm/times.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

using ContainerState = TaskContainer::State;

template <class Range>
void WriteTextList(std::string_view name, const Range& texts, ObjectWriter& out) {
  ArrayWriter list(out.Key(name));
  for (const std::string& one : texts) text::AppendString(one, list.Next());
}

std::string StatusText(const TaskContainer& container, WallTime now) {
  const WallTime since = ToWallTime(container.task->status().timestamp());
  return model::ContainerStatusText(*container.task, container.state(), container.Health(),
                                    container.NodeName(), now - std::clamp(since, WallTime(), now));
}

// Omits the image's entrypoint and command, which only the task's node knows.
std::vector<std::string> CommandLineOf(const pb::ContainerSpec& spec) {
  std::vector<std::string> words(spec.command().begin(), spec.command().end());
  words.insert(words.end(), spec.args().begin(), spec.args().end());
  return words;
}

std::string NodeIpOf(const TaskContainer& container) {
  const bool known = container.node && !container.node->status().addr().empty();
  return known ? container.node->status().addr() : "0.0.0.0";
}

std::string PortKey(const pb::PortConfig& port) {
  return std::to_string(port.target_port()) + "/" + ProtocolOf(port);
}

// As in Docker, the network mode is the first network other than the ingress network.
std::string NetworkModeOf(const pb::Task& task) {
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    if (!attachment.network().spec().ingress()) return Networks::NameOf(attachment.network());
  }
  return "default";
}

void WriteNetworks(const pb::Task& task, ObjectWriter& out) {
  ObjectWriter all(out.Key("Networks"));
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    // A task has no interface on the ingress network.
    if (attachment.network().spec().ingress()) continue;
    ObjectWriter one(all.Key(Networks::NameOf(attachment.network())));
    one.Text("NetworkID", attachment.network().id());
    WriteTextList("Aliases", attachment.aliases(), one);
    for (const bool ipv6 : {false, true}) {
      std::optional<base::IpPrefix> found;
      for (const std::string& text : attachment.addresses()) {
        const auto prefix = base::IpPrefix::Parse(text);
        if (!found && prefix && prefix->address.ipv6() == ipv6) found = prefix;
      }
      one.Text(ipv6 ? "GlobalIPv6Address" : "IPAddress", found ? found->address.ToString() : "");
      one.Number(ipv6 ? "GlobalIPv6PrefixLen" : "IPPrefixLen",
                 found ? static_cast<std::uint64_t>(found->bits) : 0);
    }
  }
}

void WriteMounts(const pb::ContainerSpec& spec, ObjectWriter& out) {
  ArrayWriter all(out.Key("Mounts"));
  for (const pb::Mount& mount : spec.mounts()) {
    ObjectWriter one(all.Next());
    one.Text("Type", base::ToLower(pb::Mount::Type_Name(mount.type())));
    one.Text(mount.type() == pb::Mount::BIND ? "Source" : "Name", mount.source());
    one.Text("Destination", mount.target());
    one.Bool("RW", !mount.readonly());
  }
}

// StartedAt and FinishedAt are approximate, because a task's status has only the time of its last
// change.
void WriteState(const TaskContainer& container, ObjectWriter& out) {
  const pb::TaskStatus& status = container.task->status();
  const ContainerState state = container.state();
  const bool running = state == ContainerState::kRunning;
  const google::protobuf::Timestamp never;
  ObjectWriter object(out.Key("State"));
  object.Text("Status", container.StateWord());
  object.Bool("Running", running);
  object.Bool("Paused", false);
  object.Bool("Restarting", false);
  object.Bool("OOMKilled",
              conditions::ReasonOfError(status.err()) == conditions::TaskReason::kOutOfMemory);
  object.Bool("Dead", state == ContainerState::kDead);
  object.Key("Pid") += std::to_string(running ? status.container().pid() : 0);
  object.Key("ExitCode") += std::to_string(status.container().exit_code());
  object.Text("Error",
              state == ContainerState::kDead ? container.CheckNodeIsUp().message() : status.err());
  const bool exited = state == ContainerState::kExited;
  const auto& started = exited ? container.task->meta().created_at() : status.timestamp();
  object.Key("StartedAt") += QuotedTime(state == ContainerState::kCreated ? never : started);
  object.Key("FinishedAt") += QuotedTime(exited ? status.timestamp() : never);
  if (container.Health() == "none") return;
  ObjectWriter health(object.Key("Health"));
  health.Text("Status", container.Health());
  health.Number("FailingStreak", 0);
  health.Key("Log") += "[]";
}

model::ExposedPorts ExposedPortsOf(const TaskContainer& container) {
  model::ExposedPorts out = model::ExposedPortsOf(*container.task);
  if (container.image) {
    const std::string of_image = base::Join(container.image->exposed_ports, ",");
    out.merge(model::ParseExposedPorts(of_image).value_or(model::ExposedPorts()));
  }
  return out;
}

pb::PortConfig UnpublishedPort(const model::ExposedPort& exposed) {
  pb::PortConfig out;
  out.set_target_port(exposed.first);
  out.set_protocol(exposed.second);
  return out;
}

void WriteConfig(const TaskContainer& container, ObjectWriter& out) {
  const pb::ContainerSpec& spec = container.spec();
  ObjectWriter config(out.Key("Config"));
  config.Text("Hostname", spec.hostname().empty()
                              ? conditions::NoteOf(container.task->annotations(),
                                                   conditions::SlotNote::kHostname)
                              : spec.hostname());
  config.Text("User", spec.user());
  config.Bool("Tty", spec.tty());
  config.Bool("OpenStdin", spec.open_stdin());
  pb::ContainerSpec variables;
  *variables.mutable_env() = spec.env();
  model::RemoveHookVariables(&variables);
  WriteTextList("Env", variables.env(), config);
  WriteTextList("Entrypoint", spec.command(), config);
  WriteTextList("Cmd", spec.args(), config);
  config.Text("Image", spec.image());
  config.Text("WorkingDir", spec.dir());
  config.Texts("Labels", container.Labels());
  ObjectWriter exposed(config.Key("ExposedPorts"));
  for (const model::ExposedPort& port : ExposedPortsOf(container))
    exposed.Key(PortKey(UnpublishedPort(port))) += "{}";
}

void WriteHostConfig(const TaskContainer& container, ObjectWriter& out) {
  const pb::Resources& limits = container.task->spec().resources().limits();
  ObjectWriter host(out.Key("HostConfig"));
  host.Text("NetworkMode", NetworkModeOf(*container.task));
  host.Key("Memory") += std::to_string(limits.memory_bytes());
  host.Key("NanoCpus") += std::to_string(limits.nano_cpus());
  host.Bool("ReadonlyRootfs", container.spec().read_only());
  WriteTextList("CapAdd", container.spec().capability_add(), host);
  WriteTextList("CapDrop", container.spec().capability_drop(), host);
}

}  // namespace

std::vector<pb::PortConfig> PortsOf(const TaskContainer& container) {
  if (container.state() != ContainerState::kRunning) return {};
  const auto& on_node = container.task->status().port_status().ports();
  std::vector<pb::PortConfig> out(on_node.begin(), on_node.end());
  model::ExposedPorts rest = ExposedPortsOf(container);
  for (const pb::PortConfig& port : on_node) rest.erase({port.target_port(), port.protocol()});
  for (const model::ExposedPort& port : rest) out.push_back(UnpublishedPort(port));
  return out;
}

std::string ProtocolOf(const pb::PortConfig& port) {
  return base::ToLower(pb::PortConfig::Protocol_Name(port.protocol()));
}

std::string QuotedTime(const google::protobuf::Timestamp& time) {
  std::string out;
  const bool set = time.seconds() != 0 && text::AppendTime(time.seconds(), time.nanos(), out);
  return set ? out : R"("0001-01-01T00:00:00Z")";
}

std::string ListedPorts(const TaskContainer& container) {
  std::string json;
  {
    ArrayWriter ports(json);
    for (const pb::PortConfig& port : PortsOf(container)) {
      ObjectWriter one(ports.Next());
      one.Number("PrivatePort", port.target_port());
      one.Text("Type", ProtocolOf(port));
      if (port.published_port() == 0) continue;
      one.Text("IP", NodeIpOf(container));
      one.Number("PublicPort", port.published_port());
    }
  }
  return json;
}

std::string InspectedPorts(const TaskContainer& container) {
  std::map<std::string, std::vector<std::uint32_t>> published;
  for (const pb::PortConfig& port : PortsOf(container)) {
    auto& numbers = published[PortKey(port)];
    if (port.published_port() != 0) numbers.push_back(port.published_port());
  }
  std::string json;
  {
    ObjectWriter ports(json);
    for (const auto& [key, numbers] : published) {
      if (numbers.empty()) {
        ports.Key(key) += "null";
        continue;
      }
      ArrayWriter bindings(ports.Key(key));
      for (const std::uint32_t number : numbers) {
        ObjectWriter binding(bindings.Next());
        binding.Text("HostIp", NodeIpOf(container));
        binding.Text("HostPort", std::to_string(number));
      }
    }
  }
  return json;
}

void AppendListedContainer(const TaskContainer& container, WallTime now, std::string& json) {
  const pb::Task& task = *container.task;
  ObjectWriter out(json);
  out.Text("Id", container.id());
  text::AppendString("/" + container.Name(), ArrayWriter(out.Key("Names")).Next());
  out.Text("Image", container.spec().image());
  out.Text("ImageID", "");
  out.Text("Command", base::Join(CommandLineOf(container.spec()), " "));
  out.Key("Created") += std::to_string(task.meta().created_at().seconds());
  out.Key("Ports") += ListedPorts(container);
  out.Texts("Labels", container.Labels());
  out.Text("State", container.StateWord());
  out.Text("Status", StatusText(container, now));
  ObjectWriter(out.Key("HostConfig")).Text("NetworkMode", NetworkModeOf(task));
  WriteMounts(container.spec(), out);
  ObjectWriter settings(out.Key("NetworkSettings"));
  WriteNetworks(task, settings);
}

std::string InspectedContainer(const TaskContainer& container) {
  const pb::Task& task = *container.task;
  std::vector<std::string> arguments = CommandLineOf(container.spec());
  std::string json;
  {
    ObjectWriter out(json);
    // Add the task's fields if the container has the task's ID. `docker inspect TASK` looks for a
    // container first, so it gets this answer although its user asked for the task.
    if (container.id() == task.id()) out.Fields(task, kTaskShape);
    out.Text("Id", container.id());
    out.Key("Created") += QuotedTime(task.meta().created_at());
    out.Text("Path", arguments.empty() ? "" : arguments.front());
    if (!arguments.empty()) arguments.erase(arguments.begin());
    WriteTextList("Args", arguments, out);
    WriteState(container, out);
    out.Text("Image", container.spec().image());
    out.Text("Name", "/" + container.Name());
    out.Number("RestartCount", 0);
    out.Text("Platform", "linux");
    WriteHostConfig(container, out);
    WriteMounts(container.spec(), out);
    WriteConfig(container, out);
    {
      ObjectWriter settings(out.Key("NetworkSettings"));
      settings.Key("Ports") += InspectedPorts(container);
      WriteNetworks(task, settings);
    }
    ObjectWriter node(out.Key("Node"));
    node.Text("ID", task.node_id());
    node.Text("Name", container.NodeName());
    node.Text("IP", NodeIpOf(container));
  }
  return json;
}

}  // namespace swarm::dockerapi
