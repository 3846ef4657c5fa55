// Files and answers of plugins, mangled at random.
#include <gtest/gtest.h>

#include <cstdlib>
#include <random>
#include <string>

#include "attachment.h"
#include "ports.h"

namespace swarm::network_cni {
namespace {

TEST(CniFuzzTest, SurvivesMangledJson) {
  const std::string seeds[] = {
      R"({"interface":"eth0","configuration":{"cniVersion":"1.0.0","name":"a","disableCheck":false,)"
      R"("plugins":[{"type":"bridge","capabilities":{"portMappings":true}}]},)"
      R"("capabilities":{"portMappings":[{"hostPort":80}]},)"
      R"("result":{"ips":[{"address":"10.0.0.1/24"}],"dns":{"nameservers":["10.0.0.1"]}}})"};
  const int runs = std::getenv("SWARM_SOAK") != nullptr ? 500'000 : 5'000;
  std::mt19937_64 random(7);
  const auto below = [&random](std::size_t limit) { return limit == 0 ? 0 : random() % limit; };
  pb::Task task;
  task.mutable_endpoint()->add_ports()->set_publish_mode(pb::PortConfig::HOST);
  int good = 0;
  for (int run = 0; run < runs; ++run) {
    std::string text = seeds[0];
    for (std::size_t changes = below(4); changes > 0; --changes) {
      const std::size_t at = below(text.size());
      // JSON's special characters change the types of the values.
      if (below(2) == 0) text[at] = "{}[],:\"0a"[below(9)];
      if (below(3) == 0) text.erase(at, below(12));
    }
    const Json json = Json::parse(text, nullptr, false);
    const auto read = ReadAttachment(json);
    (void)ParseConfiguration(text);
    if (!read.ok()) continue;
    ++good;
    (void)AddressOf(*read);
    (void)ResolvConfOf({*read});
    (void)HasCapability(read->configuration, "portMappings");
    (void)PortsOf(task, {*read});
    EXPECT_TRUE(ReadAttachment(ToJson(*read)).ok()) << text;
  }
  EXPECT_GT(good, runs / 10);
}

}  // namespace
}  // namespace swarm::network_cni
