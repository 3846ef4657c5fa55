// The stock docker client and docker-compose use all engines of a pool through one manager, as they
// did with the classic Docker Swarm. One engine is reached over TLS. Two engines; ten with
// SWARM_SOAK.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <filesystem>

#include "support/certificates.h"
#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class DockerEnginesTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(MakeCertificates(keys_ / "", first_.ip()));
    ASSERT_TRUE(first_.Start({"--host", "tcp://0.0.0.0:2376", "--tlsverify", "--tlscacert",
                              keys_ / "ca.pem", "--tlscert", keys_ / "server.pem", "--tlskey",
                              keys_ / "server-key.pem", "--label", "disk=ssd"}))
        << first_.log();
    ASSERT_TRUE(second_.Start({"--label", "disk=hdd"})) << second_.log();
    std::string addresses = "'" + second_.address() + "'";
    for (auto& engine : more_) {
      engine = std::make_unique<DockerEngine>(NewestRelease());
      ASSERT_TRUE(engine->Start()) << engine->log();
      addresses += ", '" + engine->address() + "'";
    }
    ASSERT_TRUE(manager_.StartWithConfig(
        "plugins:\n  path: [" + BuildDirectory() +
        "/plugins]\n  executor: [{use: sim}]\n"
        "  components:\n  - use: defaults\n  - use: engine-pool\n    engines: ['tcp://" +
        first_.ip() + ":2376', " + addresses + "]\n    tls_ca: '" + (keys_ / "ca.pem") +
        "'\n    tls_cert: '" + (keys_ / "client.pem") + "'\n    tls_key: '" +
        (keys_ / "client-key.pem") + "'\n    docker: {pull: missing}\n"))
        << manager_.log();
    const int all = 2 + static_cast<int>(more_.size());
    ASSERT_TRUE(
        Eventually([=, this] { return Count(Docker({"info"}).out, ": ready, ") == all; }, 60s))
        << Docker({"info"}).out << manager_.log();
  }
  static int Count(const std::string& text, const std::string& word) {
    int count = 0;
    for (std::size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1)) ++count;
    return count;
  }

  std::map<std::string, std::string> Environment() const {
    auto environment = manager_.DockerEnvironment();
    environment["DOCKER_BUILDKIT"] = "0";
    return environment;
  }
  Finished Docker(Words arguments) {
    arguments.insert(arguments.begin(), "docker");
    return Execute(arguments, Environment());
  }
  std::string Good(const Words& arguments) {
    const Finished done = Docker(arguments);
    EXPECT_EQ(done.code, 0) << testing::PrintToString(arguments) << "\n"
                            << done.out << done.err << manager_.log();
    return done.out;
  }
  // Runs a container that keeps running until it is stopped.
  void Run(const std::string& name, const std::string& placement_env) {
    Good({"run", "-d", "--name", name, "-e", placement_env, "busybox:latest", "sh", "-c",
          "echo this is " + name + "; exec serve"});
  }
  static bool Has(DockerEngine& engine, const std::string& name) {
    const auto all = engine.Containers();
    return std::any_of(all.begin(), all.end(),
                       [&name](const auto& one) { return one["Names"][0] == "/" + name; });
  }

  // Checks that containers without placement constraints are spread.
  void CheckSpreading();
  // Checks that containers are placed on engines, and are found there.
  void CheckContainers();
  // Checks that a project's containers stay on one engine.
  void CheckCompose();

  const TemporaryFolder keys_;
  DockerEngine first_;
  DockerEngine second_{NewestRelease()};
  std::vector<std::unique_ptr<DockerEngine>> more_{std::getenv("SWARM_SOAK") != nullptr ? 8U : 0U};
  TestNode manager_;
};

void DockerEnginesTest::CheckSpreading() {
  std::vector<DockerEngine*> all = {&first_, &second_};
  for (const auto& engine : more_) all.push_back(engine.get());
  Words names;
  for (std::size_t i = 0; i < all.size(); ++i) {
    names.push_back("one-" + std::to_string(i));
    Run(names.back(), "A=1");
    EXPECT_EQ(Good({"exec", names.back(), "echo", "inside"}), "inside\n");
    EXPECT_EQ(Good({"logs", names.back()}), "this is " + names.back() + "\n");
  }
  for (DockerEngine* engine : all) EXPECT_EQ(engine->Containers().size(), 1U);
  Words remove = {"rm", "-f"};
  remove.insert(remove.end(), names.begin(), names.end());
  Good(remove);
}

