// What must hold of every plugin that is built.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "config/config.h"
#include "host/host.h"
#include "host/registry.h"
#include "standard/standard_set.h"

namespace swarm {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string Environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::vector<std::string> PluginFiles() {
  std::vector<std::string> out;
  std::istringstream in(Environment("SWARM_PLUGIN_FILES"));
  for (std::string file; std::getline(in, file, ',');)
    if (!file.empty()) out.push_back(file);
  return out;
}

std::vector<std::string> OutputOf(const std::string& command) {
  std::vector<std::string> lines;
  std::FILE* pipe = ::popen(command.c_str(), "r");
  if (pipe == nullptr) return lines;
  char line[4096];
  while (std::fgets(line, sizeof line, pipe) != nullptr) lines.emplace_back(line);
  ::pclose(pipe);
  return lines;
}

class ShippedPluginsTest : public testing::Test {
 protected:
  ShippedPluginsTest() {
    std::vector<std::string> folders;
    for (const std::string& file : PluginFiles()) folders.push_back(fs::path(file).parent_path());
    std::sort(folders.begin(), folders.end());
    folders.erase(std::unique(folders.begin(), folders.end()), folders.end());
    folders_ = folders;
  }
  std::vector<const PluginDescriptor*> All() {
    std::vector<const PluginDescriptor*> out;
    for (const std::string& file : PluginFiles()) {
      std::string name = fs::path(file).stem().string().substr(std::string("libswarm_").size());
      std::replace(name.begin(), name.end(), '_', '-');
      const auto loaded = registry_.Load(name, folders_);
      EXPECT_TRUE(loaded.ok()) << loaded.status();
      if (loaded.ok()) out.push_back(*loaded);
    }
    return out;
  }

  config::FindPlugin Finder() {
    return [this](std::string_view name, const std::vector<std::string>&) {
      return registry_.Load(name, folders_);
    };
  }

  // Returns the plugins that a file gives on a machine where `use: auto` stands for `chosen`.
  std::vector<host::ConfiguredPlugin> Configure(const std::string& plugins,
                                                const std::string& chosen = "oci") {
    config::LoadResult loaded =
        config::Load("plugins: {" + plugins + "}", "f.yaml", {}, Finder(),
                     standard::Plugins([&](const std::string&, bool) { return chosen; }));
    EXPECT_THAT(loaded.errors, IsEmpty());
    return std::move(loaded.config.plugins);
  }

