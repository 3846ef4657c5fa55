#include "cron/zone.h"

#include <gtest/gtest.h>

#include <string>

namespace swarm::cron {
namespace {

TEST(ZoneTest, FindsZonesInTheSystemDatabase) {
  EXPECT_EQ(Zone::Find("Europe/Berlin")->name(), "Europe/Berlin");
  EXPECT_EQ(Zone::Find("UTC")->name(), "UTC");
  EXPECT_EQ(Format(Time(std::chrono::seconds(0)), *Zone::Find("America/New_York")),
            "1969-12-31T19:00:00-05:00");
}

TEST(ZoneTest, RefusesNamesThatAreNotZones) {
  for (const char* name :
       {"", "Nowhere/Land", "../../../etc/passwd", "/etc/localtime", "/usr/share/zoneinfo/UTC",
        "file:UTC", "localtime", "Europe", "Europe/", "Europe/Berlin ", "zone.tab"}) {
    const auto zone = Zone::Find(name);
    ASSERT_FALSE(zone.ok()) << name;
    EXPECT_EQ(zone.status().code(), Code::kInvalidArgument);
  }
  EXPECT_FALSE(Zone::Find(std::string(100'000, 'a')).ok());
}

}  // namespace
}  // namespace swarm::cron
