// Prints the keys of swarmd's YAML file, and the built-in plugins with their settings.
#include <absl/strings/str_join.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <span>

#include "base/strings.h"
#include "config/config.h"
#include "config/schema.h"
#include "config/values.h"
#include "describe.h"
#include "host/registry.h"
#include "standard/standard_set.h"
#include "swarm/check.h"

namespace swarm::frozen {
namespace {

const char* SettingTypeName(SettingType type) {
  switch (type) {
    case SettingType::kBool:
      return "bool";
    case SettingType::kInteger:
      return "integer";
    case SettingType::kDuration:
      return "duration";
    case SettingType::kBytes:
      return "bytes";
    case SettingType::kString:
      return "string";
    case SettingType::kChoice:
      return "choice";
    case SettingType::kStringList:
      return "list";
    case SettingType::kStringMap:
      return "map";
  }
  return "";
}

std::string ValueText(const Settings& values, const SettingDescriptor& setting) {
  switch (setting.type) {
    case SettingType::kBool:
      return values.GetBool(setting.key) ? "true" : "false";
    case SettingType::kInteger:
    case SettingType::kBytes:
      return std::to_string(values.GetInteger(setting.key));
    case SettingType::kDuration:
      return config::FormatDuration(values.GetDuration(setting.key));
    case SettingType::kString:
    case SettingType::kChoice:
      return values.GetString(setting.key);
    case SettingType::kStringList:
      return absl::StrJoin(values.GetStringList(setting.key), ",");
    case SettingType::kStringMap:
      return absl::StrJoin(values.GetStringMap(setting.key), ",", absl::PairFormatter("="));
  }
  return "";
}

void DescribeSetting(const std::string& section, const SettingDescriptor& setting) {
  const std::string key = section + "." + setting.key;
  Fact(key, ": ", SettingTypeName(setting.type));
  if (setting.default_value != nullptr) Fact(key, ": default ", setting.default_value);
  if (setting.secret) Fact(key, ": secret");
  for (const std::string& choice : base::SplitNonEmpty(setting.choices, ", ")) {
    Fact(key, ": choice ", choice);
  }
  if (setting.type == SettingType::kInteger || setting.type == SettingType::kDuration ||
      setting.type == SettingType::kBytes) {
    using Limits = std::numeric_limits<std::int64_t>;
    const bool bounded = setting.minimum != setting.maximum;
    Fact(key, ": from ", bounded ? setting.minimum : Limits::min(), " to ",
         bounded ? setting.maximum : Limits::max());
  }
}

void DescribeDefaults(const config::LoadResult& loaded) {
  const std::string subject = "defaults ";
  for (const std::string& error : loaded.errors) std::cerr << error << '\n';
  SWARM_CHECK(loaded.errors.empty(), "the defaults load");
  Fact(subject,
       "listen.control.plaintext: ", loaded.config.listen.control.plaintext ? "true" : "false");
  for (const config::PluginSection& section : config::PluginSections()) {
    bool used = false;
    for (const host::ConfiguredPlugin& plugin : loaded.config.plugins) {
      if (plugin.section != section.key) continue;
      used = true;
      const PluginDescriptor& descriptor = *plugin.descriptor;
      Fact(subject, "plugins.", section.key, ": ", descriptor.name,
           plugin.is_default ? ", default" : "");
      for (const auto& setting : std::span(descriptor.settings, descriptor.setting_count)) {
        Fact(subject, descriptor.name, ".", setting.key, ": [", ValueText(plugin.settings, setting),
             "]");
      }
    }
    if (!used) Fact(subject, "plugins.", section.key, ": none");
  }
}

}  // namespace

void DescribeConfiguration(const Paths& plugin_folders) {
  for (const config::CoreSection& section : config::CoreSections()) {
    for (const auto& setting : section.schema) DescribeSetting(std::string(section.path), setting);
  }
  DescribeSetting("plugins", config::PluginPathSetting());
  host::PluginRegistry registry;
  for (const host::FoundFile& file : registry.LoadAll(plugin_folders)) {
    if (file.descriptor == nullptr) {
      std::cerr << file.refusal.message() << '\n';
      continue;
    }
    const std::string plugin = std::string("plugin ") + file.descriptor->name;
    const std::span settings(file.descriptor->settings, file.descriptor->setting_count);
    RequiredKeys(plugin, std::ranges::count_if(settings, [](const SettingDescriptor& setting) {
                   return setting.default_value == nullptr;
                 }));
    for (const SettingDescriptor& setting : settings) DescribeSetting(plugin, setting);
  }
  const auto find = [&](std::string_view name, const Paths&) {
    return registry.Load(name, plugin_folders);
  };
  DescribeDefaults(config::Load("", "", {}, find, standard::Plugins()));
}

}  // namespace swarm::frozen
