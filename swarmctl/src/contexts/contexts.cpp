#include "contexts/contexts.h"

#include <filesystem>
#include <memory>

#include "base/json.h"
#include "base/strings.h"
#include "cli/errors.h"
#include "runtime/linux_files.h"
#include "swarm/files.h"

namespace swarm::ctl {
namespace {

// Saves the context's cluster ID and preferred manager. The file is read again, because it may have
// changed. Errors are ignored, because a CI job's file may be read-only.
void SaveClusterIdAndPreferred(const Environment& environment, const std::string& name,
                               const SavedContext& context) {
  auto contexts = ReadContexts(environment);
  if (!contexts.ok()) return;
  const auto saved = contexts->by_name.find(name);
  if (saved == contexts->by_name.end() || saved->second.managers != context.managers) return;
  saved->second.cluster_id = context.cluster_id;
  saved->second.preferred = context.preferred;
  (void)WriteContexts(environment, *contexts);
}

}  // namespace

Status Contexts::CheckHas(const std::string& name) const {
  if (name == kDefaultContext || by_name.contains(name)) return Status::Ok();
  return Bad("there is no context " + name + "\nhint: `swarmctl context ls` lists the contexts");
}

Result<Contexts> ReadContexts(const Environment& environment) {
  const std::string& path = environment.contexts_file;
  Contexts out;
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return out;
  SWARM_ASSIGN_OR_RETURN(const std::string text, environment.read(path));
  std::string error;
  const nlohmann::json json = base::ParseJson(text, &error);
  try {
    json.at("current").get_to(out.current);
    for (const auto& entry : json.at("contexts").items()) {
      SavedContext& context = out.by_name[entry.key()];
      entry.value().at("managers").get_to(context.managers);
      context.credentials = entry.value().value("credentials", "");
      context.cluster_id = entry.value().value("cluster_id", "");
      context.preferred = entry.value().value("preferred", "");
      context.machines = entry.value().value("machines", context.machines);
      if (context.managers.empty()) error = "context " + entry.key() + " has no managers";
    }
  } catch (const nlohmann::json::exception& wrong) {
    if (error.empty()) error = wrong.what();
  }
  if (error.empty()) return out;
  return Bad("cannot read the contexts in " + path + ": " + error +
             "\nhint: repair or delete that file");
}

Status WriteContexts(const Environment& environment, const Contexts& contexts) {
  const std::filesystem::path path = environment.contexts_file;
  if (path.empty())
    return Bad("cannot find a folder to store contexts in\nhint: set HOME or XDG_CONFIG_HOME");
  nlohmann::json json = {{"current", contexts.current}, {"contexts", nlohmann::json::object()}};
  for (const auto& [name, context] : contexts.by_name) {
    json["contexts"][name] = {{"managers", context.managers},
                              {"credentials", context.credentials},
                              {"cluster_id", context.cluster_id}};
    if (!context.preferred.empty()) json["contexts"][name]["preferred"] = context.preferred;
    if (!context.machines.empty()) json["contexts"][name]["machines"] = context.machines;
  }
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (error) return Bad("cannot create " + path.parent_path().string() + ": " + error.message());
  return WriteFileAtomically(*runtime::MakeLinuxFileSystem(), path.string(),
                             base::WriteJson(json, 2) + "\n", 0600);
}

Result<CheckCluster> ApplyContext(const Environment& environment, Flags* flags) {
  if (flags->Given("socket") && flags->Given("context"))
    return Bad("give either --context or --socket");
  std::string name = flags->Given("socket") ? kDefaultContext : flags->String("context");
  if (name.empty()) name = environment.default_context;
  if (name == kDefaultContext) return CheckCluster();
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(environment));
  if (name.empty()) name = contexts.current;
  SWARM_RETURN_IF_ERROR(contexts.CheckHas(name));
  const auto context = std::make_shared<SavedContext>(contexts.by_name[name]);
  if (context->managers.empty()) return CheckCluster();
  std::vector<std::string> order = context->managers;
  std::ranges::rotate(order, std::ranges::find(order, context->preferred));
  SWARM_RETURN_IF_ERROR(flags->Imply("socket", base::Join(order, ",")));
  if (flags->String("credentials").empty())
    SWARM_RETURN_IF_ERROR(flags->Imply("credentials", context->credentials));
  return CheckCluster([&environment, name, context, first = order.front()](
                          const std::string& id, const std::string& address) -> Status {
    if (context->cluster_id.empty() || (id == context->cluster_id && address != first)) {
      if (address != first) context->preferred = address;
      context->cluster_id = id;
      SaveClusterIdAndPreferred(environment, name, *context);
    }
    if (id == context->cluster_id) return Status::Ok();
    return {Code::kFailedPrecondition,
            "the manager belongs to a different cluster than the context " + name +
                "\nhint: if you mean that cluster, run `swarmctl context rm " + name +
                "` and create it again"};
  });
}

}  // namespace swarm::ctl
