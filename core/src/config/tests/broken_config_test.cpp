// Every way to get a configuration wrong, and the one line it is answered with.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/config.h"
#include "config/tests/fake_plugins.h"

namespace swarm::config {
namespace {

struct Broken {
  const char* name;
  const char* text;
  std::vector<std::string> errors;
};

void PrintTo(const Broken& broken, std::ostream* out) { *out << broken.name; }

class BrokenConfigTest : public testing::TestWithParam<Broken> {};

TEST_P(BrokenConfigTest, IsExplainedWithItsPlace) {
  FakePlugins plugins;
  EXPECT_EQ(Load(GetParam().text, "f.yaml", {}, plugins.find(), FakePlugins::Standard()).errors,
            GetParam().errors);
}

const Broken kBroken[] = {
    // The text itself.
    {"OpenBracket",
     "node: {hostname: m1\n",
     {"f.yaml:1:7: not valid YAML: this { is never closed"}},
    {"TabAsIndentation",
     "node:\n\thostname: m1\n",
     {"f.yaml:2:1: not valid YAML: a tab in the indentation; YAML takes only spaces there"}},
    {"TabBehindSpaces",
     "node:\n  hostname: m1\n \tstate_dir: /s\n",
     {"f.yaml:3:2: not valid YAML: a tab in the indentation; YAML takes only spaces there"}},
    {"OneSpaceTooMany",
     "node:\n  hostname: m1\n   state_dir: /s\n",
     {"f.yaml:3:4: not valid YAML: this line is indented by 3 spaces, but the lines it could "
      "belong to are indented by 2"}},
    {"OneSpaceTooFew",
     "node:\n  hostname: m1\n state_dir: /s\nlog: {level: info}\n",
     {"f.yaml:3:2: not valid YAML: this line is indented by 1 spaces, but the lines it could "
      "belong to are indented by 0"}},
    {"NoSpaceAfterTheColon",
     "node:\n  hostname:web\n  state_dir: /s\n",
     {"f.yaml:2:11: not valid YAML: write a space after the colon: \"hostname: web\""}},
    {"NoSpaceAfterTheOnlyColon",
     "node:\n  hostname:web\n",
     {"f.yaml:2:3: node: expected a map, got \"hostname:web\"; write a space after the colon: "
      "\"hostname: web\""}},
    {"NonBreakingSpaceAfterTheColon",
     "node:\n  hostname:\u00A0web\n  state_dir: /s\n",
     {"f.yaml:2:12: not valid YAML: a non-breaking space; write an ordinary space"}},
    {"NonBreakingSpaceInTheOnlyLine",
     "node:\n  hostname:\u00A0web\n",
     {"f.yaml:2:3: a non-breaking space is next to this value; write an ordinary space"}},
    {"NonBreakingSpaceBesideAValue",
     "log:\n  level: info\u00A0\n",
     {"f.yaml:2:10: a non-breaking space is next to this value; write an ordinary space"}},
    {"CurlyQuotes",
     "node: {hostname: \u201Cweb\u201D}\n",
     {"f.yaml:1:18: this value begins with a curly quote; use straight quotes (\" or ')"}},
    {"MarkdownFence",
     "```yaml\nlog: {level: info}\n```\n",
     {"f.yaml:1:1: not valid YAML: the file holds a Markdown fence (```); remove such lines"}},
    {"QuoteClosedByTheNextOne",
     "node:\n  hostname: \"web\n  state_dir: /s\nlisten:\n  control:\n    mode: \"0660\"\n",
     {"f.yaml:2:13: not valid YAML: a quote is not closed on this line"}},
    {"Latin1",
     "log: {level: info}\nnode: {hostname: B\xFCro}\n",
     {"f.yaml:2:19: the byte 0xfc is not UTF-8; the file seems to be saved as \"ANSI\" or Latin-1: "
      "save it as UTF-8"}},
    {"UnclosedQuote",
     "node:\n  hostname: \"m1\n",
     {"f.yaml:2:13: not valid YAML: a quote that is never closed"}},
    {"UnclosedQuoteThatSwallowsTheRest",
     "node: {hostname: \"ü''\\\"\", state_dir: 'a''}\nlog: {level: info}\n",
     {"f.yaml:1:38: not valid YAML: a quote that is never closed"}},
    {"TwoDocuments",
     "log: {level: info}\n---\nlog: {level: debug}\n",
     {"f.yaml:3:1: a second document; the file must contain only one YAML document"}},
    {"Alias",
     "node: {hostname: &a m1, state_dir: *a}\n",
     {"f.yaml:1:36: aliases (*name) are not supported here; write the value out"}},
    {"ListAsKey", "? [a, b]\n: 1\n", {"f.yaml:1:3: a key must be a string, not a list"}},
    {"ListAtTheTop", "- node\n", {"f.yaml:1:1: expected a map of sections, got a list"}},
    {"WordAtTheTop", "swarmd\n", {"f.yaml:1:1: expected a map of sections, got \"swarmd\""}},
    // Keys.
    {"UnknownSection",
     "nodes: {hostname: m1}\n",
     {"f.yaml:1:1: unknown key \"nodes\"; did you mean \"node\"? (allowed: node, listen, join, "
      "log, plugins, version)"}},
    {"UnknownKey",
     "node:\n  hostnam: m1\n",
     {"f.yaml:2:3: unknown key \"hostnam\" in node; did you mean \"hostname\"? (allowed: hostname, "
      "state_dir, on_stop, force_new_cluster, auto_lock, unlock_key, unlock_key_file, "
      "external_cas, "
      "generic_resources, safe_mode, restore, restore_key_file)"}},
    {"UnknownKeyLikeNone",
     "log: {colour: red}\n",
     {"f.yaml:1:7: unknown key \"colour\" in log; allowed: level, format"}},
    {"UnknownKeyInside",
     "listen:\n  control: {path: /run/x}\n",
     {"f.yaml:2:13: unknown key \"path\" in listen.control; allowed: socket, mode, group, "
      "plaintext"}},
    {"DuplicateSection",
     "log: {level: info}\nnode: {}\nlog: {level: debug}\n",
     {"f.yaml:3:1: key \"log\" is given twice; first at f.yaml:1:1"}},
    {"DuplicateKey",
     "node:\n  hostname: a\n  hostname: a\n",
     {"f.yaml:3:3: key \"hostname\" in node is given twice; first at f.yaml:2:3"}},
    {"UnderscoreIsNotHyphen",
     "node: {state-dir: /x}\n",
     {"f.yaml:1:8: unknown key \"state-dir\" in node; did you mean \"state_dir\"? (allowed: "
      "hostname, state_dir, on_stop, force_new_cluster, auto_lock, unlock_key, unlock_key_file, "
      "external_cas, "
      "generic_resources, safe_mode, restore, restore_key_file)"}},
    // Values of the core.
    {"ListForAString",
     "node:\n  hostname: [a, b]\n",
     {"f.yaml:2:13: node.hostname: expected a string, got a list"}},
    {"NothingForAString",
     "node:\n  hostname:\n",
     {"f.yaml:2:3: node.hostname: expected a string, got nothing"}},
    {"SectionIsAWord", "log: debug\n", {"f.yaml:1:6: log: expected a map, got \"debug\""}},
    {"NotABool",
     "node: {auto_lock: si}\n",
     {"f.yaml:1:19: node.auto_lock: expected true or false, got \"si\""}},
    {"NotAChoice",
     "node: {on_stop: leaf}\n",
     {"f.yaml:1:17: node.on_stop: expected one of detach, leave, got \"leaf\"; did you mean "
      "\"leave\"?"}},
    {"WordForAList",
     "node: {external_cas: x}\n",
     {"f.yaml:1:22: node.external_cas: expected a list of strings, got \"x\""}},
    {"MapInAList",
     "node:\n  external_cas:\n    - {a: b}\n",
     {"f.yaml:3:7: node.external_cas: expected a list of strings, got an item that is a map"}},
    {"AddressWithoutPort",
     "listen: {remote: example.org}\n",
     {"f.yaml:1:18: listen.remote: expected host:port with a port from 0 to 65535, got "
      "\"example.org\""}},
    {"PortTooLarge",
     "listen: {remote: \"0.0.0.0:70000\"}\n",
     {"f.yaml:1:18: listen.remote: expected host:port with a port from 0 to 65535, got "
      "\"0.0.0.0:70000\""}},
    {"IPv6WithoutBrackets",
     "listen: {remote: \"fd00::1:4242\"}\n",
     {"f.yaml:1:18: listen.remote: expected host:port with a port from 0 to 65535, got "
      "\"fd00::1:4242\"; write an IPv6 address in brackets: \"[::1]:4242\""}},
    {"JoinAddressWithoutPort",
     "join: {address: m0}\n",
     {"f.yaml:1:17: join.address: expected host:port with a port from 0 to 65535, got \"m0\""}},
    {"AdvertisedWildcard",
     "listen: {advertise: 0.0.0.0}\n",
     {"f.yaml:1:21: listen.advertise: \"0.0.0.0\" is not an address that other nodes can reach; "
      "use an address of this machine, or leave it empty to detect the address"}},
    {"AdvertisedWithABadPort",
     "listen: {advertise: \"10.0.0.1:x\"}\n",
     {"f.yaml:1:21: listen.advertise: expected host:port with a port from 0 to 65535, got "
      "\"10.0.0.1:x\""}},
    {"TildeInAPath",
     "node: {state_dir: ~/swarm}\n",
     {"f.yaml:1:19: node.state_dir: ~ is not expanded here; write the whole path instead of "
      "\"~/swarm\""}},
    {"TildeInABackupsPath",
     "node: {restore: ~/b}\n",
     {"f.yaml:1:17: node.restore: ~ is not expanded here; write the whole path instead of "
      "\"~/b\""}},
    {"VariableInAPath",
     "listen: {control: {socket: $HOME/x.sock}}\n",
     {"f.yaml:1:28: listen.control.socket: variables are not expanded here; write the whole path "
      "instead of \"$HOME/x.sock\""}},
    {"ModeNotOctal",
     "listen: {control: {mode: \"0680\"}}\n",
     {"f.yaml:1:26: listen.control.mode: expected octal permission bits such as \"0660\", got "
      "\"0680\""}},
    {"SecretIsNotShown",
     "node: {unlock_key: [SWMKEY-1-abc]}\n",
     {"f.yaml:1:20: node.unlock_key: expected a string, got a list"}},
    // Sections of plugins.
    {"UnknownPluginSection",
     "plugins:\n  component: []\n",
     {"f.yaml:2:3: unknown key \"component\" in plugins; did you mean \"components\"? (allowed: "
      "path, consensus, store, proxy, dispatcher, ca, agent, executor, network, control, "
      "components)"}},
    {"PluginIsAWord",
     "plugins: {store: store}\n",
     {"f.yaml:1:18: plugins.store: expected a map such as {use: store}, got \"store\""}},
    {"PluginWithoutUse",
     "plugins:\n  consensus: {election_timeout: 1s}\n",
     {"f.yaml:2:14: plugins.consensus: required key \"use\" is missing; it names the plugin"}},
    {"UseIsAList",
     "plugins: {store: {use: [a]}}\n",
     {"f.yaml:1:24: plugins.store.use: expected a string, got a list"}},
    {"MapForAListOfPlugins",
     "plugins:\n  control: {use: commandapi}\n",
     {"f.yaml:2:12: plugins.control: expected a list such as [{use: control}], got a map"}},
    {"PathIsAMap",
     "plugins: {path: {a: b}}\n",
     {"f.yaml:1:17: plugins.path: expected a list of strings, got a map"}},
    {"MissingPlugin",
     "plugins: {consensus: {use: votte}}\n",
     {"f.yaml:1:28: plugins.consensus.use: no plugin votte"}},
    {"MissingExecutor",
     "plugins: {executor: [{use: podman}]}\n",
     {"f.yaml:1:28: plugins.executor.use: no plugin executor-podman"}},
    {"DefaultsMisspelt",
     "plugins: {components: [{use: default}, {use: vault, address: a}]}\n",
     {"f.yaml:1:30: plugins.components.use: no plugin default; did you mean defaults, the built-in "
      "ones?"}},
    {"DefaultsWithASetting",
     "plugins: {components: [{use: defaults, strategy: spread}]}\n",
     {"f.yaml:1:40: unknown key \"strategy\" in plugins.components.defaults; allowed: use"}},
    {"PluginOfAnotherRole",
     "plugins: {consensus: {use: timetable}}\n",
     {"f.yaml:1:28: plugins.consensus.use: plugin timetable provides component/1, not "
      "consensus"}},
    {"TwoDefaultExecutors",
     "plugins:\n  executor:\n    - {use: toy, default: true}\n    - {use: scripts, default: "
     "true}\n",
     {"f.yaml:4:31: plugins.executor.scripts.default: the executor at f.yaml:3:27 is already the "
      "default; only one executor can be"}},
    {"DefaultIsNotABool",
     "plugins: {executor: [{use: toy, default: 1}]}\n",
     {"f.yaml:1:42: plugins.executor.toy.default: expected true or false, got \"1\""}},
    // Values of plugins.
    {"UnknownPluginKey",
     "plugins:\n  consensus: {use: vote, election_timout: 1s}\n",
     {"f.yaml:2:26: unknown key \"election_timout\" in plugins.consensus.vote; did you mean "
      "\"election_timeout\"? (allowed: use, election_timeout, heartbeat_interval, "
      "segment_bytes)"}},
    {"KeyOfAnotherPlugin",
     "plugins:\n  store: {use: store, election_timeout: 1s}\n",
     {"f.yaml:2:23: unknown key \"election_timeout\" in plugins.store.store; allowed: use"}},
    {"NotADuration",
     "plugins: {consensus: {use: vote, election_timeout: 5}}\n",
     {"f.yaml:1:52: plugins.consensus.vote.election_timeout: expected a duration such as 250ms, 5s "
      "or 2h, 50ms to 1m, got \"5\""}},
    {"DurationOutOfRange",
     "plugins: {consensus: {use: vote, election_timeout: 2m}}\n",
     {"f.yaml:1:52: plugins.consensus.vote.election_timeout: 2m is out of range; allowed: 50ms to "
      "1m"}},
    {"NotASize",
     "plugins: {consensus: {use: vote, segment_bytes: 64 MiX}}\n",
     {"f.yaml:1:49: plugins.consensus.vote.segment_bytes: expected a size such as 64MiB or 1.5GiB, "
      "64KiB to 1GiB, got \"64 MiX\""}},
    {"SizeOutOfRange",
     "plugins: {consensus: {use: vote, segment_bytes: 1KiB}}\n",
     {"f.yaml:1:49: plugins.consensus.vote.segment_bytes: 1KiB is out of range; allowed: 64KiB to "
      "1GiB"}},
    {"NotAnInteger",
     "plugins: {executor: [{use: toy, cpus: four}]}\n",
     {"f.yaml:1:39: plugins.executor.toy.cpus: expected an integer, 1 to 1024, got \"four\""}},
    {"IntegerOutOfRange",
     "plugins: {executor: [{use: toy, cpus: 0}]}\n",
     {"f.yaml:1:39: plugins.executor.toy.cpus: 0 is out of range; allowed: 1 to 1024"}},
    {"IntegerTooLarge",
     "plugins: {components: [{use: timetable, max_per_node: 99999999999999999999}]}\n",
     {"f.yaml:1:55: plugins.components.timetable.max_per_node: expected an integer, got "
      "\"99999999999999999999\""}},
    {"NotAPluginsChoice",
     "plugins: {components: [{use: timetable, strategy: binpak}]}\n",
     {"f.yaml:1:51: plugins.components.timetable.strategy: expected one of spread, binpack, got "
      "\"binpak\"; did you mean \"binpack\"?"}},
    {"DuplicateLabel",
     "plugins: {executor: [{use: toy, labels: {a: b, a: c}}]}\n",
     {"f.yaml:1:48: plugins.executor.toy.labels: key \"a\" is given twice"}},
    {"RequiredKeyMissing",
     "plugins:\n  components: [{use: vault}]\n",
     {"f.yaml:2:16: plugins.components.vault: required key \"address\" is missing; a string"}},
    {"SecretValueIsHidden",
     "plugins: {components: [{use: vault, address: a, pin: tops3cret}]}\n",
     {"f.yaml:1:54: plugins.components.vault.pin: expected an integer, 0 to 9999, got something "
      "else"}},
    {"SecretOutOfRangeIsHidden",
     "plugins: {components: [{use: vault, address: a, pin: 77777}]}\n",
     {"f.yaml:1:54: plugins.components.vault.pin: the value is out of range; allowed: 0 to 9999"}},
    // All at once.
    {"EveryMistakeIsReportedInOrder",
     "log: {level: debgu}\nnode:\n  on_stop: never\n  hostname: a\n  hostname: b\n"
     "plugins:\n  store: {use: shop}\n",
     {"f.yaml:1:14: log.level: expected one of debug, info, warn, warning, error, fatal, panic, "
      "got \"debgu\"; did you mean \"debug\"?",
      "f.yaml:3:12: node.on_stop: expected one of detach, leave, got \"never\"",
      "f.yaml:5:3: key \"hostname\" in node is given twice; first at f.yaml:4:3",
      "f.yaml:7:16: plugins.store.use: no plugin shop"}},
};

INSTANTIATE_TEST_SUITE_P(Every, BrokenConfigTest, testing::ValuesIn(kBroken),
                         [](const auto& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace swarm::config
