// The forms of single keys, and the errors for wrong ones.
#include <functional>

#include "compose/schema.h"
#include "reader_fixture.h"

namespace swarm::ctl::compose {
namespace {

using Cases = std::vector<std::pair<std::string, std::string>>;

TEST_F(ReaderTest, ShortFormsBecomeLongOnes) {
  environment_ = {{"HOME", "/home/me"}, {"SET", "1"}};
  for (const auto& [written, wanted] : Cases{
           {"ports: [80, '0:81/UDP']",
            "[{mode: ingress, protocol: tcp, target: 80}, {mode: ingress, protocol: udp, target: "
            "81}]"},
           {"ports: ['8000-8010:80']",
            "[{mode: ingress, protocol: tcp, published: 8000-8010, target: 80}]"},
           {"ports: ['[::1]:1-2:3-4']",
            "[{host_ip: ::1, mode: ingress, protocol: tcp, published: 1, target: 3}, "
            "{host_ip: ::1, mode: ingress, protocol: tcp, published: 2, target: 4}]"},
           {"ports: [{target: '1', published: 0x10, mode: host}]",
            "[{mode: host, protocol: tcp, published: 16, target: 1}]"},
           {"volumes: [/a, 'v:/b:ro,nocopy']",
            "[{target: /a, type: volume}, "
            "{read_only: true, source: v, target: /b, type: volume, volume: {nocopy: true}}]"},
           {"volumes: ['~:/a:rshared', '../x/:/b']",
            "[{bind: {propagation: rshared}, source: /home/me, target: /a, type: bind}, "
            "{bind: {}, source: /x, target: /b, type: bind}]"},
           {"volumes: [{type: bind, source: conf, target: /c}]",
            "[{source: /p/conf, target: /c, type: bind}]"},
           {"devices: ['/dev/a:r', '/dev/b:/dev/c']",
            "[{permissions: r, source: /dev/a, target: /dev/a}, "
            "{permissions: rwm, source: /dev/b, target: /dev/c}]"},
           {"environment: [A=b=c, SET, UNSET, A=d=e]", "{A: d=e, SET: 1, UNSET: ~}"},
           {"labels: [a, b=]", "{a: , b: }"},
           {"extra_hosts: {b: ['[::1]', 10.0.0.1], a: 10.0.0.2}",
            "[a=10.0.0.2, b=10.0.0.1, b=::1]"},
           {"extra_hosts: ['b:::1', a=10.0.0.2]", "[b=::1, a=10.0.0.2]"},
           {"depends_on: [db]", "{db: {condition: service_started, required: true}}"},
           {"networks: [a]", "{a: {}}"},
           {"secrets: [a]", "[{source: a}]"},
           {"build: app", "{context: /p/app, dockerfile: Dockerfile}"},
           {"build: 'git@host:app'", "{context: git@host:app, dockerfile: Dockerfile}"},
           {"build: {args: [SET, UNSET], dockerfile_inline: x, ssh: [default, k=key]}",
            "{args: {SET: 1}, context: /p, dockerfile_inline: x, ssh: [default, k=/p/key]}"},
           {"healthcheck: {test: exit 0, retries: 010}", "{retries: 8, test: [CMD-SHELL, exit 0]}"},
           {"ulimits: {a: -1, b: '1:2'}", "{a: -1, b: {hard: 2, soft: 1}}"},
           {"gpus: all", "[{count: -1}]"},
           {"dns: 10.0.0.1", "[10.0.0.1]"},
           {"command: [a, a]", "[a, a]"},
           {"read_only: Yes", "true"},
           {"scale: '010'", "10"},
           {"memswap_limit: -1", "-1"},
           {"mem_limit: ''", "(absent)"},
           {"deploy: ", "(absent)"}}) {
    EXPECT_EQ(Web({written}, written.substr(0, written.find(':'))), wanted) << written;
  }
  EXPECT_EQ(Read({"volumes: {a: , b: {external: {name: c}}}"}, "volumes"),
            "{a: {}, b: {external: true, name: c}}");
}

TEST_F(ReaderTest, AModeIsAYamlNumberOrAnOctalText) {
  environment_["MODE"] = "400";
  for (const std::string mode : {"256", "0400", "0o400", "0x100", "'400'", "'0o400'", "$MODE"}) {
    EXPECT_EQ(Web({"secrets: [{source: a, mode: " + mode + "}]"}, "secrets"),
              "[{mode: 256, source: a}]");
    EXPECT_THAT(Web({"volumes: [{type: tmpfs, target: /t, tmpfs: {mode: " + mode + "}}]"}),
                HasSubstr("mode: 256"));
    EXPECT_THAT(project_.warnings, ElementsAre()) << mode;
  }
  Web({"secrets: [{source: a, mode: 440}]"});
  EXPECT_THAT(project_.warnings, ElementsAre(HasSubstr("decimal number 440; write 0440")));
}

TEST_F(ReaderTest, ANumberThatDockerSpellsOtherwiseIsKeptAndReported) {
  EXPECT_EQ(
      Web({"labels: {a: 1.10, b: '1.10', c: !!str 010, d: 5, e: yes, f: 2001-01-01}"}, "labels"),
      "{a: 1.10, b: 1.10, c: 010, d: 5, e: yes, f: 2001-01-01}");
  EXPECT_THAT(
      project_.warnings,
      ElementsAre(HasSubstr("1.yaml:2:13: 1.10 is kept as written, but Docker reads it as 1.1;")));
  for (const auto& [written, dockers] : Cases{{"010", "8"},
                                              {"True", "true"},
                                              {"1_000", "1000"},
                                              {"089", "89"},
                                              {"1e6", "1e+06"},
                                              {"-0b11", "-3"}}) {
    const std::string labels = std::string("{a: ") + written + "}";
    EXPECT_EQ(Web({"labels: " + labels}, "labels"), labels);
    EXPECT_THAT(project_.warnings, ElementsAre(HasSubstr(std::string("it as ") + dockers + ";")));
  }
}

TEST_F(ReaderTest, ErrorsSayWhereAndWhat) {
  for (const auto& [written, wanted] : Cases{
           {"imgae: x", "1: unknown key services.web.imgae; did you mean image?"},
           {"deploy: {replica: 1}", "10: unknown key services.web.deploy.replica; did you mean"},
           {"user: a, user: b", "10: user is defined twice"},
           {"user: !secret a", "7: unknown tag !secret"},
           {"<<: 1", "5: << takes a map"},
           {"volumes: /a:/b",
            "10: services.web.volumes must be a list, not \"/a:/b\"; write each item"},
           {"ports: -80:80", "8: services.web.ports must be a list, not \"-80:80\"; write a space"},
           {"cap_add: -ALL", "10: services.web.cap_add must be a list"},
           {"networks: back", "11: services.web.networks must be a list or a map"},
           {"environment: [MODE: fast]",
            "15: an item of services.web.environment must be NAME=value"},
           {"labels: ['=a']", "10: services.web.labels has an entry without a name"},
           {"ports: [\"80:x\"]",
            "9: \"80:x\" is not a valid port; write it as 80, 8080:80 or 127.0.0.1:8080:80/udp"},
           {"ports: ['1-2:1-3']", "9: \"1-2:1-3\" is not a valid port"},
           {"ports: [70000]", "9: port 70000 is above 65535"},
           {"ports: ['a:1:1']", "9: a is not an IP address"},
           {"ports: [{published: 1}]", "9: services.web.ports needs the key target"},
           {"volumes: [':/b']", "11: \":/b\" is not of the form"},
           {"volumes: ['~:/b']", "11: ~ stands for HOME, which is not set"},
           {"extra_hosts: [a]", "15: a host is written as name:address"},
           {"tty: maybe", "6: services.web.tty must be true or false, not \"maybe\""},
           {"scale: -1", "8: services.web.scale must be a whole number from 0 to"},
           {"mem_limit: much", "12: services.web.mem_limit must be a size"},
           {"stop_grace_period: 5", "20: services.web.stop_grace_period: time: missing unit"},
           {"cgroup: own", "9: services.web.cgroup must be host or private, not \"own\""},
           {"image: '${NONE:?name one}'", "8: variable NONE must be set: name one"},
           {"provider: {type: a}",
            "1: services.web.provider cannot work in a swarm: a provider"}}) {
    EXPECT_THAT(Web({written}), testing::StartsWith("/p/1.yaml:2:" + wanted));
  }
  EXPECT_EQ(Read({"[a]"}), "/p/1.yaml:1:1: a Compose file must be a map, not a list");
  EXPECT_THAT(Read({"services: {a b: }"}), HasSubstr("may contain only letters, digits and ._-"));
}

TEST_F(ReaderTest, EveryKeyRefusesAWrongShape) {
  int keys = 0;
  // `before` and `after` are the text around the keys of the map.
  const std::function<void(const Schema&, const std::string&, const std::string&)> visit =
      [&](const Schema& schema, const std::string& before, const std::string& after) {
        for (const Schema& key : schema.keys) {
          if (key.shape == Shape::kAnything) continue;
          const std::string start = before + std::string(key.name) + ": ";
          for (const char* wrong : {"\n[[a]]", "\n{a: [[b]]}"}) {
            EXPECT_THAT(Read({std::string(start).append(wrong).append(after)}),
                        testing::StartsWith("/p/1.yaml:2:"))
                << start << wrong;
          }
          ++keys;
          const bool named = key.shape == Shape::kNamed || key.shape == Shape::kNames ||
                             key.shape == Shape::kDependencies || key.shape == Shape::kUlimits;
          if (named) {
            visit(key, start + "{a: {", "}}" + after);
          } else if (key.shape == Shape::kMap) {
            visit(key, start + "{", "}" + after);
          } else {
            visit(key, start + "[{", "}]" + after);
          }
        }
      };
  visit(FileSchema(), "{", "}");
  EXPECT_GT(keys, 300);
}

}  // namespace
}  // namespace swarm::ctl::compose
