#include "config/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "config/built_in.h"
#include "config/check.h"
#include "config/schema.h"
#include "config/tests/fake_plugins.h"
#include "config/tree.h"
#include "config/values.h"

namespace swarm::config {
namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ConfigTest : public testing::Test {
 protected:
  LoadResult LoadText(std::string_view text, const std::vector<Override>& overrides = {}) {
    return Load(text, "f.yaml", overrides, plugins_.find(), FakePlugins::Standard());
  }
  NodeConfig Good(std::string_view text, const std::vector<Override>& overrides = {}) {
    LoadResult result = LoadText(text, overrides);
    EXPECT_THAT(result.errors, IsEmpty());
    return std::move(result.config);
  }
  static std::vector<std::string> Names(const NodeConfig& config) {
    std::vector<std::string> names;
    for (const auto& plugin : config.plugins) names.push_back(plugin.name);
    return names;
  }
  static const host::ConfiguredPlugin& Plugin(const NodeConfig& config, std::string_view name) {
    for (const auto& plugin : config.plugins) {
      if (plugin.name == name) return plugin;
    }
    ADD_FAILURE() << "no plugin " << name;
    return config.plugins.front();
  }

  // The executors in order, the default one with a star, on a machine that chooses `chosen`.
  std::string Executors(const std::string& list, const std::vector<Override>& overrides = {},
                        const AutoExecutor& chosen = {"remote"}) {
    const std::string text = list.empty() ? "" : "plugins: {executor: " + list + "}";
    const LoadResult result =
        Load(text, "f.yaml", overrides, plugins_.find(),
             FakePlugins::Standard([&](const std::string&, bool) { return chosen; }));
    std::string out = result.errors.empty() ? "" : result.errors.front();
    for (const auto& plugin : result.config.plugins) {
      if (plugin.section == "executor") out += plugin.name + (plugin.is_default ? "* " : " ");
    }
    return out;
  }

  FakePlugins plugins_;
};

TEST_F(ConfigTest, EmptyFileIsTheBuiltInManager) {
  const NodeConfig config = Good("");
  EXPECT_EQ(config.node.state_dir, "/var/lib/swarmd");
  EXPECT_FALSE(config.node.leave_on_stop);
  EXPECT_EQ(config.listen.remote, "0.0.0.0:4242");
  EXPECT_EQ(config.listen.control.socket, "/var/run/swarmd.sock");
  EXPECT_EQ(config.listen.control.mode, 0660u);
  EXPECT_EQ(config.log.level, "info");
  EXPECT_THAT(Names(config),
              ElementsAre("vote", "store", "proxy-vote", "dispatcher", "ca", "agent", "box",
                          "scripts", "network-tunnels", "commandapi", "timetable", "janitor"));
  EXPECT_TRUE(Plugin(config, "box").is_default);
  EXPECT_STREQ(Plugin(config, "scripts").descriptor->name, "executor-scripts");
  EXPECT_TRUE(Plugin(config, "network-tunnels").settings.GetBool("optional"));
  EXPECT_TRUE(Plugin(config, "janitor").settings.GetBool("only_labelled"));
}

TEST_F(ConfigTest, TheControlSocketAcceptsPlaintextUnlessTheFileForbidsIt) {
  EXPECT_TRUE(Good("").listen.control.plaintext);
  EXPECT_FALSE(Good("listen: {control: {plaintext: false}}").listen.control.plaintext);
}

TEST_F(ConfigTest, AnAddedPluginGoesIntoTheSectionOfItsRole) {
  const auto load = [this](const std::string& name, const std::string& settings) {
    return Load("", "f.yaml", {}, plugins_.find(), FakePlugins::Standard(),
                {{name, "added.yaml", settings}});
  };
  const LoadResult toy = load("executor-toy", "cpus: 8");
  ASSERT_THAT(toy.errors, IsEmpty());
  EXPECT_EQ(Plugin(toy.config, "toy").settings.GetInteger("cpus"), 8);
  EXPECT_TRUE(Plugin(toy.config, "box").is_default);
  // A plugin that runs already only gets the settings.
  const LoadResult timetable = load("timetable", "max_per_node: 3");
  EXPECT_EQ(Names(timetable.config), Names(Good("")));
  EXPECT_EQ(Plugin(timetable.config, "timetable").settings.GetInteger("max_per_node"), 3);

  EXPECT_THAT(load("executor-toy", "cpu: 8").errors,
              ElementsAre(HasSubstr("added.yaml:1:1: unknown key")));
  EXPECT_THAT(load("executor-toy", "[]").errors,
              ElementsAre(HasSubstr("added.yaml: expected a map")));
  EXPECT_THAT(load("paxos", "").errors, ElementsAre(HasSubstr("name it in plugins.consensus")));
  EXPECT_THAT(load("lost", "").errors, ElementsAre(HasSubstr("added.yaml: ")));
}

TEST_F(ConfigTest, EveryKeyOfTheFileArrives) {
  const NodeConfig config = Good(R"(
node: {hostname: m1, state_dir: /s, on_stop: leave, force_new_cluster: true, auto_lock: true,
       unlock_key: SWMKEY-1-x, external_cas: ["protocol=cfssl,url=https://ca"]}
listen:
  remote: 10.0.0.1:1
  advertise: 10.0.0.2:2
  metrics: 10.0.0.3:3
  debug: 10.0.0.4:4
  control: {socket: /c.sock, mode: "0600", group: adm, plaintext: true}
join: {address: "m0:4242", token_file: /t, token: SWMTKN-1-y}
log: {level: debug, format: json}
plugins:
  path: [/a, /b]
  consensus: {use: vote, election_timeout: 1m, segment_bytes: 1.5MiB}
  executor:
    - {use: toy, name: big, cpus: 64, labels: {disk: ssd}}
    - {use: toy, name: small, default: true}
  components: [{use: timetable, strategy: binpack, filters: [a, b], dry_run: true}]
)");
  EXPECT_EQ(config.node.hostname, "m1");
  EXPECT_TRUE(config.node.leave_on_stop);
  EXPECT_TRUE(config.node.force_new_cluster);
  EXPECT_TRUE(config.node.auto_lock);
  EXPECT_EQ(config.node.unlock_key, "SWMKEY-1-x");
  EXPECT_THAT(config.node.external_cas, ElementsAre("protocol=cfssl,url=https://ca"));
  EXPECT_EQ(config.listen.advertise, "10.0.0.2:2");
  EXPECT_EQ(config.listen.metrics, "10.0.0.3:3");
  EXPECT_EQ(config.listen.debug, "10.0.0.4:4");
  EXPECT_EQ(config.listen.control.mode, 0600u);
  EXPECT_EQ(config.listen.control.group, "adm");
  EXPECT_TRUE(config.listen.control.plaintext);
  EXPECT_EQ(config.join.address, "m0:4242");
  EXPECT_EQ(config.join.token, "SWMTKN-1-y");
  EXPECT_EQ(config.join.token_file, "/t");
  EXPECT_EQ(config.log.format, "json");
  EXPECT_THAT(config.plugin_path, ElementsAre("/a", "/b"));
  EXPECT_EQ(Plugin(config, "vote").settings.GetDuration("election_timeout"), minutes(1));
  EXPECT_EQ(Plugin(config, "vote").settings.GetDuration("heartbeat_interval"), milliseconds(100));
  EXPECT_EQ(Plugin(config, "vote").settings.GetInteger("segment_bytes"), 1572864);
  EXPECT_EQ(Plugin(config, "vote").place, "f.yaml:14:14");
  EXPECT_EQ(Plugin(config, "big").settings.GetInteger("cpus"), 64);
  EXPECT_EQ(Plugin(config, "big").settings.GetStringMap("labels").at("disk"), "ssd");
  EXPECT_FALSE(Plugin(config, "big").is_default);
  EXPECT_TRUE(Plugin(config, "small").is_default);
  EXPECT_EQ(Plugin(config, "timetable").settings.GetString("strategy"), "binpack");
  EXPECT_TRUE(Plugin(config, "timetable").settings.GetBool("dry_run"));
  EXPECT_THAT(Plugin(config, "timetable").settings.GetStringList("filters"), ElementsAre("a", "b"));
}

TEST_F(ConfigTest, SectionsLeftOutAreTheBuiltInOnes) {
  const NodeConfig config = Good("plugins: {consensus: {use: vote}, components: []}\n");
  EXPECT_THAT(Names(config), ElementsAre("vote", "store", "proxy-vote", "dispatcher", "ca", "agent",
                                         "box", "scripts", "network-tunnels", "commandapi"));
}

TEST_F(ConfigTest, ANodeHasNetworksUnlessItsFileSaysNone) {
  const auto networks = [](const NodeConfig& config) {
    return std::count_if(config.plugins.begin(), config.plugins.end(), [](const auto& plugin) {
      return std::string_view(plugin.descriptor->name) == "network-tunnels";
    });
  };
  EXPECT_EQ(networks(Good("")), 1);
  EXPECT_EQ(networks(Good("plugins: {network: {use: none}}\n")), 0);
  EXPECT_EQ(networks(Good("plugins: {network: {use: tunnels}}\n")), 1);
}

TEST_F(ConfigTest, DefaultsInAListAreTheBuiltInEntries) {
  const NodeConfig config =
      Good("plugins:\n  components:\n    - use: defaults\n    - {use: vault, address: a}\n");
  std::vector<std::string> expected = Names(Good(""));
  expected.emplace_back("vault");
  EXPECT_EQ(Names(config), expected);
  EXPECT_EQ(Plugin(config, "janitor").place, "f.yaml:3:7");
  EXPECT_EQ(Plugin(config, "vault").place, "f.yaml:4:7");
}

TEST_F(ConfigTest, EntryOfTheFileReplacesTheOneAmongTheDefaults) {
  for (const std::string list : {"{use: defaults}, {use: timetable, strategy: binpack}",
                                 "{use: timetable, strategy: binpack}, {use: defaults}",
                                 "{use: defaults}, {use: timetable, strategy: binpack}, "
                                 "{use: defaults}"}) {
    const NodeConfig config = Good("plugins: {components: [" + list + "]}\n");
    EXPECT_THAT(Names(config), testing::UnorderedElementsAreArray(Names(Good(""))));
    EXPECT_EQ(Plugin(config, "timetable").settings.GetString("strategy"), "binpack");
  }
}

TEST_F(ConfigTest, DefaultsAmongExecutorsLeaveTheFilesOwnChoice) {
  const NodeConfig marked =
      Good("plugins: {executor: [{use: defaults}, {use: toy, default: true}]}\n");
  EXPECT_TRUE(Plugin(marked, "toy").is_default);
  EXPECT_FALSE(Plugin(marked, "box").is_default);
  const NodeConfig unmarked = Good("plugins: {executor: [{use: defaults}, {use: toy}]}\n");
  EXPECT_TRUE(Plugin(unmarked, "box").is_default);
}

TEST_F(ConfigTest, FlagReachesAnEntryThatDefaultsStandFor) {
  const NodeConfig config = Good("plugins: {components: [{use: defaults}]}\n",
                                 {{"--dry-run", "plugins.components.timetable.dry_run", "true"}});
  EXPECT_TRUE(Plugin(config, "timetable").settings.GetBool("dry_run"));
}

TEST_F(ConfigTest, NoneLeavesASinglePluginOut) {
  const NodeConfig config = Good("plugins: {ca: {use: none}, components: []}\n");
  EXPECT_THAT(Names(config), testing::Not(testing::Contains("ca")));
}

TEST_F(ConfigTest, FirstExecutorIsTheDefault) {
  const NodeConfig config = Good("plugins: {executor: [{use: toy}, {use: scripts}]}\n");
  EXPECT_TRUE(Plugin(config, "toy").is_default);
  EXPECT_FALSE(Plugin(config, "scripts").is_default);
}

TEST_F(ConfigTest, FlagsWinOverTheFile) {
  const NodeConfig config =
      Good("node: {hostname: file}\nplugins: {consensus: {use: vote, election_timeout: 3s}}\n",
           {{"--hostname", "node.hostname", "flag"},
            {"--election-timeout", "plugins.consensus.election_timeout", "5s"},
            {"--join-addr", "join.address", "m:1"},
            {"--listen-control-api", "listen.control.socket", "/x.sock"}});
  EXPECT_EQ(config.node.hostname, "flag");
  EXPECT_EQ(Plugin(config, "vote").settings.GetDuration("election_timeout"), seconds(5));
  EXPECT_EQ(config.join.address, "m:1");
  EXPECT_EQ(config.listen.control.socket, "/x.sock");
}

TEST_F(ConfigTest, RepeatedFlagsMakeAListOrTheLastOneCounts) {
  const NodeConfig config =
      Good("node: {external_cas: [z]}\n", {{"--external-ca", "node.external_cas", "a"},
                                           {"--external-ca", "node.external_cas", "b"},
                                           {"--hostname", "node.hostname", "x"},
                                           {"--hostname", "node.hostname", "y"},
                                           {"--plugin-path", "plugins.path", "/p"}});
  EXPECT_THAT(config.node.external_cas, ElementsAre("a", "b"));
  EXPECT_EQ(config.node.hostname, "y");
  EXPECT_THAT(config.plugin_path, ElementsAre("/p"));
}

TEST_F(ConfigTest, FlagReachesAnEntryOfAList) {
  const NodeConfig config = Good("plugins: {executor: [{use: scripts}, {use: toy}]}\n",
                                 {{"--cpus", "plugins.executor.toy.cpus", "9"},
                                  {"--label", "plugins.executor.toy.labels", "a=b"},
                                  {"--label", "plugins.executor.toy.labels", "c=d"}});
  EXPECT_EQ(Plugin(config, "toy").settings.GetInteger("cpus"), 9);
  EXPECT_EQ(Plugin(config, "toy").settings.GetStringMap("labels").at("c"), "d");
}

TEST_F(ConfigTest, FlagChoosesThePlugin) {
  const NodeConfig config = Good(
      "plugins: {executor: [{use: scripts, default: true}, {use: toy, cpus: 3}]}\n",
      {{"--consensus", "plugins.consensus", "vote"}, {"--executor", "plugins.executor", "toy"}});
  EXPECT_EQ(Plugin(config, "vote").section, "consensus");
  EXPECT_THAT(Names(config), testing::Not(testing::Contains("scripts")));
  EXPECT_TRUE(Plugin(config, "toy").is_default);
  EXPECT_EQ(Plugin(config, "toy").settings.GetInteger("cpus"), 3);
}

TEST_F(ConfigTest, FlagWithAWrongValueIsNamed) {
  EXPECT_THAT(LoadText("", {{"--on-stop", "node.on_stop", "explode"}}).errors,
              ElementsAre("--on-stop: node.on_stop: expected one of detach, leave, got "
                          "\"explode\""));
  EXPECT_THAT(LoadText("", {{"--executor", "plugins.executor", "magic"}}).errors,
              ElementsAre("--executor: plugins.executor.use: no plugin executor-magic"));
}

TEST_F(ConfigTest, FlagOfAKeyNobodyHasIsAnErrorUnlessForgiven) {
  Override override{"--election-tick", "plugins.consensus.election_tick", "10"};
  EXPECT_THAT(LoadText("", {override}).errors,
              ElementsAre(HasSubstr("--election-tick: unknown key \"election_tick\"")));
  override.if_known = true;
  EXPECT_THAT(LoadText("", {override}).errors, IsEmpty());
  override = {"--engine-addr", "plugins.executor.remote.engine", "x"};
  EXPECT_THAT(LoadText("", {override}).errors,
              ElementsAre("--engine-addr: plugins.executor has no entry remote"));
  override.if_known = true;
  EXPECT_THAT(LoadText("", {override}).errors, IsEmpty());
}

TEST_F(ConfigTest, TheVersionOnlyDecidesWhetherANewNodeCreatesACluster) {
  for (const auto& [text, creates] :
       {std::pair("", true), std::pair("version: 1", true), std::pair("version: 2", false),
        std::pair("version: 3", false)}) {
    const NodeConfig config = Good(text);
    EXPECT_EQ(config.creates_cluster_by_default, creates) << text;
    EXPECT_EQ(Names(config), Names(Good(""))) << text;
  }
}

TEST_F(ConfigTest, AnyOtherVersionIsRefused) {
  for (const std::string version : {"0", "4", "two", "2.0", "[2]", ""}) {
    EXPECT_THAT(LoadText("version: " + version).errors,
                ElementsAre(HasSubstr("version: expected 1, 2 or 3, got ")))
        << version;
  }
}

TEST_F(ConfigTest, AFileThatRelease050PrintedStillLoads) {
  const NodeConfig config = Good(R"(
version: 3
plugins:
  components:
    - use: timetable
      min_defaults: 3
    - use: janitor
      min_defaults: 3
      only_labelled: true
)");
  EXPECT_TRUE(Plugin(config, "janitor").settings.GetBool("only_labelled"));
  const AddedPlugin added = {"janitor", "added.yaml", "min_defaults: 1"};
  EXPECT_THAT(Load("", "f.yaml", {}, plugins_.find(), FakePlugins::Standard(), {added}).errors,
              IsEmpty());
}

TEST_F(ConfigTest, AutoIsTheDefaultUnlessAnotherIsAskedFor) {
  EXPECT_EQ(Executors(""), "remote* scripts ");
  EXPECT_EQ(Executors("[{use: scripts}, {use: defaults}]"), "scripts remote* ");
  EXPECT_EQ(Executors("[{use: defaults}, {use: remote, engine: x}]"), "scripts remote* ");
  EXPECT_EQ(Executors("[{use: defaults}, {use: scripts, default: true}]"), "remote scripts* ");
  EXPECT_EQ(Executors("[{use: scripts}]"), "scripts* ");
  EXPECT_EQ(Executors("", {{"--executor", "plugins.executor", "scripts"}}), "scripts* ");
  EXPECT_EQ(Executors("", {{"--executor", "plugins.executor", "box"}}), "box* scripts ");
  EXPECT_THAT(Executors("[{use: auto, engine: x}]"), HasSubstr("unknown key \"engine\""));
}

TEST_F(ConfigTest, AChoiceMayLeaveTheFirstExecutorTheDefault) {
  const auto executors = [this](const std::string& list) {
    return Executors(list, {}, {"scripts", false});
  };
  EXPECT_EQ(executors(""), "scripts* ");
  EXPECT_EQ(executors("[{use: auto}]"), "scripts* ");
  EXPECT_EQ(executors("[{use: defaults}, {use: toy}]"), "scripts* toy ");
  EXPECT_EQ(executors("[{use: defaults}, {use: remote}]"), "scripts* remote ");
  EXPECT_EQ(executors("[{use: remote}, {use: defaults}]"), "remote* scripts ");
}

TEST_F(ConfigTest, AutoIsChosenForTheStateFolderAndTakesFlags) {
  const auto choose = [](const std::string& state_dir, bool) -> Result<AutoExecutor> {
    if (state_dir == "/flag") return AutoExecutor{"remote"};
    return Status(Code::kInvalidArgument, "asked for " + state_dir);
  };
  const std::string text = "node: {state_dir: /file}";
  EXPECT_THAT(Load(text, "f.yaml", {}, plugins_.find(), FakePlugins::Standard(choose)).errors,
              ElementsAre(HasSubstr("plugins.executor.auto: asked for /file")));
  const LoadResult result = Load(text, "f.yaml",
                                 {{"--engine-addr", "plugins.executor.remote.engine", "x", true},
                                  {"--state-dir", "node.state_dir", "/flag"}},
                                 plugins_.find(), FakePlugins::Standard(choose));
  EXPECT_THAT(result.errors, IsEmpty());
  EXPECT_EQ(Plugin(result.config, "remote").settings.GetString("engine"), "x");
}

TEST_F(ConfigTest, TheStandardSetCompletesTheTreeAfterTheFlags) {
  StandardSet standard = FakePlugins::Standard();
  standard.complete = [](Node& root) {
    SetEntryKey(*FindPluginEntry(*PluginList(root, "executor"), "toy"), "cpus", "7");
  };
  const LoadResult result =
      Load("", "f.yaml", {{"--executor", "plugins.executor", "toy"}}, plugins_.find(), standard);
  EXPECT_EQ(Plugin(result.config, "toy").settings.GetInteger("cpus"), 7);
}

TEST_F(ConfigTest, WithoutAStandardSetOnlyTheFilesPluginsRun) {
  const LoadResult result = Load("plugins: {store: {use: store}}", "f.yaml", {}, plugins_.find());
  EXPECT_THAT(result.errors, IsEmpty());
  EXPECT_THAT(Names(result.config), ElementsAre("store"));
}

TEST_F(ConfigTest, PrintedDefaultLoadsToTheDefaults) {
  const Result<std::string> printed =
      PrintDefault(plugins_.find(), FakePlugins::Standard(), plugins_.all());
  ASSERT_TRUE(printed.ok()) << printed.status();
  const NodeConfig from_print = Good(*printed);
  const NodeConfig built_in = Good("");
  EXPECT_FALSE(from_print.creates_cluster_by_default);
  EXPECT_EQ(Names(from_print), Names(built_in));
  EXPECT_EQ(from_print.node.state_dir, built_in.node.state_dir);
  EXPECT_EQ(from_print.listen.control.mode, built_in.listen.control.mode);
  EXPECT_EQ(from_print.plugin_path, built_in.plugin_path);
  EXPECT_TRUE(Plugin(from_print, "box").is_default);
  EXPECT_TRUE(Plugin(from_print, "network-tunnels").settings.GetBool("optional"));
  EXPECT_EQ(Plugin(from_print, "timetable").settings.GetStringList("filters"),
            Plugin(built_in, "timetable").settings.GetStringList("filters"));
}

TEST_F(ConfigTest, PrintedDefaultNamesEveryKeyOfEveryPlugin) {
  const Result<std::string> printed =
      PrintDefault(plugins_.find(), FakePlugins::Standard(), plugins_.all());
  ASSERT_TRUE(printed.ok()) << printed.status();
  for (const CoreSection& section : CoreSections()) {
    for (const SettingDescriptor& setting : section.schema)
      EXPECT_THAT(*printed, HasSubstr(std::string(setting.key) + ": "));
  }
  for (const PluginDescriptor* descriptor : plugins_.all()) {
    for (std::size_t i = 0; i < descriptor->setting_count; ++i)
      EXPECT_THAT(*printed, HasSubstr(std::string(descriptor->settings[i].key) + ": "));
  }
  EXPECT_THAT(*printed, HasSubstr("# Longest silence of a leader. Allowed: 50ms to 1m."));
  EXPECT_THAT(*printed, HasSubstr("One of: spread, binpack. May change without a restart."));
}

// What is commented out must be right too: a person removes the marks and uses it.
TEST_F(ConfigTest, PrintedAlternativesLoadOnceTheirMarksAreRemoved) {
  const std::string printed =
      *PrintDefault(plugins_.find(), FakePlugins::Standard(), plugins_.all());
  const std::size_t begin = printed.find("  # consensus:\n");
  ASSERT_NE(begin, std::string::npos);
  std::string section = "plugins:\n";
  for (std::size_t at = begin;
       printed.compare(at, 3, "  #") == 0 || printed.compare(at, 5, "    #") == 0;) {
    const std::size_t end = printed.find('\n', at);
    std::string line = printed.substr(at, end - at + 1);
    line.erase(line.find("# "), 2);
    section += line;
    at = end + 1;
  }
  const NodeConfig config = Good(section);
  EXPECT_EQ(Plugin(config, "paxos").settings.GetDuration("election_timeout"), seconds(1));
}

TEST(ConfigValuesTest, DurationsAreWrittenAsPeopleDo) {
  EXPECT_EQ(ParseDuration("1h30m"), minutes(90));
  EXPECT_EQ(ParseDuration("1.5s"), milliseconds(1500));
  EXPECT_EQ(ParseDuration(".5s"), milliseconds(500));
  EXPECT_EQ(ParseDuration("0"), Duration(0));
  EXPECT_EQ(ParseDuration("1 s"), seconds(1));
  EXPECT_EQ(ParseDuration("2 Minutes"), minutes(2));
  EXPECT_EQ(ParseDuration("1H 30min"), minutes(90));
  for (const char* bad : {"", "5", "s", "-1s", "1.s.", "1x", "9999999999h", "1..5s", "1 5s"})
    EXPECT_EQ(ParseDuration(bad), std::nullopt) << bad;
  EXPECT_EQ(FormatDuration(seconds(90)), "90s");
  EXPECT_EQ(FormatDuration(minutes(90)), "90m");
}

TEST(ConfigValuesTest, SizesHaveBinaryAndDecimalUnits) {
  EXPECT_EQ(ParseBytes("64MiB"), 64 << 20);
  EXPECT_EQ(ParseBytes("1.5GiB"), std::int64_t{3} << 29);
  EXPECT_EQ(ParseBytes("10MB"), 10'000'000);
  EXPECT_EQ(ParseBytes("4096"), 4096);
  for (const char* same : {"10MiB", "10 MiB", "10mib", "10M", "10m", "10Mi"})
    EXPECT_EQ(ParseBytes(same), 10 << 20) << same;
  for (const char* bad : {"", "MiB", "-1", "1Mx", "99999999TiB"})
    EXPECT_EQ(ParseBytes(bad), std::nullopt) << bad;
  EXPECT_EQ(FormatBytes(64 << 20), "64MiB");
}

TEST(ConfigValuesTest, SwitchesAreReadAsYamlReadersDo) {
  for (const char* yes : {"true", "True", "yes", "ON"}) EXPECT_EQ(ParseBool(yes), true) << yes;
  for (const char* no : {"false", "FALSE", "No", "off"}) EXPECT_EQ(ParseBool(no), false) << no;
  for (const char* bad : {"", "1", "y", "truee"}) EXPECT_EQ(ParseBool(bad), std::nullopt) << bad;
}

TEST_F(ConfigTest, AdvertisedAddressWithoutPortHasTheListenersPort) {
  EXPECT_EQ(Good("listen: {remote: \"0.0.0.0:99\", advertise: 10.0.0.1}").listen.advertise,
            "10.0.0.1:99");
  EXPECT_EQ(Good("listen: {advertise: \"[fd00::1]\"}").listen.advertise, "[fd00::1]:4242");
  EXPECT_EQ(Good("", {{"--advertise-remote-api", "listen.advertise", "bad"},
                      {"--advertise-remote-api", "listen.advertise", "m1:7"}})
                .listen.advertise,
            "m1:7");
}

TEST_F(ConfigTest, ChoicesAreReadInAnyCase) {
  EXPECT_EQ(Good("log: {level: INFO, format: Json}").log.level, "info");
}

// The same file as Windows, old Macs and editors save it.
TEST_F(ConfigTest, EncodingAndLineEndsMakeNoDifference) {
  const std::string text =
      "# M\u00FCller \U0001F433\nnode:\n  hostname: \"b\u00FCro\"\nlog:\n  level: debug\n";
  const auto with_line_ends = [&text](std::string_view end) {
    std::string out;
    for (const char c : text) out += c == '\n' ? std::string(end) : std::string(1, c);
    return out;
  };
  const auto utf16 = [](bool big_endian) {
    std::string out;
    for (const char16_t unit :
         std::u16string_view(u"\uFEFF# M\u00FCller \U0001F433\nnode:\n  hostname: "
                             u"\"b\u00FCro\"\nlog:\n  level: debug\n")) {
      out += static_cast<char>(big_endian ? unit >> 8 : unit);
      out += static_cast<char>(big_endian ? unit : unit >> 8);
    }
    return out;
  };
  // Without its byte-order mark, an encoding is not guessed.
  for (const bool big_endian : {false, true}) {
    EXPECT_THAT(LoadText(utf16(big_endian).substr(2)).errors,
                ElementsAre(HasSubstr("save it as UTF-8")));
  }
  const std::vector<std::string> files = {
      text,       "\xEF\xBB\xBF" + text, with_line_ends("\r\n"), with_line_ends("\r"), utf16(false),
      utf16(true)};
  for (std::size_t i = 0; i < files.size(); ++i) {
    const NodeConfig config = Good(files[i]);
    EXPECT_EQ(config.node.hostname, "b\u00FCro") << "file " << i;
    EXPECT_EQ(config.log.level, "debug") << "file " << i;
  }
}

TEST(ConfigTreeTest, RemembersPlacesAndDuplicates) {
  const Result<Node> root = ParseYaml("a: 1\nb:\n  - x\n  - y: z\na: 2\n", "t.yaml");
  ASSERT_TRUE(root.ok()) << root.status();
  ASSERT_EQ(root->entries.size(), 3u);
  EXPECT_EQ(root->entries[2].place.ToString(), "t.yaml:5:1");
  EXPECT_EQ(root->entries[1].value.items[1].entries[0].value.place.ToString(), "t.yaml:4:8");
}

}  // namespace
}  // namespace swarm::config
