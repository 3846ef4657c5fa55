// Fuzzes with randomly mangled messages: each is either refused, or parses to a query that can be
// answered.
#include <gtest/gtest.h>

#include <cstdlib>

#include "dns/message.h"
#include "swarm/simulation.h"

namespace swarm::dns {
namespace {

int Rounds() { return std::getenv("SWARM_SOAK") != nullptr ? 5'000'000 : 100'000; }

std::string Mangle(std::string text, Random& random) {
  const std::uint64_t changes = 1 + random.Below(4);
  for (std::uint64_t i = 0; i < changes && !text.empty(); ++i) {
    const std::size_t at = random.Below(text.size());
    const std::size_t size = 1 + random.Below(std::min<std::size_t>(16, text.size() - at));
    switch (random.Below(5)) {
      case 0:
        text[at] = static_cast<char>(random.Next());
        break;
      case 1:
        text[at] = static_cast<char>(random.Below(2) == 0 ? 0xC0 : random.Below(64));
        break;
      case 2:
        text.erase(at, size);
        break;
      case 3:
        text.insert(at, text.substr(at, size));
        break;
      default:
        text.resize(at);
        break;
    }
  }
  return text;
}

TEST(DnsFuzzTest, EveryParsedQueryCanBeAnswered) {
  Simulation simulation(7);
  // Asks for web.net, with options and a record before them.
  const std::string query(
      "\x12\x34\1\0\0\1\0\0\0\0\0\2\3web\3net\0\0\1\0\1\xC0\x0C\0\1\0\1\0\0\0\5\0\4\x0A\0\0\1"
      "\0\0\x29\x04\xD0\0\0\0\0\0\0",
      12 + 13 + 16 + 11);
  ASSERT_EQ(ReadHead(query)->udp_limit, 1232);
  const Reply reply{Outcome::kOk, {*AddressRecord("10.0.0.1", 1)}};
  int read = 0;
  for (int i = 0; i < Rounds(); ++i) {
    const std::string bytes = Mangle(query, simulation.random());
    const auto head = ReadHead(bytes);
    if (!head || !head->question) continue;
    ++read;
    static_cast<void>(AddressInPointer(head->question->name));
    const auto answer = ReadHead(Write(*head, reply, 512));
    ASSERT_TRUE(answer && answer->question) << testing::PrintToString(bytes);
    ASSERT_TRUE(Same(*answer->question, *head->question)) << testing::PrintToString(bytes);
    ASSERT_EQ(answer->id, head->id);
  }
  EXPECT_GT(read, Rounds() / 10);
  EXPECT_LT(read, Rounds());
}

}  // namespace
}  // namespace swarm::dns
