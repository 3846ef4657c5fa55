#include "contexts/contexts.h"

#include <filesystem>

#include "base/json.h"
#include "cli/errors.h"
#include "runtime/linux_files.h"
#include "swarm/files.h"

namespace swarm::ctl {

Status Contexts::CheckHas(const std::string& name) const {
  if (name == kDefaultContext || by_name.contains(name)) return Status::Ok();
  return Bad("there is no context " + name + "\n`swarmctl context ls` lists the contexts");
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
      if (context.managers.empty()) error = "context " + entry.key() + " has no managers";
    }
  } catch (const nlohmann::json::exception& wrong) {
    if (error.empty()) error = wrong.what();
  }
  if (error.empty()) return out;
  return Bad("cannot read the contexts in " + path + ": " + error + "\nmend or delete that file");
}

Status WriteContexts(const Environment& environment, const Contexts& contexts) {
  const std::filesystem::path path = environment.contexts_file;
  if (path.empty()) return Bad("there is no place for contexts\nset HOME or XDG_CONFIG_HOME");
  nlohmann::json json = {{"current", contexts.current}, {"contexts", nlohmann::json::object()}};
  for (const auto& [name, context] : contexts.by_name) {
    json["contexts"][name] = {{"managers", context.managers}, {"credentials", context.credentials}};
  }
  std::error_code error;
  std::filesystem::create_directories(path.parent_path(), error);
  if (error) return Bad("cannot make " + path.parent_path().string() + ": " + error.message());
  return WriteFileAtomically(*runtime::MakeLinuxFileSystem(), path.string(),
                             base::WriteJson(json, 2) + "\n", 0600);
}

Result<SavedContext> SelectContext(const Environment& environment, std::string name) {
  if (name.empty()) name = environment.default_context;
  if (name == kDefaultContext) return SavedContext();
  SWARM_ASSIGN_OR_RETURN(Contexts contexts, ReadContexts(environment));
  if (name.empty()) name = contexts.current;
  SWARM_RETURN_IF_ERROR(contexts.CheckHas(name));
  return contexts.by_name[name];
}

}  // namespace swarm::ctl