  std::vector<std::string> folders_;
  host::PluginRegistry registry_;
};

TEST_F(ShippedPluginsTest, EachExportsItsDescriptorAlone) {
  ASSERT_THAT(PluginFiles(), testing::Not(IsEmpty()));
  for (const std::string& file : PluginFiles()) {
    const std::string id = fs::path(file).stem().string().substr(std::string("libswarm_").size());
    EXPECT_THAT(OutputOf("nm -D --defined-only '" + file + "'"),
                ElementsAre(HasSubstr(" swarm_plugin_" + id)))
        << file;
  }
}

TEST_F(ShippedPluginsTest, EachIsAcceptedByTheRegistry) {
  EXPECT_EQ(All().size(), PluginFiles().size());
}

TEST_F(ShippedPluginsTest, EachDefaultFitsItsOwnSchema) {
  for (const PluginDescriptor* plugin : All()) {
    // Required keys have no default; they are given something.
    std::string section = "{use: " + std::string(plugin->name);
    for (std::size_t i = 0; i < plugin->setting_count; ++i) {
      const SettingDescriptor& setting = plugin->settings[i];
      if (setting.default_value != nullptr) continue;
      const bool list = setting.type == SettingType::kStringList;
      section += ", " + std::string(setting.key) + (list ? ": [\"1\"]" : ": \"1\"");
    }
    const auto find = [plugin](std::string_view, const std::vector<std::string>&) {
      return Result<const PluginDescriptor*>(plugin);
    };
    std::string text = "plugins:\n  components: [" + section + "}]\n";
    for (const char* single :
         {"consensus", "store", "proxy", "dispatcher", "ca", "agent", "network"})
      text += "  " + std::string(single) + ": {use: none}\n";
    text += "  executor: []\n  control: []\n";
    EXPECT_THAT(config::Load(text, plugin->name, {}, find).errors, IsEmpty());
  }
}

TEST_F(ShippedPluginsTest, EachSettingHasASentenceOfHelp) {
  for (const PluginDescriptor* plugin : All()) {
    for (std::size_t i = 0; i < plugin->setting_count; ++i) {
      const std::string_view help = plugin->settings[i].help;
      EXPECT_TRUE(help.size() > 10 && std::isupper(static_cast<unsigned char>(help.front())))
          << plugin->name << " " << plugin->settings[i].key << ": " << help;
    }
  }
}

TEST_F(ShippedPluginsTest, BuiltInConfigurationFitsTogether) {
  All();
  const config::LoadResult loaded = config::Load("", "built-in", {}, Finder(), standard::Plugins());
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(host::CheckPlugins(loaded.config.plugins), IsEmpty());
}

TEST_F(ShippedPluginsTest, PrintedDefaultLoadsToTheBuiltInConfiguration) {
  const Result<std::string> printed = config::PrintDefault(Finder(), standard::Plugins(), All());
  ASSERT_TRUE(printed.ok()) << printed.status();
  const config::LoadResult again =
      config::Load(*printed, "printed", {}, Finder(), standard::Plugins());
  EXPECT_THAT(again.errors, IsEmpty()) << *printed;
  const config::LoadResult built_in =
      config::Load("version: 2", "built-in", {}, Finder(), standard::Plugins());
  ASSERT_EQ(again.config.plugins.size(), built_in.config.plugins.size());
  for (std::size_t i = 0; i < built_in.config.plugins.size(); ++i)
    EXPECT_EQ(again.config.plugins[i].name, built_in.config.plugins[i].name);
}

TEST_F(ShippedPluginsTest, ANodeThatRanProcessesKeepsItsDefaultExecutor) {
  const auto default_for = [this](const std::string& chosen) {
    const auto plugins = Configure("executor: [{use: sim}, {use: defaults}]", chosen);
    return std::ranges::find_if(plugins, &host::ConfiguredPlugin::is_default)->name;
  };
  EXPECT_EQ(default_for("oci"), "oci");
  EXPECT_EQ(default_for("docker"), "docker");
  EXPECT_EQ(default_for("process"), "sim");
}

TEST_F(ShippedPluginsTest, OciBringsItsImages) {
  for (const char* text : {"", "components: ", "components: []"})
    EXPECT_EQ(std::ranges::count(Configure(text), "images", &host::ConfiguredPlugin::name), 1)
        << text;
}

TEST_F(ShippedPluginsTest, DockerApiGetsTheEngineOfTheExecutor) {
  const auto engine = [this](const std::string& executor, const std::string& api) {
    const auto plugins =
        Configure("executor: [{use: " + executor + "}], control: [{use: dockerapi" + api + "}]");
    return std::ranges::find(plugins, "dockerapi", &host::ConfiguredPlugin::name)
        ->settings.GetString("engine");
  };
  const std::string docker = "docker, engine: 'unix:///a'";
  EXPECT_EQ(engine(docker, ""), "unix:///a");
  EXPECT_EQ(engine(docker, ", engine: auto"), "unix:///a");
  EXPECT_EQ(engine("docker", ""), "unix:///var/run/docker.sock");
  EXPECT_EQ(engine(docker, ", engine: ''"), "");
  EXPECT_EQ(engine(docker, ", engine: 'unix:///b'"), "unix:///b");
  EXPECT_EQ(engine("docker, engine: 'tcp://far:2376'", ""), "auto");
  EXPECT_EQ(engine("process", ""), "auto");
}

// A shipped `x` would hide a user's `consensus-x`, which `consensus: {use: x}` names.
TEST_F(ShippedPluginsTest, EachNewConsensusHasThePrefix) {
  for (const PluginDescriptor* plugin : All()) {
    for (std::size_t i = 0; i < plugin->unit_count; ++i) {
      if (!std::string_view(plugin->units[i].role).starts_with("consensus/")) continue;
      EXPECT_THAT(std::string(plugin->name),
                  testing::AnyOf("raft", testing::StartsWith("consensus-")));
    }
  }
}

}  // namespace
}  // namespace swarm
