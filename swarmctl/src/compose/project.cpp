#include "compose/project.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <unordered_set>
#include <utility>

#include "base/strings.h"
#include "compose/fates.h"
#include "compose/files.h"
#include "compose/loader.h"
#include "compose/long_form.h"
#include "compose/paths.h"
#include "compose/profiles.h"
#include "compose/scalars.h"
#include "compose/value_files.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

// From each list, the first file that exists is read.
using FileNames = std::array<const char*, 4>;
constexpr FileNames kUsualFiles = {"compose.yaml", "compose.yml", "docker-compose.yml",
                                   "docker-compose.yaml"};
constexpr FileNames kOverrideFiles = {"compose.override.yml", "compose.override.yaml",
                                      "docker-compose.override.yml",
                                      "docker-compose.override.yaml"};

// Reads a variable that turns something on, with the words that Compose knows.
Result<bool> IsTurnedOn(const variables::Lookup& lookup, const std::string& variable) {
  const std::string text = base::ToLower(lookup(variable).value_or(""));
  if (text == "1" || text == "t" || text == "0" || text == "f") return text == "1" || text == "t";
  if (const auto value = ParseBoolean(text); value || text.empty()) return value.value_or(false);
  return Status(Code::kInvalidArgument, variable + " must be true or false, not \"" + text + "\"");
}

std::map<std::string, std::string> WrittenSourcesOf(const Node& services) {
  std::map<std::string, std::string> out;
  for (const Entry& service : services.entries) {
    const Node* mounts = service.value.Find("volumes");
    if (mounts == nullptr) continue;
    for (const Node& mount : mounts->items) {
      if (ScalarOf(mount, "type") == "bind" && ScalarOf(mount, "read_only") != "true")
        out.emplace(ScalarOf(mount, "source"), service.key);
    }
  }
  return out;
}

std::map<std::string, std::vector<std::string>> ProfilesOf(const Node& services) {
  std::map<std::string, std::vector<std::string>> out;
  for (const Entry& service : services.entries) {
    const Node* profiles = service.value.Find("profiles");
    if (profiles == nullptr) continue;
    for (const Node& name : profiles->items) out[service.key].push_back(name.scalar);
  }
  return out;
}

class ProjectReader {
 public:
  explicit ProjectReader(const Sources& sources) : sources_(sources), files_(sources, &context_) {
    context_.keeps_variables = sources.keeps_variables;
  }

  // Returns an empty list if no file is named and no file with a default name exists.
  Result<std::vector<std::string>> ChooseFiles() {
    std::vector<std::string> paths = sources_.files;
    const std::string first_folder = paths.empty() ? StartFolder() : FolderOfFirst(paths);
    SWARM_RETURN_IF_ERROR(ReadVariableFiles(first_folder));
    if (!paths.empty()) return paths;
    const std::string separator = scope_.lookup("COMPOSE_PATH_SEPARATOR").value_or("");
    paths = base::SplitNonEmpty(scope_.lookup("COMPOSE_FILE").value_or(""),
                                separator.empty() ? ":" : separator);
    if (paths.empty()) paths = FindUsualFiles();
    if (paths.empty()) return paths;
    const std::string folder = FolderOfFirst(paths);
    if (reads_dot_env_ && folder != first_folder) {
      dot_env_folders_.push_back(folder);
      SWARM_ASSIGN_OR_RETURN(scope_.lookup, files_.AddDotEnv(scope_.lookup, folder));
    }
    return paths;
  }

  Result<Project> Read(bool only_name) {
    SWARM_ASSIGN_OR_RETURN(const std::vector<std::string> paths, ChooseFiles());
    if (paths.empty() || only_name) SWARM_RETURN_IF_ERROR(missing_file_);
    if (paths.empty())
      return Status(Code::kNotFound, "there is no compose.yaml here; name a file with -c");
    std::vector<Node> documents;
    for (const std::string& path : paths) {
      SWARM_ASSIGN_OR_RETURN(std::vector<Node> more, files_.ReadDocuments(Located(path), {}));
      for (Node& document : more) documents.push_back(std::move(document));
    }
    scope_.folder = Absolute(FolderOfFirst(paths));
    Project project;
    SWARM_RETURN_IF_ERROR(ChooseName(documents, &project));
    if (only_name) return project;
    SWARM_RETURN_IF_ERROR(AddStoredVariables(project.name));
    // The files may use the name as a variable.
    scope_.lookup = [outside = scope_.lookup, name = project.name](const std::string& variable) {
      return variable == kNameVariable ? std::optional(name) : outside(variable);
    };
    SWARM_ASSIGN_OR_RETURN(project.root,
                           Loader(&files_, &context_).Load(std::move(documents), scope_));
    SWARM_RETURN_IF_ERROR(CheckRequiredKeys(project.root, FileSchema(), ""));
    if (Node* name = project.root.Find("name")) name->scalar = project.name;
    if (Node* services = project.root.Find("services")) {
      SWARM_RETURN_IF_ERROR(NoteOrigins(*services, paths, &project.origins));
      project.written_sources = WrittenSourcesOf(*services);
      project.profiles = ProfilesOf(*services);
      project.service = KeyOfNamedService(*services, project.name);
      SWARM_RETURN_IF_ERROR(
          ApplyProfiles(services, ActiveProfiles(*services, project.service), &context_));
      for (Entry& service : services->entries) {
        if (sources_.keeps_env_files) break;
        SWARM_RETURN_IF_ERROR(ReadValueFiles(&service.value, scope_, &files_, &context_));
      }
    }
    if (!sources_.keeps_variables) SWARM_RETURN_IF_ERROR(RefuseUnsupportedKeys(&project.root));
    project.folder = scope_.folder;
    project.lookup = scope_.lookup;
    project.variable_use = VariableUseOf(project.root, context_, has_stored_, sources_.environment);
    project.variable_use.unread = unread_;
    project.defined_variables = std::move(context_.defined_variables);
    project.relative_paths = std::move(context_.relative_paths);
    project.binds = std::move(context_.binds);
    project.files = files_.paths();
    project.warnings = Warnings();
    return project;
  }

