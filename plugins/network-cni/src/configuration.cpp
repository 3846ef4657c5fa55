#include "configuration.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/json.h"

namespace swarm::network_cni {
namespace {

Status InvalidConfiguration(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

// Whether the name is valid according to the CNI specification.
bool IsValidCniName(std::string_view text) {
  constexpr std::string_view kOthers = "_.-";
  const auto plain = [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !text.empty() && plain(static_cast<unsigned char>(text.front())) &&
         std::all_of(text.begin(), text.end(), [&](char c) {
           return plain(static_cast<unsigned char>(c)) || kOthers.contains(c);
         });
}

// Only the versions whose results have the list "ips" are supported.
bool IsSupportedVersion(std::string_view version) {
  constexpr std::array<std::string_view, 5> kKnown = {"0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0"};
  return std::find(kKnown.begin(), kKnown.end(), version) != kKnown.end();
}

}  // namespace

std::string TextOf(const Json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

Result<Configuration> ParseConfiguration(std::string_view text) {
  const Json file = base::ParseJson(text);
  if (!file.is_object()) return InvalidConfiguration("it is not a JSON object");
  Configuration out;
  out.name = TextOf(file, "name");
  if (!IsValidCniName(out.name))
    return InvalidConfiguration("\"" + out.name + "\" is not a name for a network");
  out.version = TextOf(file, "cniVersion");
  if (!IsSupportedVersion(out.version)) {
    return InvalidConfiguration("cniVersion \"" + out.version +
                                "\" is not supported, only 0.3.0 to 1.1.0");
  }
  const auto unchecked = file.find("disableCheck");
  // Other CNI runtimes also accept the string "true".
  out.checks = unchecked == file.end() || (*unchecked != true && *unchecked != "true");
  const auto plugins = file.find("plugins");
  if (plugins == file.end()) {
    out.plugins.push_back(file);
  } else if (plugins->is_array()) {
    out.plugins.assign(plugins->begin(), plugins->end());
  }
  if (out.plugins.empty()) return InvalidConfiguration("it lists no plugins");
  for (const Json& plugin : out.plugins) {
    // The type becomes the name of a program.
    if (const std::string type = TextOf(plugin, "type"); !IsValidCniName(type)) {
      return InvalidConfiguration("\"" + type + "\" is not the type of a plugin");
    }
  }
  return out;
}

Json ToJson(const Configuration& configuration) {
  return {{"name", configuration.name},
          {"cniVersion", configuration.version},
          {"disableCheck", !configuration.checks},
          {"plugins", configuration.plugins}};
}

Result<Configurations> ReadConfigurations(FileSystem& files, const std::string& folder) {
  Configurations out;
  SWARM_ASSIGN_OR_RETURN(const auto names, files.List(folder));
  for (const std::string& name : names) {
    if (!name.ends_with(".conflist") && !name.ends_with(".conf") && !name.ends_with(".json")) {
      continue;
    }
    std::string path = folder;
    path.append("/").append(name);
    const auto text = ReadFile(files, path);
    auto parsed = text.ok() ? ParseConfiguration(*text) : Result<Configuration>(text.status());
    if (!parsed.ok()) {
      out.faults.push_back(name + ": " + parsed.status().message());
      continue;
    }
    const std::string network = parsed->name;
    out.networks.try_emplace(network, *std::move(parsed));
  }
  return out;
}

}  // namespace swarm::network_cni
