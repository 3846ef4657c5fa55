// Parts are swapped by the YAML file alone: the same swarmd and the same core library, other
// plugins. The outside ones are the SDK's templates, built against the installed SDK.
#include <gtest/gtest.h>

#include <filesystem>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

std::string Digests() {
  const Finished sums = Execute(
      {"sha256sum", BuildDirectory() + "/bin/swarmd", BuildDirectory() + "/lib/libswarm_core.so"});
  EXPECT_EQ(sums.code, 0) << sums.err;
  return sums.out;
}

// Installs the SDK and builds every template outside the tree; the folder with their modules.
// CMake takes this build's compiler from the environment variable CXX. Folders and flags are those
// of sdk_test, so that ccache compiles each template once for both suites.
const std::string& OutsidePlugins() {
  static TemporaryFolder folder;
  static const std::string built = [] {
    const std::string prefix = folder / "prefix";
    Finished step =
        Execute({"cmake", "--install", BuildDirectory(), "--component", "sdk", "--prefix", prefix});
    EXPECT_EQ(step.code, 0) << step.err;
    const std::string launcher =
        Execute({"sh", "-c", "command -v ccache"}).code == 0 ? "ccache" : "";
    for (const char* name : {"executor", "proxy", "consensus"}) {
      const std::string source = folder / std::string(name);
      const std::string build = source + "/build";
      std::filesystem::copy(prefix + "/share/swarmd/templates/" + name, source);
      step = Execute({"cmake", "-G", "Ninja", "-S", source, "-B", build,
                      "-DCMAKE_PREFIX_PATH=" + prefix, "-DCMAKE_CXX_FLAGS=-O0 -Werror",
                      "-DCMAKE_CXX_COMPILER_LAUNCHER=" + launcher});
      EXPECT_EQ(step.code, 0) << step.out << step.err;
      // Beside other suites, the compiler may need more than the minute that Execute allows.
      Process compiler({"cmake", "--build", build}, build + ".log",
                       {{"CCACHE_BASEDIR", folder / ""}, {"CCACHE_NOHASHDIR", "true"}});
      EXPECT_EQ(compiler.Wait(std::chrono::minutes(10)), 0) << ReadText(build + ".log");
      Execute({"mkdir", "-p", folder / "plugins"});
      Execute(
          {"find", build, "-name", "libswarm_*.so", "-exec", "cp", "{}", folder / "plugins", ";"});
    }
    return folder / "plugins";
  }();
  return built;
}

std::string Yaml(const std::string& consensus, const std::string& proxy,
                 const std::string& executor, const std::string& extra_path = "") {
  std::string path = BuildDirectory() + "/plugins";
  if (!extra_path.empty()) path += ", " + extra_path;
  return "plugins:\n  path: [" + path + "]\n  consensus: {use: " + consensus +
         "}\n  store: {use: store}\n  proxy: {use: " + proxy +
         "}\n  executor:\n    - {use: " + executor + ", default: true}\n";
}

void ExpectRunsAService(const std::string& yaml, const Words& flags = {}) {
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(yaml)) << yaml << manager.log();
  const Finished created = manager.Ctl(Words{"service", "create", "--name", "web", "--image", "any",
                                             "--replicas", "2", "--args", "sleep,3600"} +
                                       flags);
  ASSERT_EQ(created.code, 0) << created.err;
  EXPECT_TRUE(Eventually([&] { return manager.TasksIn("RUNNING") == 2; })) << yaml << manager.log();
}

TEST(SwapTest, ExecutorsShippedWithTheCore) {
  const std::string before = Digests();
  ExpectRunsAService(Yaml("raft", "proxy-raft", "process"), {kAsProcess});
  ExpectRunsAService(Yaml("raft", "proxy-raft", "sim"));
  EXPECT_EQ(Digests(), before);
}

TEST(SwapTest, ExecutorProxyAndConsensusFromOutside) {
  const std::string before = Digests();
  const std::string& outside = OutsidePlugins();
  ExpectRunsAService(Yaml("raft", "proxy-raft", "template", outside));
  ExpectRunsAService(Yaml("raft", "proxy-template", "sim", outside));
  ExpectRunsAService(Yaml("consensus-template", "proxy-raft", "sim", outside));
  EXPECT_EQ(Digests(), before);
}

}  // namespace
}  // namespace swarm::test
