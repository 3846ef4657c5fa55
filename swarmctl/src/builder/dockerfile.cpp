#include "builder/dockerfile.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "base/strings.h"
#include "builder/build_platforms.h"
#include "registry/reference.h"

namespace swarm::ctl {
namespace {

struct Instruction {
  std::size_t line = 0;
  std::string text;  // as written, with the comments before it
  std::string keyword;
  std::vector<std::string> flags;
  std::vector<std::string> arguments;
  bool has_heredoc = false;
};

// Returns the line after the here-documents that `command` opens. They begin at `line`.
std::size_t SkipHeredocs(std::string_view command, const std::vector<std::string>& lines,
                         std::size_t line) {
  for (std::size_t at = command.find("<<"); at != std::string::npos;
       at = command.find("<<", at + 2)) {
    std::string_view name =
        command.substr(std::min(command.find_first_not_of("<-\"' ", at), command.size()));
    name = name.substr(0, name.find_first_of(" \t\r\"'<>|;&"));
    std::size_t end = line;
    while (end < lines.size() && base::Trim(lines[end]) != name) ++end;
    if (!name.empty() && end < lines.size()) line = end + 1;
  }
  return line;
}

std::vector<Instruction> ReadInstructions(const std::string& text) {
  const std::vector<std::string> lines = base::Split(text, '\n');
  std::vector<Instruction> out;
  char escape = '\\';
  for (std::size_t line = 0; line < lines.size();) {
    Instruction& next = out.emplace_back();
    const std::size_t first = line;
    std::string command;
    for (bool goes_on = true; goes_on && line < lines.size(); ++line) {
      const std::string_view part = base::Trim(lines[line]);
      if (out.size() == 1 &&
          base::SplitNonEmpty(part, "# =") == std::vector<std::string>{"escape", "`"})
        escape = '`';
      if (part.empty() || part.starts_with('#')) continue;
      if (command.empty()) next.line = line + 1;
      goes_on = part.ends_with(escape);
      command += goes_on ? lines[line].substr(0, lines[line].rfind(escape)) : lines[line];
    }
    const std::vector<std::string> words = base::SplitNonEmpty(command, " \t\r");
    if (!words.empty()) next.keyword = base::ToUpper(words[0]);
    for (std::size_t i = 1; i < words.size(); ++i) {
      const bool is_flag = next.arguments.empty() && words[i].starts_with("--");
      (is_flag ? next.flags : next.arguments).push_back(words[i]);
    }
    const std::size_t end = SkipHeredocs(command, lines, line);
    next.has_heredoc = end > line;
    for (line = first; line < end; ++line)
      absl::StrAppend(&next.text, lines[line], line + 1 < lines.size() ? "\n" : "");
  }
  return out;
}

// Returns a text that differs on each build, for files whose changes cannot be detected.
std::string UniqueState() {
  return std::to_string(std::chrono::system_clock::now().time_since_epoch().count());
}

// Returns a text that changes when a file below `path` changes. No program can set a ctime back, so
// the contents need not be read.
std::string StateOfFiles(const std::string& path) {
  namespace fs = std::filesystem;
  std::set<std::string> files;
  const auto add = [&files](const fs::path& file) {
    struct stat status{};
    (void)lstat(file.c_str(), &status);
    files.insert(absl::StrCat(file.string(), " ", status.st_size, " ", status.st_ctim.tv_sec, " ",
                              status.st_ctim.tv_nsec));
  };
  std::error_code error;
  const fs::path root = fs::canonical(path, error);
  add(root);
  if (!error && fs::is_directory(root, error)) {
    for (fs::recursive_directory_iterator
             at(root, fs::directory_options::skip_permission_denied, error),
         end;
         !error && at != end; at.increment(error))
      add(at->path());
  }
  return error ? UniqueState() : base::Join(files, "\n");
}

// Returns a text that changes when the mounted files change, or "" if the flag is no bind mount.
std::string StateOfMount(std::string flag, const std::string& context) {
  constexpr std::string_view kMountFlag = "--mount=";
  if (!flag.starts_with(kMountFlag)) return "";
  std::erase_if(flag, [](char c) { return c == '"' || c == '\''; });
  std::map<std::string, std::string> options = {{"type", "bind"}};
  for (const std::string& option : base::Split(flag.substr(kMountFlag.size()), ',')) {
    const std::size_t equals = option.find('=');
    options[base::ToLower(option.substr(0, equals))] = option.substr(equals + 1);
  }
  if (options["type"] != "bind") return "";
  if (options.contains("from") || !context.starts_with('/')) return UniqueState();
  const std::string source = options["source"] + options["src"];
  return StateOfFiles(!source.contains('$') ? context + "/" + source : context);
}

// Follows `stage` (the last stage if empty) through the FROM lines to its base image. Returns "" if
// a later stage uses that image too; see AdaptedDockerfile::base.
std::string BaseOfStage(const std::vector<Instruction>& all, std::string stage) {
  std::set<std::string> later;
  bool is_replaced = false;
  for (std::size_t i = all.size(); i-- > 0;) {
    const std::vector<std::string>& words = all[i].arguments;
    if (all[i].keyword != "FROM" || words.empty()) continue;
    if (stage.empty() || (words.size() == 3 && base::EqualsIgnoreCase(words[2], stage))) {
      stage = words[0];
      is_replaced = later.contains(stage);
    }
    later.insert(words[0]);
  }
  return is_replaced ? "" : stage;
}

std::string HintsFor(const Instruction& instruction) {
  std::string out;
  const auto add = [&](const std::string& what, const char* cure) {
    absl::StrAppend(&out, "\nhint: line ", instruction.line, " of the Dockerfile has ", what,
                    ", which older versions of buildah and podman lack; ", cure,
                    ", or use --builder docker with buildx");
  };
  if (instruction.has_heredoc) add("a here-document", "move its text to a file");
  for (const std::string& flag : instruction.flags) {
    const std::string name = flag.substr(0, flag.find('='));
    if (name == "--start-interval")
      add(name, "set healthcheck.start_interval in the Compose file instead");
    if (name == "--parents" || name == "--exclude" || name == "--checksum" ||
        name == "--keep-git-dir" || name == "--network" || name == "--security")
      add(name, "do without that flag");
  }
  return out;
}

}  // namespace

// The function adds LABEL steps to invalidate buildah's cache where needed, because a LABEL is part
// of the cache key for all later steps of its stage.
AdaptedDockerfile AdaptToBuildah(const std::string& text, const convert::Build& build,
                                 const std::string& foreign_platform) {
  std::vector<Instruction> all = ReadInstructions(text);
  AdaptedDockerfile out;
  out.base = BaseOfStage(all, build.target);
  for (std::size_t i = 0; i < all.size(); ++i) {
    Instruction& instruction = all[i];
    out.hints += HintsFor(instruction);
    std::string mounted;
    for (const std::string& flag : instruction.flags) {
      mounted += StateOfMount(flag, build.context);
      // --link is only an optimisation, and buildah refuses it before version 1.41.
      if (flag != "--link" && !flag.starts_with("--link=")) continue;
      const std::size_t at = instruction.text.rfind(flag);
      if (at != std::string::npos) instruction.text.erase(at, flag.size());
    }
    // The cache overlooks changes of mounted files, so put their state into a label.
    if (!mounted.empty())
      absl::StrAppend(&out.text, "LABEL swarmd.mounted=", registry::DigestOf(mounted), "\n");
    if (instruction.keyword == "FROM" && !foreign_platform.empty()) {
      // In FROM, buildah 1.28 expands BUILDPLATFORM to the target platform, so a cross-compiler
      // would need an emulator.
      const std::string own = ThisMachinesPlatform();
      absl::StrReplaceAll({{"$BUILDPLATFORM", own}, {"${BUILDPLATFORM}", own}}, &instruction.text);
    }
    out.text += instruction.text;
    if (instruction.keyword != "FROM") continue;
    const bool is_empty_stage =
        i + 1 == all.size() || all[i + 1].keyword.empty() || all[i + 1].keyword == "FROM";
    if (!foreign_platform.empty()) {
      // Without this label, the cache reuses another platform's steps if the base is the same.
      absl::StrAppend(&out.text, "\nLABEL swarmd.platform=", foreign_platform, "\n");
    } else if (is_empty_stage && !build.labels.empty()) {
      // Give the empty stage a step. Otherwise a build with --label yields a new image every time.
      out.text += "\nLABEL swarmd.stage=empty\n";
    }
  }
  return out;
}

}  // namespace swarm::ctl
