// Each client runs the same calls against a stock Docker Engine and against a node,
// both outside of any swarm at first. What the client reports must be equal.
#include <gmock/gmock.h>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::EndsWith;

class ClientsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
    stock_ = &cluster_.AddEngine();
    ASSERT_TRUE(stock_->Start());
  }

  // The script gets the socket and the address to advertise. Its last line is "done".
  void ExpectSameReports(const std::string& script, bool engine = true) {
    const char* oci =
        R"({use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: "$FOLDER/run"})";
    node_ = &cluster_.AddNodeWith(
        {.host = Host::kOwn, .engine = engine, .executor = engine ? "" : oci});
    ASSERT_TRUE(node_->Launch());
    const std::string path = SourceDirectory() + "/tests/integration/clients/" + script;
    const TemporaryFolder reports;
    const auto command = [&](const Member& member, const std::string& ip) {
      return Words{"/usr/bin/python3", "-u", path, "unix://" + member.docker_socket(), ip} +
             (engine ? Words{} : Words{"no-engine"});
    };
    Process theirs(command(*stock_, stock_->engine().ip()), reports / "theirs");
    Process ours(command(*node_, node_->ip()), reports / "ours");
    EXPECT_EQ(theirs.Wait(400s), 0);
    EXPECT_EQ(ours.Wait(400s), 0);
    EXPECT_THAT(ReadText(reports / "theirs"), EndsWith("\ndone\n"));
    EXPECT_EQ(ReadText(reports / "ours"), ReadText(reports / "theirs"));
  }

  TestCluster cluster_;
  TestEngine* stock_ = nullptr;
  TestNode* node_ = nullptr;
};

TEST_F(ClientsTest, PythonsLibrary) { ExpectSameReports("python_library.py"); }

TEST_F(ClientsTest, PythonsLibraryWithoutAnEngine) {
  ExpectSameReports("python_library.py", false);
}

TEST_F(ClientsTest, AnsiblesModules) { ExpectSameReports("ansible_modules.py"); }

}  // namespace
}  // namespace swarm::test