  Status Explain(const Status& error) const {
    if (unread_.code() != Code::kPermissionDenied) return error;
    return {Code::kPermissionDenied, error.message() + " (" + unread_.message() + ")"};
  }

 private:
  // Resolves `path` against Sources::folder, if that is set. Otherwise a relative path stays
  // relative, so that messages name the file as the user did.
  std::string Located(const std::string& path) const {
    return path.empty() || sources_.folder.empty() ? path : JoinPath(sources_.folder, path);
  }
  std::string StartFolder() const {
    return sources_.project_folder.empty() ? sources_.folder : Located(sources_.project_folder);
  }
  std::string FolderOfFirst(const std::vector<std::string>& paths) const {
    if (paths[0].empty() || !sources_.project_folder.empty()) return StartFolder();
    return FolderOf(Located(paths[0]));
  }

  static std::string Absolute(const std::string& path) {
    std::error_code error;
    return JoinPath(std::filesystem::current_path(error).string(), path);
  }

  Status ReadVariableFiles(const std::string& folder) {
    const variables::Lookup& environment = sources_.environment;
    std::vector<std::string> names = sources_.variable_files;
    if (names.empty())
      names = base::SplitNonEmpty(environment("COMPOSE_ENV_FILES").value_or(""), ",");
    SWARM_ASSIGN_OR_RETURN(const bool disabled,
                           IsTurnedOn(environment, "COMPOSE_DISABLE_ENV_FILE"));
    reads_dot_env_ = names.empty() && !disabled;
    if (reads_dot_env_) dot_env_folders_.push_back(folder);
    for (const std::string& name : names) variable_files_.push_back(TextNode(Located(name), {}));
    std::vector<Node> present = variable_files_;
    // A missing file is an error only once it is known that nothing is stored for it.
    if (std::erase_if(present, [this](const Node& path) { return !files_.Exists(path.scalar); }) >
        0)
      missing_file_ = files_.AddVariables(environment, variable_files_).status();
    SWARM_ASSIGN_OR_RETURN(scope_.lookup, reads_dot_env_
                                              ? files_.AddDotEnv(environment, folder)
                                              : files_.AddVariables(environment, present));
    return Status::Ok();
  }

  // The stored variables rank between the environment and the variable files. Those files are read
  // again, because their values may use stored ones.
  Status AddStoredVariables(const std::string& stack) {
    variables::Stored stored;
    if (sources_.stored_variables && !stack.empty()) {
      SWARM_ASSIGN_OR_RETURN(stored, sources_.stored_variables(stack));
    }
    unread_ = stored.unread;
    has_stored_ = !stored.files.empty();
    files_.UseStored(std::move(stored.files), scope_.folder);
    if (!has_stored_) return missing_file_;
    const variables::Variables* own = files_.StoredFor(JoinPath(scope_.folder, variables::kDotEnv));
    if (own != nullptr) WarnOfOverrides(*own);
    context_.expansion = {};
    context_.lookups.clear();
    scope_.lookup =
        own != nullptr ? variables::WithFallback(sources_.environment, *own) : sources_.environment;
    SWARM_ASSIGN_OR_RETURN(scope_.lookup, files_.AddVariables(scope_.lookup, variable_files_));
    for (const std::string& folder : dot_env_folders_) {
      SWARM_ASSIGN_OR_RETURN(scope_.lookup, files_.AddDotEnv(scope_.lookup, folder));
    }
    return Status::Ok();
  }

  // Files compares .env itself.
  void WarnOfOverrides(const variables::Variables& stored) {
    std::vector<std::string> in_shell;
    std::vector<std::string> in_files;
    for (const auto& [name, value] : stored) {
      if (scope_.lookup(name).value_or(value) == value) continue;
      (sources_.environment(name) ? in_shell : in_files).push_back(name);
    }
    if (!in_files.empty() && !variable_files_.empty())
      context_.warnings.push_back(StaleText("--env-file", in_files));
    if (in_shell.empty()) return;
    context_.warnings.push_back("the shell's variables override the stored values of " +
                                Shortened(Join(in_shell, ", "), 200));
  }

