// swarmd: arguments and composition only.
//
// Exit codes: 0 stopped as asked (or nothing wrong found), 1 refused to start or any other error,
// 3 a part that ran could not go on, as when the disk under the log failed (tasks keep running;
// start again once it is mended), 128 + n ended at once by a second signal n.
#include <grp.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/journal.h"
#include "base/open_files.h"
#include "default_executor.h"
#include "flags.h"
#include "host/registry.h"
#include "inspect.h"
#include "run.h"
#include "runtime/process_end.h"

namespace swarm::daemon {
namespace {

// Where this build's or installation's plugins lie, seen from the program itself.
std::vector<std::string> OwnPlugins() {
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  if (error) return {};
  const auto root = program.parent_path().parent_path();
  std::vector<std::string> out;
  for (const auto& folder : {root / "plugins", root / SWARM_PLUGIN_DIR}) {
    if (std::filesystem::is_directory(folder, error)) out.push_back(folder.string());
  }
  return out;
}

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

// Plugins of earlier releases. Their successors do the same work and take the same settings, so a
// configuration that names one goes on as it is.
constexpr std::array<std::pair<std::string_view, std::string_view>, 2> kSuccessors = {
    {{"standalone", "raft"}, {"proxy-direct", "proxy-raft"}}};

class Program {
 public:
  explicit Program(Flags flags) : flags_(std::move(flags)), own_(OwnPlugins()), executor_(flags_) {
    own_.insert(own_.begin(), flags_.plugin_path.begin(), flags_.plugin_path.end());
  }

  int Run() {
    if (flags_.command == Flags::Command::kConfigDefault)
      return PrintDefaultConfig(registry_, own_);
    const bool check = flags_.command == Flags::Command::kConfigCheck;
    config::NodeConfig config;
    const bool good = Load(check ? flags_.check_file : flags_.config_file, &config);
    // A listing helps to mend a configuration: it does not wait for a good one.
    if (!good && flags_.command != Flags::Command::kPlugins) return 1;
    switch (flags_.command) {
      case Flags::Command::kPlugins:
        return ListPlugins(registry_, Path(config), config);
      case Flags::Command::kConfigCheck:
        return Check(config);
      default:
        return FitTogether(config) ? RunNode(std::move(config), Finder(), executor_) : 1;
    }
  }

 private:
  bool Load(const std::string& file, config::NodeConfig* out) {
    std::string text(config::BuiltInConfig());
    if (!file.empty()) {
      auto read = ReadConfig(file);
      if (!read.ok()) {
        std::cerr << ErrorLines(read.status().message());
        return false;
      }
      text = std::move(*read);
    }
    config::LoadResult loaded = config::Load(
        text, file.empty() ? "built-in configuration" : file, flags_.overrides, Finder(),
        [this](const std::string& state_dir) { return executor_.Choose(state_dir); });
    for (const std::string& error : loaded.errors) std::cerr << ErrorLines(error);
    *out = std::move(loaded.config);
    return loaded.errors.empty();
  }

  config::FindPlugin Finder() {
    return [this](std::string_view name, const std::vector<std::string>& path) {
      std::vector<std::string> folders = own_;
      folders.insert(folders.end(), path.begin(), path.end());
      return registry_.Load(PresentName(name), folders);
    };
  }

  std::string_view PresentName(std::string_view name) {
    for (const auto& [former, successor] : kSuccessors) {
      if (name != former) continue;
      notes_.push_back(std::string(successor) + " does the work of " + std::string(former) +
                       " now, with the same settings");
      return successor;
    }
    return name;
  }

  std::vector<std::string> Path(const config::NodeConfig& config) const {
    std::vector<std::string> path = own_;
    path.insert(path.end(), config.plugin_path.begin(), config.plugin_path.end());
    return path;
  }

  // What could fill a gap.
  std::vector<const PluginDescriptor*> Available(const config::NodeConfig& config) {
    std::vector<const PluginDescriptor*> out;
    for (const auto& file : registry_.LoadAll(Path(config))) {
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
    if (!FitTogether(config)) return 1;
    for (const std::string& warning : MachineWarnings(config))
      std::cerr << "Warning: " << warning << "\n";
    std::cout << flags_.check_file << ": OK, " << config.plugins.size() << " plugins\n";
    if (config.version < 2) {
      notes_.emplace_back(
          "without `version: 3` this file has the defaults of earlier releases; `swarmd config "
          "default` explains the difference");
    }
    if (std::string note = executor_.Note(); !note.empty()) notes_.push_back(std::move(note));
    for (const std::string& note : notes_) std::cout << "Note: " << note << "\n";
    return 0;
  }

  const Flags flags_;
  std::vector<std::string> own_;
  DefaultExecutor executor_;
  std::vector<std::string> notes_;  // for `config check`
  host::PluginRegistry registry_;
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
