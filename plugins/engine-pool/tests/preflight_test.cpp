#include "preflight.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace swarm::engine_pool {
namespace {

using nlohmann::json;

// 2026-01-02T15:04:05Z
const WallTime kNow{std::chrono::seconds(1'767'366'245)};

json ValidInfo() {
  return {{"ID", "a"},
          {"Name", "n"},
          {"ServerVersion", "28.5"},
          {"OSType", "linux"},
          {"NCPU", 2},
          {"MemTotal", 1 << 30},
          {"SystemTime", "2026-01-02T15:04:35.5Z"}};
}

TEST(PreflightTest, TakesAnEngineThatCanRunTasks) {
  const auto found = Preflight(ValidInfo(), kNow);
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_EQ(found->id, "a");
  EXPECT_EQ(found->name, "n");
  EXPECT_EQ(found->version, "28.5");
}

TEST(PreflightTest, SaysWhatIsMissing) {
  const auto why = [](const char* field, const json& value) {
    json info = ValidInfo();
    info[field] = value;
    return Preflight(info, kNow).status().message();
  };
  EXPECT_EQ(why("ID", ""), "it has no ID");
  EXPECT_EQ(why("OSType", "windows"), "it runs containers of windows, not of linux");
  EXPECT_EQ(why("Swarm", {{"LocalNodeState", "active"}}),
            "it is a node of a swarm already. Run `docker swarm leave` on it first");
  EXPECT_EQ(why("Swarm", {{"LocalNodeState", "inactive"}}), "");
  EXPECT_EQ(why("NCPU", 0), "it reports no CPUs or no memory");
  EXPECT_EQ(why("MemTotal", nullptr), "it reports no CPUs or no memory");
  EXPECT_EQ(why("SystemTime", "2026-01-02T15:02:05Z"),
            "its clock is 120 seconds behind this machine's");
  EXPECT_EQ(why("SystemTime", "2026-01-02T16:04:05Z"),
            "its clock is 3600 seconds ahead of this machine's");
  EXPECT_EQ(why("SystemTime", "0001-01-01T00:00:00Z"),
            "its clock is 63902963045 seconds behind this machine's");
  EXPECT_EQ(why("NCPU", 1e300), "it reports no CPUs or no memory");
  EXPECT_EQ(Preflight(json(), kNow).status().message(),
            "it does not report its system information");
}

}  // namespace
}  // namespace swarm::engine_pool
