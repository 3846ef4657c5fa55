// swarmd: arguments and composition only.
//
// Exit codes: 0 stopped as asked (or nothing wrong found), 1 refused to start or any other error,
// 3 a part that ran could not go on, as when the disk under the log failed (tasks keep running;
// start again once it is mended), 128 + n ended at once by a second signal n.
#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include "base/journal.h"
#include "base/open_files.h"
#include "config/built_in.h"
#include "default_executor.h"
#include "flags.h"
#include "host/installed.h"
#include "inspect.h"
#include "machine.h"
#include "plugin_finder.h"
#include "run.h"
#include "runtime/process_end.h"
#include "standard/standard_set.h"

namespace swarm::daemon {
namespace {

Result<std::string> ReadConfig(const std::string& file) {
  const auto refuse = [&file](const std::string& why) {
    return Status(Code::kNotFound, "configuration file " + file + " cannot be read: " + why);
  };
  std::error_code error;
  if (std::filesystem::is_directory(file, error))
    return refuse("it is a folder; name the file in it");
  errno = 0;
  std::ifstream in(file, std::ios::binary);
  if (!in) return refuse(std::strerror(errno));
  std::string text{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  if (in.bad()) return refuse(std::strerror(errno));
  return text;
}

Result<std::vector<config::AddedPlugin>> ReadAddedPlugins(const std::string& config_file) {
  namespace fs = std::filesystem;
  std::vector<config::AddedPlugin> added;
  if (config_file.empty()) return added;
  const fs::path folder = fs::path(config_file).replace_filename(host::kAddedPluginsFolder);
  // The configuration may lie in a folder that all users can write to, such as /tmp.
  struct stat info{};
  if (stat(folder.c_str(), &info) == 0 && info.st_uid != 0 && info.st_uid != geteuid()) {
    std::cerr << "Warning: " << folder.string() << " is not read, because another user owns it\n";
    return added;
  }
  std::set<fs::path> files;
  std::error_code error;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) {
    if (at->path().extension() == ".yaml") files.insert(at->path());
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return Status(Code::kNotFound, folder.string() + " cannot be read: " + error.message());
  for (const fs::path& file : files) {
    SWARM_ASSIGN_OR_RETURN(std::string settings, ReadConfig(file));
    added.push_back({file.stem(), file, std::move(settings)});
  }
  return added;
}

// What this machine lacks of what the configuration names. The file may be meant for another
// machine, so these are no errors.
std::vector<std::string> MachineWarnings(const config::NodeConfig& config) {
  std::vector<std::string> out;
  const std::string& group = config.listen.control.group;
  if (!group.empty() && getgrnam(group.c_str()) == nullptr &&
      group.find_first_not_of("0123456789") != std::string::npos)
    out.push_back("listen.control.group: this machine has no group " + group);
  const auto check_file = [&out](const char* key, const std::string& file) {
    if (!file.empty() && access(file.c_str(), R_OK) != 0)
      out.push_back(std::string(key) + ": " + file +
                    " cannot be read here: " + std::strerror(errno));
  };
  check_file("join.token_file", config.join.token.empty() ? config.join.token_file : "");
  check_file("node.unlock_key_file",
             config.node.unlock_key.empty() ? config.node.unlock_key_file : "");
  return out;
}

class Program {
 public:
  explicit Program(Flags flags)
      : flags_(std::move(flags)), plugins_(flags_.plugin_path), executor_(flags_) {}

  int Run() {
    if (flags_.builds_folder) {
      std::cout << OwnBuildsFolder() << "\n";
      return 0;
    }
    if (flags_.command == Flags::Command::kConfigDefault)
      return PrintDefaultConfig(plugins_.registry(), plugins_.Path({}));
    const bool check = flags_.command == Flags::Command::kConfigCheck;
    config::NodeConfig config;
    const bool good = Load(ConfigFile(), &config);
    // A listing helps to mend a configuration: it does not wait for a good one.
    if (flags_.command == Flags::Command::kPlugins) {
      ExplainPlugins(config, std::cerr);
      return ListPlugins(plugins_.registry(), plugins_.Path(config.plugin_path), config);
    }
    if (!good || !FitTogether(config)) {
      ExplainPlugins(config, std::cerr);
      return 1;
    }
    if (ChecksMachine()) return PrintMachineCheck(config, flags_.clock);
    return check ? Check(config) : RunNode(std::move(config), plugins_, executor_);
  }

 private:
  bool ChecksMachine() const { return flags_.command == Flags::Command::kCheck; }

  // A machine is checked for the service that it has, or else for a new installation.
  std::string ConfigFile() const {
    constexpr const char* kInstalled = "/etc/swarmd/swarmd.yaml";
    if (flags_.command == Flags::Command::kConfigCheck) return flags_.check_file;
    if (ChecksMachine() && flags_.config_file.empty() && access(kInstalled, F_OK) == 0)
      return kInstalled;
    return flags_.config_file;
  }

  bool Load(const std::string& file, config::NodeConfig* out) {
    std::string text;
    if (!file.empty()) {
      auto read = ReadConfig(file);
      if (!read.ok()) {
        std::cerr << ErrorLines(read.status().message());
        return false;
      }
      text = std::move(*read);
    }
    const auto added = ReadAddedPlugins(file);
    if (!added.ok()) {
      std::cerr << ErrorLines(added.status().message());
      return false;
    }
    config::LoadResult loaded = config::Load(
        text, file.empty() ? config::kBuiltInName : file, flags_.overrides, Finder(),
        standard::Plugins(std::bind_front(&DefaultExecutor::Choose, &executor_)), *added);
    for (const std::string& error : loaded.errors) std::cerr << ErrorLines(error);
    *out = std::move(loaded.config);
    return loaded.errors.empty();
  }

  config::FindPlugin Finder() {
    return [this](std::string_view name, const std::vector<std::string>& path) {
      return plugins_.Find(name, path);
    };
  }

  void ExplainPlugins(const config::NodeConfig& config, std::ostream& notes) const {
    for (const std::string& warning : plugins_.Warnings(config.plugin_path))
      std::cerr << "Warning: " << warning << "\n";
    for (const std::string& note : plugins_.notes()) notes << "Note: " << note << "\n";
  }

  // What could fill a gap.
  std::vector<const PluginDescriptor*> Available(const config::NodeConfig& config) {
    std::vector<const PluginDescriptor*> out;
    for (const auto& file : plugins_.registry().LoadAll(plugins_.Path(config.plugin_path))) {
      if (file.descriptor != nullptr) out.push_back(file.descriptor);
    }
    return out;
  }

  // Only a gap is worth loading what is not used.
  bool FitTogether(const config::NodeConfig& config) {
    if (host::CheckPlugins(config.plugins).empty()) return true;
    for (const std::string& gap : host::CheckPlugins(config.plugins, Available(config)))
      std::cerr << ErrorLines(gap);
    return false;
  }

  int Check(const config::NodeConfig& config) {
    for (const std::string& warning : MachineWarnings(config))
      std::cerr << "Warning: " << warning << "\n";
    std::cout << flags_.check_file << ": OK, " << config.plugins.size() << " plugins\n";
    ExplainPlugins(config, std::cout);
    if (const std::string note = executor_.Note(); !note.empty())
      std::cout << "Note: " << note << "\n";
    return 0;
  }

  const Flags flags_;
  PluginFinder plugins_;
  DefaultExecutor executor_;
};

}  // namespace
}  // namespace swarm::daemon

int main(int argc, char** argv) {
  auto parsed = swarm::daemon::ParseFlags(argc, argv);
  if (parsed.exit) return parsed.code;
  swarm::base::RaiseOpenFileLimit();
  const int code = swarm::daemon::Program(std::move(parsed.flags)).Run();
  swarm::EndProcess(code);
}
