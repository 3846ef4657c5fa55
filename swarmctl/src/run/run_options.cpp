#include "run/run_options.h"

#include <absl/strings/str_replace.h>
#include <re2/re2.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "cli/errors.h"
#include "cli/programs.h"
#include "compose/nodes.h"
#include "convert/command_line.h"
#include "model/service.h"
#include "privileges/publish_addresses.h"
#include "run/one_off_job.h"
#include "streams/exec_command.h"
#include "variables/env_file.h"

namespace swarm::ctl {
namespace {

using compose::EmptyNode;
using compose::SetDefault;
using compose::TextNode;
using NodeKind = config::Node::Kind;

// Reads the flags that have the syntax of a Compose file's keys, as a file with one service.
Result<pb::ServiceSpec> ReadAdditions(const Flags& flags) {
  config::Node root = EmptyNode(NodeKind::kMap, {});
  config::Node& service = SetDefault(&SetDefault(&root, "services", EmptyNode(NodeKind::kMap, {})),
                                     "run", EmptyNode(NodeKind::kMap, {}));
  for (const auto& [flag, key] :
       {std::pair("volume", "volumes"), std::pair("publish", "ports"),
        std::pair("cap-add", "cap_add"), std::pair("cap-drop", "cap_drop")}) {
    for (const std::string& value : flags.Strings(flag))
      SetDefault(&service, key, EmptyNode(NodeKind::kList, {}))
          .items.push_back(TextNode(value, {}));
  }
  if (service.entries.empty()) return pb::ServiceSpec();
  SetDefault(&service, "image", TextNode("none", {}));

  compose::Sources sources;
  sources.files = {"flags"};
  sources.name = "run";
  sources.environment = [](const std::string& name) {
    return name == "HOME" ? std::optional(EnvironmentVariable(name)) : std::nullopt;
  };
  sources.read = [&root](const std::string& path) -> Result<std::string> {
    if (std::filesystem::path(path).filename() == "flags") return compose::ToYaml(root);
    return Status(Code::kNotFound, path + " does not exist");
  };
  const auto refused = [](const Status& why) {
    // The place in the made-up file means nothing to the user.
    static const RE2 kPlace(R"(^flags:\S* |services\.run\.)");
    std::string text = why.message();
    RE2::GlobalReplace(&text, kPlace, "");
    return Bad("invalid flag: " + Escaped(text));
  };
  auto project = compose::ReadProject(sources);
  if (!project.ok()) return refused(project.status());
  config::Node volumes = EmptyNode(NodeKind::kMap, {});
  if (const config::Node* mounts = project->root.Find("services")->Find("run")->Find("volumes")) {
    for (const config::Node& mount : mounts->items) {
      const std::string name = compose::ScalarOf(mount, "source");
      if (compose::ScalarOf(mount, "type") != "volume" || name.empty()) continue;
      SetDefault(&SetDefault(&volumes, name, EmptyNode(NodeKind::kMap, {})), "external",
                 compose::PlainNode("true", {}));
    }
  }
  SetDefault(&project->root, "volumes", std::move(volumes));
  auto stack = convert::ToStack(*project, sources);
  if (!stack.ok()) return refused(stack.status());
  convert::StackService& converted = stack->services.front().second;
  for (const convert::Bind& bind : converted.binds) {
    pb::Mount* mount =
        converted.spec.mutable_task()->mutable_container()->mutable_mounts(bind.mount);
    if (bind.creates) mount->mutable_bind_options()->set_createmountpoint(true);
  }
  return std::move(converted.spec);
}

// Puts the variables of --env-from-file before those of --env, which take precedence.
Status AddVariableFiles(Invocation& run, const variables::Lookup& lookup,
                        StreamRequest::Exec* exec) {
  const variables::Lookup outside =
      [&lookup](const std::string& name) -> std::optional<std::string> {
    if (const char* value = std::getenv(name.c_str())) return value;
    return lookup ? lookup(name) : std::nullopt;
  };
  variables::Variables read;
  variables::Expansion expansion;
  for (const std::string& path : run.flags.Strings("env-from-file")) {
    SWARM_ASSIGN_OR_RETURN(const std::string text, run.environment.read(path));
    const Status status = variables::ReadEnvFile(text, path, variables::EnvFormat::kCompose,
                                                 outside, &expansion, &read);
    if (!status.ok()) return Bad(Escaped(status.message()));
  }
  const auto given = std::exchange(*exec->mutable_env(), {});
  for (const auto& [name, value] : read) {
    const std::string variable = std::string(name).append("=").append(value);
    if (!CheckText(variable).ok())
      return Bad("the variable " + Escaped(name) + " is not UTF-8 text");
    exec->add_env(variable);
  }
  exec->mutable_env()->MergeFrom(given);
  return Status::Ok();
}

Result<std::vector<std::string>> SplitEntrypoint(const std::string& text) {
  auto split = convert::SplitCommand(text);
  if (!split.ok()) return split.status().WithContext("--entrypoint");
  if (!split->dropped.empty()) {
    return Bad("--entrypoint has \"" + Escaped(split->dropped) +
               "\", which only a shell can run\nhint: write --entrypoint \"sh -c '...'\"");
  }
  // An empty word clears the image's entrypoint.
  if (split->words.empty()) split->words.emplace_back();
  return std::move(split->words);
}

void SetVariables(const StreamRequest::Exec& exec, pb::ContainerSpec* container) {
  auto& env = *container->mutable_env();
  for (const std::string& variable : exec.env()) {
    const std::string name = variable.substr(0, variable.find('=') + 1);
    const auto same = [&name](const std::string& other) { return other.starts_with(name); };
    env.erase(std::remove_if(env.begin(), env.end(), same), env.end());
    // The node expands placeholders, but this value is literal, so escape its braces.
    const std::string value = variable.substr(name.size());
    *env.Add() =
        name + (value.contains("{{") ? absl::StrReplaceAll(value, {{"{", kEscapedBrace}}) : value);
  }
}

void ChangeCapabilities(const pb::ContainerSpec& changes, pb::ContainerSpec* container) {
  const auto move = [](const std::string& name, auto* from, auto* to) {
    from->erase(std::remove(from->begin(), from->end(), name), from->end());
    if (!std::ranges::contains(*to, name)) *to->Add() = name;
  };
  for (const std::string& name : changes.capability_add())
    move(name, container->mutable_capability_drop(), container->mutable_capability_add());
  for (const std::string& name : changes.capability_drop())
    move(name, container->mutable_capability_add(), container->mutable_capability_drop());
}

// The job publishes on its own node, because the routing mesh is for the deployed services.
Status PublishPortsOf(const pb::ServiceSpec& source, pb::ServiceSpec* job) {
  SWARM_ASSIGN_OR_RETURN(
      auto ports, privileges::ResolveAddresses(model::Of(source).Value(option::kPublishAddress),
                                               source.endpoint().ports()));
  for (privileges::AddressedPort& one : ports) {
    one.port.set_publish_mode(pb::PortConfig::HOST);
    *job->mutable_endpoint()->add_ports() = one.port;
  }
  const std::string addresses = privileges::FormatAddresses(ports);
  if (!addresses.empty())
    option::kPublishAddress.Set(job->mutable_annotations()->mutable_labels(), addresses);
  return Status::Ok();
}

void NameContainer(const std::string& name, pb::ServiceSpec* job) {
  // The prefix keeps the job from taking the name of a service that the project may get.
  const std::string stack = model::Of(*job).stack();
  job->mutable_annotations()->set_name(stack.empty() ? name
                                                     : convert::ServiceName(stack, "run-" + name));
  pb::TaskSpec& task = *job->mutable_task();
  option::kContainerName.Set(task.mutable_container()->mutable_labels(), name);
  for (pb::NetworkAttachmentConfig& network : *task.mutable_networks()) network.add_aliases(name);
}

}  // namespace

std::vector<FlagSpec> RunFlags() {
  std::vector<FlagSpec> out = CommandFlags();
  out.append_range(std::vector<FlagSpec>{
      {"entrypoint", 0, FlagKind::kString, "", "Override the entrypoint; \"\" for none"},
      {"env-from-file",
       0,
       FlagKind::kRepeated,
       "",
       "Set the variables of this file",
       "",
       {},
       Completes::kFiles},
      {"label", 'l', FlagKind::kRepeated, "", "Give the container a label: NAME=value"},
      {"name", 0, FlagKind::kString, "", "Name of the container"},
      {"volume", 'v', FlagKind::kRepeated, "", "Add a mount: SOURCE:TARGET[:ro]"},
      {"publish", 'p', FlagKind::kRepeated, "",
       "Publish a port on the container's node: PUBLISHED:TARGET"},
      {"service-ports", 'P', FlagKind::kBool, "",
       "Publish the service's ports on the container's node"},
      {"use-aliases", 0, FlagKind::kBool, "",
       "Give the container the service's names in its networks"},
      {"cap-add", 0, FlagKind::kRepeated, "", "Add a Linux capability"},
      {"cap-drop", 0, FlagKind::kRepeated, "", "Drop a Linux capability"},
      {"init", 0, FlagKind::kBool, "", "Run an init process that forwards signals to the command"},
      {"rm", 0, FlagKind::kBool, "", "Accepted for Compose; the container is always removed"}});
  const std::string group = "In a project";
  out.append_range(std::vector<FlagSpec>{
      {"no-deps", 0, FlagKind::kBool, "", "Do not start the service's dependencies", group},
      {"build", 0, FlagKind::kBool, "", "Build the image, even if a registry has it", group},
      {"no-build", 0, FlagKind::kBool, "", "Do not build; use the last built image", group},
      {"pull",
       0,
       FlagKind::kString,
       "",
       "Override the pull_policy: always, missing or never",
       group,
       {"always", "missing", "never"}},
      {"remove-orphans", 0, FlagKind::kBool, "",
       "Remove the services that the files no longer define", group},
      {"quiet", 'q', FlagKind::kBool, "", "Show no progress", group},
      {"quiet-build", 0, FlagKind::kBool, "", "Show no progress of builds", group},
      {"quiet-pull", 0, FlagKind::kBool, "", "Show no progress of pulls", group}});
  AllowEmpty({"entrypoint"}, &out);
  return out;
}

Result<RunOptions> ReadRunOptions(Invocation& run, const variables::Lookup& lookup) {
  const Flags& flags = run.flags;
  RunOptions out;
  out.name = flags.String("name");
  out.is_detached = flags.Bool("detach");
  out.has_service_ports = flags.Bool("service-ports");
  out.has_aliases = flags.Bool("use-aliases");
  if (flags.Given("init")) out.init = flags.Bool("init");
  if (out.has_service_ports && flags.Given("publish"))
    return Bad("--service-ports and --publish exclude each other");
  SWARM_ASSIGN_OR_RETURN(out.exec, ExecOf(run, lookup));
  SWARM_RETURN_IF_ERROR(AddVariableFiles(run, lookup, &out.exec));
  SWARM_ASSIGN_OR_RETURN(out.additions, ReadAdditions(flags));
  if (flags.Given("entrypoint")) {
    SWARM_ASSIGN_OR_RETURN(out.entrypoint, SplitEntrypoint(flags.String("entrypoint")));
  }
  for (const std::string& label : flags.Strings("label")) {
    const std::size_t equals = label.find('=');
    if (equals == 0 || equals == std::string::npos) return Bad("write a label as NAME=VALUE");
    out.labels[label.substr(0, equals)] = label.substr(equals + 1);
  }
  return out;
}

void AddRunMounts(const RunOptions& options,
                  const std::map<std::string, convert::StackVolume>& volumes,
                  pb::ServiceSpec* service) {
  pb::ContainerSpec& container = *service->mutable_task()->mutable_container();
  auto& mounts = *container.mutable_mounts();
  for (const model::Mount& added : model::Of(options.additions).Mounts()) {
    pb::Mount mount = added.spec();
    const std::string target = added.target();
    const auto is_replaced = [&target](const pb::Mount& own) {
      return model::Mount(own).target() == target;
    };
    mounts.erase(std::remove_if(mounts.begin(), mounts.end(), is_replaced), mounts.end());
    // Otherwise the node would deliver the project's files to the new mount.
    option::kCopy.Erase(container.mutable_labels(), target);
    if (const auto own = volumes.find(mount.source()); own != volumes.end()) {
      mount.set_source(own->second.name);
      mount.mutable_volume_options()->MergeFrom(own->second.options);
    } else if (mount.type() == pb::Mount::VOLUME && !model::Of(*service).stack().empty()) {
      model::SetStack(model::Of(*service).stack(),
                      mount.mutable_volume_options()->mutable_labels());
    }
    *mounts.Add() = std::move(mount);
  }
  for (const auto& [label, value] : options.additions.task().container().labels()) {
    if (label.starts_with(option::kContainerKey.key)) (*container.mutable_labels())[label] = value;
  }
}

Status ApplyRunOptions(const RunOptions& options, const pb::ServiceSpec& service,
                       pb::ServiceSpec* job) {
  const StreamRequest::Exec& exec = options.exec;
  pb::TaskSpec& task = *job->mutable_task();
  pb::ContainerSpec& container = *task.mutable_container();
  if (options.entrypoint)
    container.mutable_command()->Assign(options.entrypoint->begin(), options.entrypoint->end());
  if (options.entrypoint || !exec.command().empty()) *container.mutable_args() = exec.command();
  SetVariables(exec, &container);
  if (!exec.user().empty()) container.set_user(exec.user());
  if (!exec.working_dir().empty()) container.set_dir(exec.working_dir());
  if (options.init) container.mutable_init()->set_value(*options.init);
  container.set_tty(exec.has_terminal());
  container.set_open_stdin(exec.standard_input());
  for (const auto& [name, value] : options.labels) (*container.mutable_labels())[name] = value;
  ChangeCapabilities(options.additions.task().container(), &container);
  SWARM_RETURN_IF_ERROR(
      PublishPortsOf(options.has_service_ports ? service : options.additions, job));
  for (int i = 0; options.has_aliases && i < service.task().networks_size(); ++i)
    *task.mutable_networks(i)->mutable_aliases() = service.task().networks(i).aliases();
  if (!options.name.empty()) NameContainer(options.name, job);
  if (!options.is_detached) return Status::Ok();
  option::kRunDetached.Set(job->mutable_annotations()->mutable_labels(), "true");
  // Only the log has the output.
  task.clear_log_driver();
  if (service.task().has_log_driver()) *task.mutable_log_driver() = service.task().log_driver();
  return Status::Ok();
}

}  // namespace swarm::ctl
