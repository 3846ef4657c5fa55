#include "sources.h"

#include <gtest/gtest.h>

namespace swarm::engine_pool {
namespace {

TEST(SourcesTest, AListMayHaveCommentsAnyLineEndingAndAByteOrderMark) {
  const Addresses both = {"tcp://10.0.0.1:2376", "unix:///run/docker.sock"};
  for (const std::string text : {"10.0.0.1:2376\nunix:///run/docker.sock\n",
                                 "# ours\r\n\r\n  10.0.0.1:2376 # db\r\nunix:///run/docker.sock",
                                 "\xef\xbb\xbf"
                                 "10.0.0.1:2376\runix:///run/docker.sock\r"}) {
    const auto read = ReadList(text);
    ASSERT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(*read, both) << text;
  }
  std::string wide = "\xff\xfe";
  for (const char c : std::string("10.0.0.[1:2]:2376")) wide += {c, '\0'};
  EXPECT_EQ(*ReadList(wide), (Addresses{"tcp://10.0.0.1:2376", "tcp://10.0.0.2:2376"}));
  EXPECT_EQ(*ReadList(""), Addresses());
}

TEST(SourcesTest, AWrongLineIsQuoted) {
  const auto read = ReadList("10.0.0.1:2376\nhttp://x\n");
  EXPECT_NE(read.status().message().find("http://x"), std::string::npos) << read.status();
}

TEST(SourcesTest, ResolvesANameToEngineAddresses) {
  const auto found = Resolve("127.0.0.1:2376");
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_EQ(*found, Addresses{"tcp://127.0.0.1:2376"});
  EXPECT_EQ(*Resolve("[::1]:2376"), Addresses{"tcp://[::1]:2376"});
  EXPECT_FALSE(Resolve("no.port").ok());
}

}  // namespace
}  // namespace swarm::engine_pool
