// Tests third-party clients that watch a real manager.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// Use the system's Python, because only it finds Debian's python3-grpcio.
constexpr const char* kPython = "/usr/bin/python3";

class WatchClientTest : public testing::Test {
 protected:
  void SetUp() override {
    if (Execute({kPython, "-c", "import grpc, google.protobuf"}).code != 0) {
      FAIL() << "python3-grpcio is missing: run tools/setup --tests";
    }
    const std::string protos = SourceDirectory() + "/api/proto";
    const Finished made =
        Execute({"protoc", "-I", protos, "--python_out", generated_.path(),
                 protos + "/swarmkit/v1/access.proto", protos + "/swarmkit/v1/objects.proto",
                 protos + "/swarmkit/v1/specs.proto", protos + "/swarmkit/v1/types.proto",
                 protos + "/swarmkit/v1/watch.proto", protos + "/sdk/v1/options.proto"});
    ASSERT_EQ(made.code, 0) << made.err;
    ASSERT_TRUE(manager_.Start()) << manager_.log();
  }
  std::vector<std::string> Line(std::vector<std::string> arguments) {
    std::vector<std::string> out = {
        kPython, SourceDirectory() + "/tests/integration/operations/watch_client.py",
        generated_.path(), manager_.socket()};
    out.insert(out.end(), arguments.begin(), arguments.end());
    return out;
  }
  void CreateNetwork(const std::string& name) {
    const Finished made =
        manager_.Ctl({"network", "create", "--name", name, "--driver", "overlay"});
    ASSERT_EQ(made.code, 0) << made.err;
  }

  TemporaryFolder generated_;
  TestNode manager_;
};

TEST_F(WatchClientTest, HearsOfChangesAndResumes) {
  const std::string heard = manager_.folder() / "heard";
  Process client(Line({"2", "network", "name_prefix=n"}), heard);
  ASSERT_TRUE(Eventually([&] { return ReadText(heard) == "live\n"; })) << ReadText(heard);
  CreateNetwork("other");
  CreateNetwork("n1");
  // The allocator's update of the network is the second change.
  EXPECT_EQ(client.Wait(30s), 0) << ReadText(heard);
  EXPECT_THAT(ReadText(heard), HasSubstr("live\ncreate n1 "));

  std::istringstream words(ReadText(heard));
  std::string live, create, name;
  std::uint64_t version = 0;
  words >> live >> create >> name >> version;
  CreateNetwork("n2");
  const Finished resumed =
      Execute(Line({"2", "--from", std::to_string(version - 1), "network", "name_prefix=n"}));
  EXPECT_EQ(resumed.code, 0) << resumed.out << resumed.err;
  EXPECT_THAT(resumed.out, HasSubstr("live\ncreate n1 " + std::to_string(version) + "\n"));
}

TEST_F(WatchClientTest, ReceivesErrorsForInvalidRequests) {
  const Finished refused = Execute(Line({"1", "network", "id=a", "id_prefix=b"}));
  EXPECT_EQ(refused.out, "INVALID_ARGUMENT conflicting filters specified\n") << refused.err;
  const Finished early = Execute(Line({"1", "--from", "999999", "network"}));
  EXPECT_EQ(early.out, "UNKNOWN versions are out of order\n") << early.err;
}

}  // namespace
}  // namespace swarm::test
