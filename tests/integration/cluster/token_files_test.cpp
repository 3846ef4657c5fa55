// Join tokens and unlock keys in files as Windows saves them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <string>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

std::string AsUtf16(const std::string& text) {
  std::string bytes = "\xFF\xFE";
  for (const char c : text) bytes += {c, '\0'};
  return bytes;
}

TEST(TokenFilesTest, ANodeJoinsAndAManagerIsUnlocked) {
  const std::string executor = "plugins: {executor: [{use: sim, default: true}]}\n";
  const std::string address = FreeAddress();
  TestNode manager;
  manager.ListenOn(address);
  ASSERT_TRUE(manager.StartWithConfig(executor + "node: {auto_lock: true}\n")) << manager.log();

  TestNode worker;
  const std::string token_file = worker.folder() / "token";
  const std::string config =
      executor + "join: {address: \"" + address + "\", token_file: " + token_file + "}\n";
  WriteText(token_file, manager.Ctl({"cluster", "inspect"}).out);
  EXPECT_FALSE(worker.StartWithConfig(config));
  EXPECT_EQ(worker.process().Wait(), 1);
  EXPECT_THAT(worker.log(), testing::HasSubstr(token_file + " holds several join tokens"));
  WriteText(token_file, AsUtf16("\r\n  " + JoinToken(manager, "worker") + " \r\n\r\n"));
  EXPECT_TRUE(worker.StartWithConfig(config)) << worker.log();

  const std::string key_file = manager.folder() / "key";
  WriteText(key_file, AsUtf16(manager.Ctl({"cluster", "unlock-key"}).out + "\r\n"));
  ASSERT_TRUE(
      Eventually([&] { return manager.log().find("managers are locked") != std::string::npos; }));
  manager.process().Signal(SIGTERM);
  ASSERT_EQ(manager.process().Wait(), 0);
  EXPECT_TRUE(manager.StartWithConfig(executor + "node: {unlock_key_file: " + key_file + "}\n"))
      << manager.log();
}

}  // namespace
}  // namespace swarm::test