  std::vector<std::string> FindUsualFiles() {
    std::vector<std::string> paths = UsualFilesIn(sources_.project_folder);
    for (std::string folder = Absolute(StartFolder()); paths.empty() && folder.size() > 1;) {
      folder = FolderOf(folder);
      paths = UsualFilesIn(folder);
    }
    return paths;
  }

  std::vector<std::string> UsualFilesIn(const std::string& folder) {
    const auto exists = [&](const char* name) {
      return files_.Exists(Located(JoinPath(folder, name)));
    };
    const auto usual = std::ranges::find_if(kUsualFiles, exists);
    if (usual == kUsualFiles.end()) return {};
    std::vector<std::string> paths(1, JoinPath(folder, *usual));
    const auto more = std::ranges::find_if(kOverrideFiles, exists);
    if (more == kOverrideFiles.end()) return paths;
    paths.push_back(JoinPath(folder, *more));
    // An override file is often meant only for a developer's machine.
    context_.warnings.push_back(paths[1] + " is read too; to leave it out, add -c " + paths[0]);
    return paths;
  }

  // Sets the project's name. This runs before the files are read in full, because their variables
  // depend on the name.
  Status ChooseName(const std::vector<Node>& documents, Project* project) {
    const bool is_given = !sources_.name.empty();
    SWARM_ASSIGN_OR_RETURN(project->naming,
                           ReadNaming(documents, scope_.folder, scope_.lookup, is_given));
    project->name = is_given ? sources_.name : project->naming.own;
    return Status::Ok();
  }

  Status NoteOrigins(const Node& services, std::vector<std::string> paths, Origins* out) const {
    for (std::string& path : paths) path = Located(path);
    *out = OriginsOf(services, paths, scope_.folder);
    SWARM_ASSIGN_OR_RETURN(out->removes_orphans,
                           IsTurnedOn(scope_.lookup, "COMPOSE_REMOVE_ORPHANS"));
    SWARM_ASSIGN_OR_RETURN(out->ignores_orphans,
                           IsTurnedOn(scope_.lookup, "COMPOSE_IGNORE_ORPHANS"));
    if (!out->removes_orphans || !out->ignores_orphans) return Status::Ok();
    return {
        Code::kInvalidArgument,
        "COMPOSE_REMOVE_ORPHANS and COMPOSE_IGNORE_ORPHANS exclude each other; unset one of them"};
  }

  std::string KeyOfNamedService(const Node& services, const std::string& stack) const {
    std::string key = sources_.service;
    if (!services.Find(key) && key.starts_with(stack + "_")) key.erase(0, stack.size() + 1);
    return services.Find(key) ? key : "";
  }

  std::set<std::string> ActiveProfiles(const Node& services, const std::string& named) const {
    std::set<std::string> active(sources_.profiles.begin(), sources_.profiles.end());
    for (const Entry& service : services.entries) {
      const Node* own = service.value.Find("profiles");
      if (own == nullptr ||
          (service.key != named && !std::ranges::contains(sources_.named_services, service.key)))
        continue;
      for (const Node& name : own->items) active.insert(name.scalar);
    }
    if (!sources_.profiles.empty()) return active;
    const std::string listed = scope_.lookup("COMPOSE_PROFILES").value_or("");
    for (const std::string& name : base::SplitNonEmpty(listed, ",")) {
      active.emplace(base::Trim(name));
    }
    return active;
  }

  // Returns the project's warnings without duplicates, which arise from anchors, port ranges and
  // files that are included twice.
  std::vector<std::string> Warnings() const {
    std::vector<std::string> out;
    out.reserve(context_.expansion.unset.size());
    for (const std::string& name : context_.expansion.unset) {
      out.push_back("variable " + name + " is not set, so an empty string is used");
    }
    std::unordered_set<std::string_view> seen;
    for (const std::string& warning : context_.warnings) {
      if (seen.insert(warning).second) out.push_back(warning);
    }
    return out;
  }

  const Sources& sources_;
  Context context_;
  Files files_;
  Scope scope_;
  bool reads_dot_env_ = false;
  std::vector<std::string> dot_env_folders_;
  std::vector<Node> variable_files_;  // those that are named in place of .env
  Status missing_file_;               // the error of one of them
  bool has_stored_ = false;
  Status unread_;
};

}  // namespace

Result<Project> ReadProject(const Sources& sources) {
  ProjectReader reader(sources);
  auto project = reader.Read(false);
  if (!project.ok()) return reader.Explain(project.status());
  return project;
}

Result<std::string> ReadProjectName(const Sources& sources) {
  SWARM_ASSIGN_OR_RETURN(const Project project, ProjectReader(sources).Read(true));
  return project.name;
}

}  // namespace swarm::ctl::compose
