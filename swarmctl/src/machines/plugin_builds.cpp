#include "machines/plugin_builds.h"

#include <absl/strings/str_replace.h>
#include <archive_entry.h>
#include <elf.h>
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <utility>
#include "base/encoding.h"
#include "cli/errors.h"
#include "host/elf.h"
#include "host/installed.h"
#include "host/registry.h"
#include "pki/text_keys.h"
#include "runtime/linux_files.h"
#include "swarm/files.h"
#include "tar/reader.h"

namespace swarm::ctl {
namespace {

// Searches a plugin's file for its descriptor, and returns the ABI number. A descriptor begins with
// its magic number, its size and the ABI number.
std::optional<std::uint32_t> AbiIn(std::string_view bytes) {
  constexpr std::uint32_t kLargestDescriptor = 1024;
  std::array<std::uint32_t, 3> words{};
  for (std::size_t at = 0; at + sizeof words <= bytes.size(); at += alignof(PluginDescriptor)) {
    std::memcpy(words.data(), bytes.data() + at, sizeof words);
    if (words[0] == kPluginMagic && words[1] > 0 && words[1] <= kLargestDescriptor) return words[2];
  }
  return std::nullopt;
}

std::string_view FingerprintIn(std::string_view bytes) {
  for (std::size_t at = 0; (at = bytes.find("compiler=", at)) != std::string_view::npos; ++at) {
    const std::string_view text = bytes.substr(at, bytes.find('\0', at) - at);
    if (text.contains(" sanitizer=")) return text;
  }
  return {};
}

// Returns the content of the first member whose name contains `part`, or "" if there is none.
std::string MemberOfArchive(std::string_view bytes, std::string_view part) {
  tar::Reader reader([&bytes] { return std::exchange(bytes, {}); },
                     tar::kGzip | tar::kXz | tar::kZstd | tar::kAr);
  while (archive_entry* entry = reader.Next()) {
    const char* name = archive_entry_pathname(entry);
    if (name == nullptr || !std::string_view(name).contains(part)) continue;
    if (std::string content = reader.ReadAll(); !content.empty()) return content;
  }
  return "";
}

}  // namespace

Result<const PluginBuild*> PluginBuilds::Add(std::string bytes, const std::string& origin) {
  constexpr std::string_view kSymbolPrefix = "swarm_plugin_";
  const auto symbols = host::ExportedSymbols(bytes);
  if (!symbols.ok()) return Bad(origin + " is not a plugin: " + symbols.status().message());
  const auto symbol = std::ranges::find_if(
      *symbols, [&](const std::string& name) { return name.starts_with(kSymbolPrefix); });
  const std::optional<std::uint32_t> abi = AbiIn(bytes);
  if (symbol == symbols->end() || !abi)
    return Bad(origin +
               " is not a plugin: it has no descriptor\nhint: build it with swarm_add_plugin");
  PluginBuild build;
  build.name = absl::StrReplaceAll(symbol->substr(kSymbolPrefix.size()), {{"_", "-"}});
  // Validate the name, because it becomes part of paths on the nodes.
  if (build.name.empty() ||
      build.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
    return Bad(origin +
               " is not a plugin: its name must have only lower-case letters, digits and '-'");
  Elf64_Half cpu = 0;
  std::memcpy(&cpu, bytes.data() + offsetof(Elf64_Ehdr, e_machine), sizeof cpu);
  if (cpu == EM_X86_64) build.architecture = "amd64";
  if (cpu == EM_AARCH64) build.architecture = "arm64";
  build.folder = host::BuildsFolder(*abi, FingerprintIn(bytes));
  build.path = host::PluginFile(build.folder, build.name);
  build.origin = origin;
  const std::string digest = pki::Sha256Digest(bytes);
  build.digest = digest;
  build.bytes = std::move(bytes);
  return &by_digest_.try_emplace(digest, std::move(build)).first->second;
}

Result<std::vector<const PluginBuild*>> PluginBuilds::ReadFiles(
    const std::vector<std::string>& paths) {
  std::vector<const PluginBuild*> builds;
  for (const std::string& path : paths) {
    SWARM_ASSIGN_OR_RETURN(std::string bytes, run_.environment.read(path));
    SWARM_ASSIGN_OR_RETURN(const PluginBuild* build, Add(std::move(bytes), path));
    for (const PluginBuild* other : builds) {
      if (other->path == build->path && other->architecture == build->architecture)
        return Bad(other->origin + " and " + path + " are builds of " + build->name +
                   " for the same release and CPU\nhint: name only one of them");
    }
    builds.push_back(build);
  }
  return builds;
}

Result<const PluginBuild*> PluginBuilds::Fetch(const RemoteMachine& machine,
                                               const RemoteFile& file) {
  if (const auto known = by_digest_.find(file.digest); known != by_digest_.end())
    return &known->second;
  SWARM_ASSIGN_OR_RETURN(const std::string text, machine.Call({"base64", file.path}));
  const auto build = Add(base::DecodeBase64(text).value_or(""), file.path);
  return build.ok() ? *build : nullptr;
}

Result<std::string> PluginBuilds::FolderOfRelease(const ReleaseFiles& files) {
  // For Debian packages, paths[1] is the package swarmd.
  const std::string& path = files.paths[files.packages ? 1 : 0];
  std::string& folder = folders_[path];
  if (!folder.empty()) return folder;
  SWARM_ASSIGN_OR_RETURN(std::string bytes, ReadFile(*runtime::MakeLinuxFileSystem(), path));
  if (files.packages) bytes = MemberOfArchive(bytes, "data.tar");
  const auto shipped = Add(MemberOfArchive(bytes, "/swarmd/plugins/libswarm_"), path);
  if (!shipped.ok())
    return Bad(path + " is damaged\nhint: download it again, and compare it with SHA256SUMS");
  folder = (*shipped)->folder;
  return folder;
}

}  // namespace swarm::ctl
