// Projects of several files.
#include <array>

#include "reader_fixture.h"

namespace swarm::ctl::compose {
namespace {

TEST_F(ReaderTest, LaterFilesMergeByKey) {
  for (const auto& [first, second, wanted] : std::vector<std::array<std::string, 3>>{
           {"command: [a]", "command: [b]", "[b]"},
           {"command: [a]", "command: ", "(absent)"},
           {"user: a", "user: ", "a"},
           {"dns: a", "dns: [b, a]", "[a, b]"},
           {"environment: {A: 1, B: 1, C: 1}", "environment: [A=2, C, D=3]",
            "{A: 2, B: 1, C: ~, D: 3}"},
           {"ports: ['1:2']", "ports: [{target: 2, published: 1, mode: host}]",
            "[{mode: host, protocol: tcp, published: 1, target: 2}]"},
           {"volumes: ['a:/x']", "volumes: ['b:/x/']", "[{source: b, target: /x/, type: volume}]"},
           {"secrets: [a]", "secrets: [{source: b, target: /run/secrets/a}]",
            "[{source: b, target: /run/secrets/a}]"},
           {"tmpfs: '/a:size=1'", "tmpfs: '/a:size=2'", "[/a:size=2]"},
           {"networks: {a: {aliases: [www]}}", "networks: [a, b]", "{a: {aliases: [www]}, b: {}}"},
           {"deploy: {replicas: 2}", "deploy: ", "{replicas: 2}"},
           {"ulimits: {a: {soft: 1, hard: 2}}", "ulimits: {a: 3}", "{a: 3}"},
           {"logging: {driver: a, options: {b: c}}", "logging: {driver: d}", "{driver: d}"},
           {"logging: {driver: a, options: {b: c}}", "logging: {options: {b: , d: }}",
            "{driver: a, options: {b: c, d: }}"},
           {"build: {context: a, target: b}", "build: c",
            "{context: /p/c, dockerfile: Dockerfile, target: b}"},
           {"x-own: {a: 1}", "x-own: {b: 2}", "{b: 2}"},
           {"ports: ['1:2']", "ports: [{target: 2, published: 1}]",
            "[{mode: ingress, protocol: tcp, published: 1, target: 2}]"},
           {"extra_hosts: ['a:::1']", "extra_hosts: {a: '::1'}", "[a=::1]"},
           {"extra_hosts: [a=1, b=2, c=3]", "extra_hosts: {a: !reset , b: !override 4}",
            "[c=3, b=4]"},
           {"gpus: all", "gpus: all", "[{count: -1}]"},
           {"labels: [a=1, b=2]", "labels: {a: !reset }", "{b: 2}"},
           {"user: a", "<<: {user: b}, user: !reset ", "(absent)"},
           {"dns: [a]", "dns: !override b", "[b]"},
           {"dns: [a]", "dns: [!reset b]", "[a]"},
           {"ports: [1]", "ports: !reset []", "(absent)"},
           {"labels: {a: 1, b: 2}", "labels: {a: !reset null, c: !reset }", "{b: 2}"},
           {"labels: {a: 1}", "labels: !override [b=2]", "{b: 2}"},
           {"networks: [a, b]", "networks: {a: !reset }", "{b: {}}"}}) {
    EXPECT_EQ(Web({first, second}, first.substr(0, first.find(':'))), wanted) << second;
  }
  EXPECT_EQ(Web({"dns: [a]", "dns: !reset []", "dns: [b]"}, "dns"), "[b]");
  EXPECT_EQ(Read({"services: {a: , b: }\n---\nservices: {a: !reset }"}), "{services: {b: {}}}");
}

TEST_F(ReaderTest, ALaterFileChoosesTheSubnets) {
  EXPECT_EQ(Read({"networks: {n: {ipam: {config: [{subnet: a}, {subnet: b, gateway: g}]}}}",
                  "networks: {n: {ipam: {config: [{subnet: b}, {subnet: c}]}}}"},
                 "networks.n.ipam.config"),
            "[{gateway: g, subnet: b}, {subnet: c}]");
}

TEST_F(ReaderTest, OwnKeysOverrideMergeKeys) {
  EXPECT_EQ(Read({"x-a: &a {user: a, image: a}\nx-b: &b {<<: {tty: on}, user: b, hostname: b}\n"
                  "services: {web: {<<: [*a, *b], image: own}}"},
                 "services.web"),
            "{hostname: b, image: own, tty: true, user: a}");
}

TEST_F(ReaderTest, PathsAreRelativeToTheFirstFilesFolder) {
  files_ = {{"/p/a/base.yaml", "secrets: {a: {file: x}}"},
            {"/p/b/more.yaml", "secrets: {b: {file: $NAME}}"},
            {"/p/a/.env", "NAME=y"}};
  sources_.files = {"a/base.yaml", "b/more.yaml"};
  EXPECT_EQ(Read({}, "secrets"), "{a: {file: /p/a/x}, b: {file: /p/a/y}}");
  EXPECT_EQ(project_.lookup("NAME"), "y");
  EXPECT_THAT(project_.files, ElementsAre("/p/a/.env", "/p/a/base.yaml", "/p/b/more.yaml"));
}

TEST_F(ReaderTest, TheUsualFilesAreFound) {
  EXPECT_EQ(ReadProject(sources_).status().code(), Code::kNotFound);
  files_ = {{"/p/docker-compose.yml", "volumes: {a: }"},
            {"/p/compose.override.yaml", "volumes: {b: }"},
            {"/p/other.yaml", "volumes: {c: }"}};
  EXPECT_EQ(Read({}, "volumes"), "{a: {}, b: {}}");
  EXPECT_THAT(project_.warnings, ElementsAre(HasSubstr("compose.override.yaml is read too")));
  files_["/p/.env"] = "COMPOSE_FILE=docker-compose.yml:other.yaml";
  EXPECT_EQ(Read({}, "volumes"), "{a: {}, c: {}}");
  sources_.files = {"docker-compose.yml"};
  EXPECT_EQ(Read({}, "volumes"), "{a: {}}");
}

TEST_F(ReaderTest, TheFilesAreFoundInAParentFolder) {
  sources_.folder = "/p/src/app";
  files_ = {{"/p/docker-compose.yml", "secrets: {a: {file: $A$B}}"},
            {"/p/docker-compose.yaml", "{}"},
            {"/p/.env", "A=top\nB=top"},
            {"/p/src/app/.env", "A=here"}};
  EXPECT_EQ(Read({}, "secrets"), "{a: {file: /p/heretop}}");
  EXPECT_EQ(project_.name, "p");
}

TEST_F(ReaderTest, TheProjectsNameIsAVariable) {
  const std::string use = "x-name: $COMPOSE_PROJECT_NAME";
  EXPECT_EQ(Read({use}, "x-name"), "p");
  EXPECT_TRUE(project_.naming.is_from_folder());
  EXPECT_EQ(Read({use, "name: ${NONE:-_My.Shop}"}), "{name: myshop, x-name: myshop}");
  EXPECT_EQ(project_.naming.written, "_My.Shop");
  EXPECT_THAT(Read({"name: ..."}), HasSubstr("must have a letter"));
  environment_["COMPOSE_PROJECT_NAME"] = "staging";
  EXPECT_EQ(Read({use, "name: shop"}, "x-name"), "staging");
  environment_["COMPOSE_PROJECT_NAME"] = "Staging";
  EXPECT_THAT(Read({use}), HasSubstr("may have only a-z"));
  sources_.name = "Given";
  EXPECT_EQ(Read({use, "name: shop"}, "x-name"), "Given");
}

TEST_F(ReaderTest, VariablesChooseTheEnvFiles) {
  files_ = {{"/p/.env", "A=dot"}, {"/p/a.env", "A=a"}, {"/p/b.env", "B=b"}};
  const std::vector<std::string> use = {"x-a: $A$B"};
  environment_["COMPOSE_DISABLE_ENV_FILE"] = "1";
  EXPECT_EQ(Read(use, "x-a"), "");
  environment_["COMPOSE_ENV_FILES"] = "a.env,b.env";
  EXPECT_EQ(Read(use, "x-a"), "ab");
  sources_.variable_files = {"b.env"};
  EXPECT_EQ(Read(use, "x-a"), "b");
  environment_["COMPOSE_DISABLE_ENV_FILE"] = "maybe";
  EXPECT_THAT(Read(use), HasSubstr("must be true or false"));
}

TEST_F(ReaderTest, AnUnreadableEnvFileIsAnError) {
  sources_.read = [](const std::string& path) -> Result<std::string> {
    if (path != "/p/.env") return std::string("{}");
    return Status(Code::kPermissionDenied, "open /p/.env: permission denied");
  };
  EXPECT_THAT(Read({""}), HasSubstr("permission denied; make it readable"));
}

TEST_F(ReaderTest, RequiredKeysCountAfterMerging) {
  const std::string half = "ulimits: {a: {hard: 5}}";
  EXPECT_EQ(Web({"ulimits: {a: {soft: 1, hard: 2}}", half}, "ulimits"), "{a: {hard: 5, soft: 1}}");
  EXPECT_THAT(Web({"ulimits: {a: 1}", half}), HasSubstr("ulimits.a needs the key soft"));
}

TEST_F(ReaderTest, ComposesOtherSpellingsAreRead) {
  EXPECT_EQ(Web({"dns: ['${NONE:-}', a], env_file: [{path: '', required: false}], "
                 "stop_grace_period: 1w1.5d1m, deploy: {restart_policy: {condition: always}}"}),
            "{deploy: {restart_policy: {condition: any}}, dns: [a], stop_grace_period: 204h1m0s}");
  EXPECT_THAT(Web({"stop_grace_period: 1day"}), HasSubstr("unknown unit"));
}

TEST_F(ReaderTest, VariablesComeFromTheEnvironmentAndFiles) {
  files_["/p/.env"] = "# versions\nexport TAG=3 # newest\nNAME='a $b'\nBOTH=\"${TAG}\\n$$\"\n";
  environment_["TAG"] = "4";
  EXPECT_EQ(Web({"image: 'web:${TAG}', environment: {N: $NAME, B: '${BOTH}', "
                 "D: '${NONE:-x${TAG}}', P: '${TAG:+set}', E: '${NONE}', $$: 1}"}),
            "{environment: {$$: 1, B: 4\n$, D: x4, E: , N: a $b, P: set}, image: web:4}");
  EXPECT_THAT(project_.warnings,
              ElementsAre("variable NONE is not set, so an empty string is used"));
  files_["/p/other.env"] = "NAME=other";
  sources_.variable_files = {"other.env"};
  EXPECT_EQ(Web({"user: $NAME$BOTH"}, "user"), "other");
}

TEST_F(ReaderTest, EnvFilesAreReadAfterMerging) {
  files_ = {{"/p/a.env", "A=1\nB=1\nC=1\n"}, {"/p/b.env", "D=$A$B\n"}, {"/p/raw.env", "E=\"$A\""}};
  EXPECT_EQ(Web({"env_file: a.env, environment: [B=2, C], label_file: a.env, labels: {A: 2}",
                 "env_file: [b.env, {path: raw.env, format: raw}, {path: no, required: false}]"}),
            "{environment: {A: 1, B: 2, C: ~, D: 12, E: \"$A\"}, labels: {A: 2, B: 1, C: 1}}");
  EXPECT_EQ(Web({"env_file: no"}), "/p/1.yaml:2:11: open /p/no: no such file or directory");
  EXPECT_EQ(Web({"env_file: no", "env_file: !reset []"}), "{}");
}

TEST_F(ReaderTest, AnIncludedProjectHasItsOwnFolderAndVariables) {
  files_ = {{"/p/sub/db.yaml",
             "services: {db: {image: 'db:${TAG:-latest}', build: {}, environment: [TAG]}}\n"
             "secrets: {key: {environment: TAG}}"},
            {"/p/sub/more.yaml", "services: {db: {user: me}}"},
            {"/p/sub/.env", "TAG=16"},
            {"/p/v.env", "TAG=17"}};
  EXPECT_EQ(Read({"include: [sub/db.yaml]\nx-tag: $TAG"}),
            "{secrets: {key: {content: 16}}, services: {db: {build: {context: /p/sub, dockerfile: "
            "Dockerfile}, environment: {TAG: 16}, image: db:16}}, x-tag: }");
  EXPECT_EQ(Read({"include: [{path: sub/db.yaml, env_file: v.env}]"}, "services.db.image"),
            "db:17");
  EXPECT_EQ(Read({"include: [{path: [sub/db.yaml, sub/more.yaml], project_directory: .}]"},
                 "services.db"),
            "{build: {context: /p, dockerfile: Dockerfile}, environment: {TAG: ~}, "
            "image: db:latest, user: me}");
  EXPECT_THAT(Read({"include: ['oci://example.com/db']"}), HasSubstr("is not on this machine"));
  environment_["TAG"] = "18";
  EXPECT_EQ(Read({"include: [sub/db.yaml]"}, "services.db.image"), "db:18");
}

TEST_F(ReaderTest, IncludedNamesThatDifferAreMergedAndReported) {
  files_["/p/a.yaml"] = "services: {db: {image: a, dns: [a]}}";
  EXPECT_EQ(Read({"include: [a.yaml, a.yaml]"}, "services.db"), "{dns: [a], image: a}");
  EXPECT_THAT(project_.warnings, ElementsAre());
  EXPECT_EQ(Read({"include: [a.yaml]\nservices: {db: {user: b, dns: !reset []}, c: {extends: db}}"},
                 "services"),
            "{c: {image: a, user: b}, db: {image: a, user: b}}");
  EXPECT_THAT(project_.warnings,
              ElementsAre(HasSubstr("services.db is also defined at /p/a.yaml:1:12")));
  files_["/p/a.yaml"] = "include: [1.yaml]";
  EXPECT_THAT(
      Read({"include: [a.yaml]"}),
      HasSubstr("include or extend each other in a cycle: /p/a.yaml, /p/1.yaml, /p/a.yaml"));
}

TEST_F(ReaderTest, AServiceExtendsAnother) {
  files_["/p/sub/base.yaml"] =
      "services: {root: {build: ., dns: [a], user: a}, base: {extends: root, depends_on: [db]}}";
  EXPECT_EQ(
      Web({"dns: [z]",
           "extends: {file: sub/base.yaml, service: base}, dns: !override [b], user: !reset "}),
      "{build: {context: /p/sub, dockerfile: Dockerfile}, "
      "depends_on: {db: {condition: service_started, required: true}}, dns: [b]}");
  EXPECT_EQ(Web({"extends: none"}), "/p/1.yaml:2:10: there is no service none to extend");
  EXPECT_THAT(Web({"extends: web"}), HasSubstr("extend each other in a cycle"));
  EXPECT_THAT(Web({"extends: {file: 1.yaml, service: web}"}), HasSubstr("in a cycle"));
}

TEST_F(ReaderTest, TheLastServiceOfAnExtendsChainWins) {
  EXPECT_EQ(Read({"services: {a: {environment: [A=1]}, b: {extends: a, environment: [A=2]}, "
                  "c: {extends: b, environment: [A=1]}}"},
                 "services.c"),
            "{environment: {A: 1}}");
}

TEST_F(ReaderTest, ANestedIncludeIsRelativeToItsOwnFolder) {
  files_ = {{"/p/sub/a.yaml", "include: [{path: b.yaml, env_file: v.env}]"},
            {"/p/sub/b.yaml", "services: {b: {environment: {TAG: }, build: {args: [TAG]}}}"},
            {"/p/sub/v.env", "TAG=1"}};
  EXPECT_EQ(Read({"include: [sub/a.yaml]"}, "services.b"),
            "{build: {args: {TAG: 1}, context: /p/sub, dockerfile: Dockerfile}, "
            "environment: {TAG: 1}}");
}

TEST_F(ReaderTest, ProfilesChooseServices) {
  const std::string debug = "services: {debug: {profiles: [a, b], env_file: d.env, ipc: host}}";
  const std::string optional = "services: {web: {depends_on: {debug: {required: false}}}}";
  EXPECT_EQ(Read({debug, optional}, "services"), "{web: {}}");
  EXPECT_THAT(project_.warnings, ElementsAre(HasSubstr("optional and not in the stack")));
  EXPECT_THAT(Read({debug, "services: {web: {depends_on: [debug]}}"}),
              HasSubstr("whose profile is not active; add --profile a"));
  files_["/p/d.env"] = "";
  for (const char* listed : {"c, b", "*"}) {
    environment_["COMPOSE_PROFILES"] = listed;
    EXPECT_EQ(Read({debug}, "services"), "{debug: {ipc: host}}");
  }
  sources_.profiles = {"c"};
  EXPECT_EQ(Read({debug}, "services"), "{}");
  sources_.profiles = {"a"};
  EXPECT_EQ(Read({debug}, "services"), "{debug: {ipc: host}}");
}

// Returns `count` copies of the text, with each # replaced by the copy's number.
std::string Numbered(int count, const std::string& text) {
  const std::vector<std::string> parts = base::Split(text, '#');
  std::string out;
  for (int i = 0; i < count; ++i) out += base::Join(parts, std::to_string(i));
  return out;
}

TEST_F(ReaderTest, AFileIsReadOnceForAllServices) {
  files_["/p/base.yaml"] = "services:\n" + Numbered(2000, "  s#: {user: u#, env_file: a.env}\n");
  files_["/p/a.env"] = "A=1";
  EXPECT_EQ(
      Read({"services:\n" + Numbered(2000, "  s#: {extends: {file: base.yaml, service: s#}}\n")},
           "services.s1999"),
      "{environment: {A: 1}, user: u1999}");
  EXPECT_THAT(reads_, testing::Each(testing::Pair(testing::_, 1)));
}

TEST_F(ReaderTest, LimitsAreNamed) {
  EXPECT_THAT(Read({std::string((std::size_t{8} << 20) + 1, '#')}), HasSubstr("at most 8 MiB"));
  for (int i = 0; i < 60; ++i) {
    const std::string next = "i" + std::to_string(i + 1);
    files_["/p/i" + std::to_string(i)] =
        "include: [" + Numbered(3, "{path: " + next + ", x-a: #}, ") + "]";
  }
  files_["/p/i60"] = "";
  EXPECT_THAT(Read({"include: [i40]"}), HasSubstr("at most 1000 files and documents"));
  EXPECT_THAT(Read({"include: [i0]"}), HasSubstr("at most 50 levels"));

  std::string chain = "services:\n";
  for (int i = 0; i < 60; ++i) {
    chain += "  s" + std::to_string(i) + ": {extends: s" + std::to_string(i + 1) + "}\n";
  }
  EXPECT_THAT(Read({chain}), HasSubstr("at most 50 levels"));
  EXPECT_THAT(Read({"services:\n  a: {user: " + std::string(100'000, 'x') + "}\n" +
                    Numbered(700, "  s#: {extends: a}\n")}),
              HasSubstr("a project has at most 64 MiB of text"));
  EXPECT_THAT(
      Read({"a: &a [" + Numbered(1000, "#, ") + "]\nb: [" + Numbered(1000, "*a, ") + "]"}),
      HasSubstr("nested aliases expand to too much data: a file can have at most 1000000 values"));
}

}  // namespace
}  // namespace swarm::ctl::compose