void DockerEnginesTest::CheckContainers() {
  Run("web", "constraint:disk==ssd");
  Run("pg", "affinity:container!=web");
  Run("near", "affinity:container==web");
  EXPECT_TRUE(Has(first_, "web") && Has(second_, "pg") && Has(first_, "near"));
  const std::string all = Good({"ps"});
  for (const char* name : {"web", "pg", "near"}) {
    EXPECT_THAT(all, ContainsRegex(" " + std::string(name) + "\n"));
    EXPECT_EQ(Good({"exec", name, "echo", "inside"}), "inside\n");
    EXPECT_EQ(Good({"logs", name}), "this is " + std::string(name) + "\n");
    // `wc` exits when its input is closed, and its output must still arrive, also over TLS.
    WriteText(manager_.folder() / "large", std::string(6 << 20, 'x'));
    const std::string size = std::to_string(6 << 20);
    EXPECT_EQ(Execute({"sh", "-c",
                       "docker exec -i " + std::string(name) + " wc -c < " +
                           (manager_.folder() / "large")},
                      Environment())
                  .out,
              size + "\n");
    Good({"cp", manager_.folder() / "large", std::string(name) + ":/large"});
    Good({"cp", std::string(name) + ":/large", manager_.folder() / "back"});
    EXPECT_EQ(ReadText(manager_.folder() / "back").size(), 6U << 20);
  }
  EXPECT_EQ(Good({"ps", "-q", "--filter", "name=pg"}).size(), 13U);
  EXPECT_THAT(Good({"top", "web"}), HasSubstr("serve"));
  EXPECT_THAT(Good({"stats", "--no-stream"}), testing::AllOf(HasSubstr("web"), HasSubstr("pg")));
  EXPECT_THAT(Docker({"run", "--name", "web", "busybox:latest", "true"}).err,
              HasSubstr("already in use"));
  EXPECT_THAT(Docker({"run", "-e", "constraint:disk=ssd", "busybox:latest", "true"}).err,
              HasSubstr("One of operator ==, != is expected"));
  EXPECT_THAT(Docker({"run", "-e", "constraint:disk==tape", "busybox:latest", "true"}).err,
              HasSubstr("constraint disk==tape is not satisfied on 2 engines"));
  EXPECT_THAT(Docker({"exec", "nothing", "true"}).err, HasSubstr("No such container: nothing"));

  // A container of a built image is placed on the engine that built the image.
  std::filesystem::create_directory(manager_.folder() / "app");
  WriteText(manager_.folder() / "app/Dockerfile", "FROM busybox:latest\nRUN echo built > /built\n");
  Good({"build", "-t", "app:1", manager_.folder() / "app"});
  EXPECT_EQ(Good({"run", "--rm", "app:1", "cat", "/built"}), "built\n");
  EXPECT_THAT(Good({"images"}), ContainsRegex("app +1 "));
  EXPECT_THAT(Good({"system", "df"}), ContainsRegex("Containers +3 "));
  const std::string events =
      Good({"events", "--since", "10m", "--until", std::to_string(std::time(nullptr) + 1),
            "--filter", "event=start", "--filter", "type=container"});
  EXPECT_GE(Count(events, "node.name="), 4) << events;

  second_.Freeze();
  EXPECT_THAT(Good({"ps"}), testing::AllOf(HasSubstr("web"), Not(HasSubstr(" pg\n"))));
  EXPECT_EQ(Good({"exec", "web", "echo", "inside"}), "inside\n");
  EXPECT_THAT(Docker({"info"}).err, HasSubstr("WARNING: engine "));
  EXPECT_THAT(Docker({"logs", "pg"}).err, HasSubstr("No such container: pg"));
  second_.Thaw();
  EXPECT_TRUE(Eventually([this] { return Docker({"logs", "pg"}).code == 0; }, 60s));

  Good({"stop", "web", "pg", "near"});
  Good({"rm", "web", "pg", "near"});
  EXPECT_EQ(Good({"ps", "-aq"}), "");
}

void DockerEnginesTest::CheckCompose() {
  std::filesystem::create_directory(manager_.folder() / "shop");
  WriteText(manager_.folder() / "shop/docker-compose.yml", R"(version: "3"
services:
  web:
    image: busybox:latest
    command: sh -c "echo web is here; exec serve"
    volumes: ["data:/data"]
  db:
    image: busybox:latest
    command: serve
    volumes: ["data:/data"]
volumes: {data: {}}
)");
  const auto compose = [this](Words arguments) {
    const Words before = {"docker-compose", "-f", manager_.folder() / "shop/docker-compose.yml"};
    arguments.insert(arguments.begin(), before.begin(), before.end());
    const Finished done = Execute(arguments, Environment());
    EXPECT_EQ(done.code, 0) << done.out << done.err << manager_.log();
    return done.out;
  };
  compose({"up", "-d"});
  const bool version1 = compose({"version", "--short"}).starts_with("1.");
  const std::string web = version1 ? "shop_web_1" : "shop-web-1";
  const std::string db = version1 ? "shop_db_1" : "shop-db-1";
  DockerEngine& home = Has(first_, web) ? first_ : second_;
  EXPECT_TRUE(Has(home, web) && Has(home, db));
  EXPECT_THAT(compose({"ps"}), ContainsRegex(db + " .* Up"));
  EXPECT_THAT(compose({"logs", "--no-color"}), HasSubstr("web is here"));
  EXPECT_EQ(compose({"exec", "-T", "web", "ping", "-c1", "-w9", "-q", "db"}).find("PING db"), 0U);
  EXPECT_THAT(Good({"volume", "ls"}), HasSubstr("shop_data"));
  EXPECT_THAT(Good({"network", "ls"}), HasSubstr("shop_default"));
  compose({"down", "-v", "-t", "1"});
  EXPECT_TRUE(home.Containers().empty());
  EXPECT_THAT(Good({"volume", "ls"}), Not(HasSubstr("shop_data")));
  EXPECT_THAT(Good({"network", "ls"}), Not(HasSubstr("shop_default")));
}

// This is a single test, because starting the engines takes longer than using them.
TEST_F(DockerEnginesTest, WorkAsOne) {
  CheckSpreading();
  if (!more_.empty()) return;
  CheckCompose();
  CheckContainers();
}

}  // namespace
}  // namespace swarm::test
