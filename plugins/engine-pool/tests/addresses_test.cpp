#include "addresses.h"

#include <gmock/gmock.h>

namespace swarm::engine_pool {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(EngineAddressesTest, RangesNameManyEngines) {
  EXPECT_THAT(*Expand({"tcp://10.0.0.[9:11]:2376", "unix:///run/docker.sock"}),
              ElementsAre("tcp://10.0.0.9:2376", "tcp://10.0.0.10:2376", "tcp://10.0.0.11:2376",
                          "unix:///run/docker.sock"));
  EXPECT_THAT(*Expand({"node[1:2]:2376"}), ElementsAre("tcp://node1:2376", "tcp://node2:2376"));
  EXPECT_THAT(*Expand({"h:[1:2]375"}), ElementsAre("tcp://h:1375", "tcp://h:2375"));
  EXPECT_THAT(*Expand({"tcp://[fd00::1]:2376"}), ElementsAre("tcp://[fd00::1]:2376"));
  EXPECT_THAT(*Expand({"h:2376", "tcp://h:2376"}), ElementsAre("tcp://h:2376"));
}

TEST(EngineAddressesTest, SaysWhatIsWrong) {
  const auto error = [](const std::string& entry) { return Expand({entry}).status().message(); };
  EXPECT_THAT(error("h[3:1]:2376"), HasSubstr("engines: h[3:1]:2376: the range ends before"));
  EXPECT_THAT(error("h[1:20000]:2376"), HasSubstr("more than 10000"));
  EXPECT_THAT(error("ftp://h"), HasSubstr("engines: ftp://h"));
  EXPECT_THAT(error(""), HasSubstr("engines: "));
}

}  // namespace
}  // namespace swarm::engine_pool
