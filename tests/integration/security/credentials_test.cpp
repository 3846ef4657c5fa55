// Tests that nodes leave no readable registry login, and no client key for an engine, on disk.
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

// Returns the names of the state files that contain the text, one per line.
std::string FilesWith(const TestNode& node, const std::string& text) {
  return Execute({"/bin/grep", "-rlaF", "-D", "skip", "--", text, node.state()}).out;
}

// Encodes the text as UTF-16 with a byte order mark, as Windows PowerShell saves it.
std::string AsUtf16(const std::string& text) {
  std::string out = "\xff\xfe";
  for (const char c : text) out += {c, '\0'};
  return out;
}

Finished CtlWithInput(TestNode& node, const std::string& input, const std::string& arguments) {
  WriteText(node.folder() / "input", input);
  return Execute({"/bin/sh", "-c", "exec \"$0\" -s \"$1\" " + arguments + " < \"$2\"",
                  BuildDirectory() + "/bin/swarmctl", node.socket(), node.folder() / "input"});
}

TEST(CredentialsTest, ALockedManagerKeepsNoReadableLogin) {
  TestNode manager;
  ASSERT_TRUE(manager.Start({"--autolock"})) << manager.log();
  const std::string told = manager.Ctl({"cluster", "unlock-key"}).out;
  const std::string key = told.substr(told.find("SWMKEY"), told.size() - told.find("SWMKEY") - 1);
  WriteText(manager.folder() / "config.json", AsUtf16(R"({"auths": {"r.test": {"auth": "dTpw"}}})"
                                                      "\r\n"));
  // {"password":"p","serveraddress":"r.test","username":"u"}
  const std::string login =
      "eyJwYXNzd29yZCI6InAiLCJzZXJ2ZXJhZGRyZXNzIjoici50ZXN0IiwidXNlcm5hbWUiOiJ1In0=";
  const Finished created =
      Execute({BuildDirectory() + "/bin/swarmctl", "-s", manager.socket(), "service", "create",
               "--with-registry-auth", kAsProcess, "--name", "web", "r.test/app", "sleep", "600"},
              {{"DOCKER_CONFIG", manager.folder().path()}});
  ASSERT_EQ(created.code, 0) << created.err;
  ASSERT_TRUE(Eventually([&] { return manager.TasksIn("RUNNING") == 1; })) << manager.log();
  const std::string task = manager.Ctl({"task", "ls", "-q"}).out;
  EXPECT_NE(manager.Ctl({"task", "ls", "--format", "json"}).out.find("(hidden)"),
            std::string::npos);
  ASSERT_TRUE(Eventually([&] { return !FilesWith(manager, "r.test/app").empty(); }));
  manager.Kill();
  EXPECT_EQ(FilesWith(manager, login), "");

  EXPECT_FALSE(manager.Start({}));
  const Finished unlocked = CtlWithInput(manager, AsUtf16("  " + key + " \r\n"), "unlock");
  ASSERT_EQ(unlocked.code, 0) << unlocked.err;
  // Until the new task runs, the agent may not have heard from its manager.
  EXPECT_EQ(manager.Ctl({"service", "scale", "web=2", "--wait"}).code, 0) << manager.log();
  EXPECT_NE(manager.Ctl({"task", "ls", "-q"}).out.find(task), std::string::npos);
  EXPECT_EQ(FilesWith(manager, login), "");
}

TEST(CredentialsTest, AWorkerKeepsNoEngineClientKeyAfterACrashOrAfterLeaving) {
  const std::string address = FreeAddress();
  TestNode manager;
  manager.ListenOn(address);
  ASSERT_TRUE(manager.Start()) << manager.log();
  std::string token = manager.Ctl({"node", "join-command", "-q", "worker"}).out;
  token.pop_back();
  TestNode worker;
  ASSERT_TRUE(worker.Launch());
  const Finished joined =
      CtlWithInput(worker, "\xef\xbb\xbf " + token + "\r\n", "join " + address + " -");
  ASSERT_EQ(joined.code, 0) << joined.err << worker.log();

  const std::string folder = worker.state() + "/engines/claim/tls";
  const auto plant_key = [&] {
    std::filesystem::create_directories(folder);
    WriteText(folder + "/key.pem", "LENT KEY");
    ASSERT_NE(FilesWith(worker, "LENT KEY"), "");
  };
  worker.Kill();
  plant_key();
  ASSERT_TRUE(worker.Start()) << worker.log();
  EXPECT_TRUE(Eventually([&] { return FilesWith(worker, "LENT KEY").empty(); }));

  plant_key();
  ASSERT_EQ(worker.Ctl({"leave"}).code, 0) << worker.log();
  EXPECT_EQ(FilesWith(worker, "LENT KEY"), "");
}

}  // namespace
}  // namespace swarm::test
