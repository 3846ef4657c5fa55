// The core names no plugin. The standard set and its rules are in swarmd/standard.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

#include "source_tree.h"

namespace swarm::layering {
namespace {

// These plugins are named after their sections of the configuration, which are the core's.
constexpr std::array<std::string_view, 4> kSectionNames = {"agent", "ca", "dispatcher", "store"};
// Texts that have a plugin's name, and another meaning.
constexpr std::array<std::string_view, 3> kNamesakes = {
    R"(core/src/node/addresses.cpp "docker")",   // the start of an interface's name
    R"(core/src/node/departure.cpp "volumes")",  // a folder of the agent's state
    R"(core/src/node/identity.cpp "overlay")"};  // a network driver in SwarmKit's protocol

// Matches a plugin's name as a whole string, after `use:`, or after "the plugin".
std::regex PluginNamePattern(const SourceTree& tree) {
  std::string names;
  for (const std::string& plugin : tree.Folders("plugins")) {
    if (std::ranges::contains(kSectionNames, plugin)) continue;
    names += (names.empty() ? "" : "|") + plugin;
    if (plugin.starts_with("executor-") || plugin.starts_with("network-"))
      names += "|" + plugin.substr(plugin.find('-') + 1);
  }
  return std::regex("\"(" + names + ")\"|(use:|the plugin) (" + names + ")\\b");
}

TEST(PluginNamesTest, TheCoreNamesNoShippedPlugin) {
  const SourceTree tree;
  const std::regex pattern = PluginNamePattern(tree);
  ASSERT_TRUE(std::regex_search(R"(name == "process")", pattern));
  ASSERT_TRUE(std::regex_search(R"("add {use: backup}")", pattern));
  std::vector<std::string> found;
  for (const std::string& file : tree.Sources("core")) {
    if (file.contains("/tests/")) continue;
    for (const std::string& line : tree.Lines(file)) {
      const std::string code = line.substr(0, line.find("// "));
      if (!code.contains('"') && !code.contains("use:")) continue;
      for (std::sregex_iterator at(code.begin(), code.end(), pattern), end; at != end; ++at)
        found.push_back(file + " " + at->str());
    }
  }
  EXPECT_THAT(found, testing::IsSubsetOf(kNamesakes));
}

}  // namespace
}  // namespace swarm::layering
