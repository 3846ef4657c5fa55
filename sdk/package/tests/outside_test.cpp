// The SDK as a plugin author meets it: installed, the templates copied out and built against it,
// the plugins loaded. CMake takes this build's compiler from the environment variable CXX.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "config/config.h"
#include "host/host.h"
#include "host/registry.h"
#include "support/test_cluster.h"

namespace swarm {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

struct Finished {
  int code;
  std::string output;
};

Finished Shell(const std::string& command) {
  Finished finished{-1, ""};
  std::FILE* pipe = ::popen((command + " 2>&1").c_str(), "r");
  if (pipe == nullptr) return finished;
  char part[4096];
  while (const std::size_t size = std::fread(part, 1, sizeof part, pipe))
    finished.output.append(part, size);
  const int status = ::pclose(pipe);
  if (WIFEXITED(status)) finished.code = WEXITSTATUS(status);
  return finished;
}

class OutsideTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    std::string pattern = testing::TempDir() + "swarm-sdk-XXXXXX";
    folder_ = fs::canonical(::mkdtemp(pattern.data()));
    // swarmctl caches the commands of plugins there.
    ::setenv("XDG_CONFIG_HOME", folder_.c_str(), 1);
    const char* build = std::getenv("SWARM_BUILD_DIR");
    ASSERT_NE(build, nullptr);
    const Finished installed = Shell("cmake --install '" + std::string(build) +
                                     "' --component sdk --prefix '" + folder_ + "/prefix'");
    ASSERT_EQ(installed.code, 0) << installed.output;
  }
  static void TearDownTestSuite() { fs::remove_all(folder_); }

  // The folder with the plugin built from a template. Each template is built once.
  static std::string Build(const std::string& role) {
    const std::string source = folder_ + "/" + role;
    const std::string build = source + "/build";
    if (fs::exists(build)) return build + "/plugins";
    if (!fs::exists(source))
      fs::copy(folder_ + "/prefix/share/swarmd/templates/" + role, source,
               fs::copy_options::recursive);
    const Finished configured =
        Shell("cmake -G Ninja -S '" + source + "' -B '" + build + "' -DCMAKE_PREFIX_PATH='" +
              folder_ + "/prefix' -DCMAKE_CXX_FLAGS='-O0 -Werror' " + Launcher());
    EXPECT_EQ(configured.code, 0) << configured.output;
    EXPECT_THAT(configured.output, Not(HasSubstr("the compilers differ")));
    const Finished built = Shell(
        // The folder's name is new in each run, and must not keep ccache from knowing the sources.
        "CCACHE_BASEDIR='" + folder_ + "' CCACHE_NOHASHDIR=true cmake --build '" + build + "'");
    EXPECT_EQ(built.code, 0) << built.output;
    return build + "/plugins";
  }
  // Configures a project with these lines. All use one folder, so CMake probes the compiler once.
  static Finished Configure(const std::string& lines) {
    const std::string source = folder_ + "/other";
    fs::create_directory(source);
    std::ofstream(source + "/CMakeLists.txt")
        << "cmake_minimum_required(VERSION 4.4)\nproject(other CXX)\n"
        << lines;
    return Shell("cmake -G Ninja -S '" + source + "' -B '" + source +
                 "/build' -DCMAKE_PREFIX_PATH='" + folder_ + "/prefix'");
  }
  // Makes a grant for the stack shop, and returns the beginning of its command lines.
  static std::string CtlOfGrant(const test::TestNode& node, const std::string& role) {
    const std::string folder = node.folder() / role;
    node.GoodCtl({"access", "grant", role, "--role", role, "--stack", "shop", "--out", folder});
    return "'" + node.CtlLine().front() + "' -s tcp://" + node.address() + " --credentials '" +
           folder + "' ";
  }
  static std::string Launcher() {
    return Shell("ccache --version").code == 0 ? "-DCMAKE_CXX_COMPILER_LAUNCHER=ccache" : "";
  }

  static inline std::string folder_;
};

TEST_F(OutsideTest, TemplatesBuildOutsideTheTreeAndAreUsed) {
  host::PluginRegistry registry;
  std::string path;
  for (const char* role : {"executor", "network", "proxy", "consensus", "component", "admission"})
    path += (path.empty() ? "" : ", ") + Build(role);
  const auto find = [&registry](std::string_view name, const std::vector<std::string>& folders) {
    return registry.Load(name, folders);
  };
  const std::string yaml =
      "plugins:\n  path: [" + path +
      "]\n"
      "  consensus: {use: consensus-template, history: 5}\n"
      "  proxy: {use: proxy-template, maintenance: back at noon}\n"
      "  executor: [{use: template, cpus: 2, memory: 1GiB}]\n"
      "  network: {use: template}\n"
      "  store: {use: none}\n  dispatcher: {use: none}\n"
      "  ca: {use: none}\n  agent: {use: none}\n"
      "  control: []\n  components: [{use: component-template, lifetime: 2h},\n"
      "    {use: admission-template, replicas: 9}]\n";
  const config::LoadResult loaded = config::Load(yaml, "outside.yaml", {}, find);
  ASSERT_THAT(loaded.errors, IsEmpty());
  ASSERT_EQ(loaded.config.plugins.size(), 6u);
  EXPECT_THAT(host::CheckPlugins(loaded.config.plugins),
              ElementsAre(HasSubstr("component-template (scope leader) requires store/1, which no "
                                    "configured plugin provides")));
  for (const host::KnownPlugin& plugin : registry.known())
    EXPECT_TRUE(plugin.file.starts_with(folder_)) << plugin.file;
  const Finished tested = Shell("ctest --test-dir '" + folder_ + "/component/build'");
  EXPECT_EQ(tested.code, 0) << tested.output;
  EXPECT_THAT(tested.output, HasSubstr("component_test"));
}

TEST_F(OutsideTest, TheFeatureTemplateKeepsADeployerWithinItsStacks) {
  test::TestCluster cluster({.executor = "{use: sim}",
                             .plugins = {"path: [" + Build("feature") + "]",
                                         "components: [{use: defaults}, {use: feature-template}]"}},
                            test::AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("n1"));
  test::TestNode& node = cluster["n1"];
  node.GoodCtl({"expiry", "set", "blog", "1h"});
  const std::string as_ci = CtlOfGrant(node, "deployer");
  EXPECT_THAT(Shell(as_ci + "expiry set shop 3d").output, HasSubstr("shop ends "));
  EXPECT_THAT(Shell(as_ci + "expiry set blog 1s").output, HasSubstr("stack blog is none of"));
  EXPECT_EQ(Shell(as_ci + "expiry ls -q").output, "shop\n");
  EXPECT_EQ(node.GoodCtl({"expiry", "ls", "-q"}), "blog\nshop\n");
}

TEST_F(OutsideTest, ARenamedCopyOfNotifyIsAWholeFeature) {
  const Finished copied = Shell("set -e; cp -r \"$SWARM_SOURCE_DIR/plugins/notify\" '" + folder_ +
                                "/alarm'; cd '" + folder_ + R"sh(/alarm'
    mv proto/swarmd proto/example
    sed -Ei 's/notify\b/alarm/g; s/swarmd(.v1|::v1)/example\1/g; s/swarm-receiver/alarm/g' \
      CMakeLists.txt plugin.cpp src/* proto/*/*/*
    sed -i '1i cmake_minimum_required(VERSION 4.4)\nproject(alarm CXX)\nfind_package(swarmd)
      1i set(SWARM_TESTS OFF)\nset(CMAKE_UNITY_BUILD ON)' CMakeLists.txt)sh");
  ASSERT_EQ(copied.code, 0) << copied.output;
  test::TestCluster cluster({.executor = "{use: sim}",
                             .plugins = {"path: [" + Build("alarm") + "]",
                                         "components: [{use: defaults}, {use: alarm}]"}},
                            test::AtEnd::kKill);
  for (const char* name : {"n1", "n2"}) ASSERT_TRUE(cluster.StartNode(name));
  ASSERT_TRUE(cluster.AwaitManagers(2));
  test::TestNode& follower = cluster[cluster.Leader() == &cluster["n1"] ? "n2" : "n1"];
  EXPECT_EQ(follower.GoodCtl({"alarm", "add", "ops", "http://127.0.0.1:1/hunter2"}), "ops\n");
  EXPECT_THAT(follower.Ctl({"alarm", "test", "ops"}).err, HasSubstr("no answer"));
  EXPECT_EQ(follower.Json({"alarm", "ls"}).at(0).at("failing"), true);
  EXPECT_EQ(follower.GoodCtl({"notify", "ls", "-q"}), "");
  EXPECT_THAT(Shell(CtlOfGrant(follower, "viewer") + "alarm ls").output,
              HasSubstr("needs the role admin"));
  EXPECT_THAT(follower.GoodCtl({"audit", "--format", "json"}),
              testing::AllOf(HasSubstr("AddReceiver"), Not(HasSubstr("hunter2"))));

  // A cluster without the plugin passes its records on.
  const std::string backup = folder_ + "/backup";
  follower.GoodCtl({"cluster", "backup", backup});
  cluster.KillNodes();
  test::TestNode& plain = cluster.AddNodeWith({.executor = "{use: sim}"});
  ASSERT_TRUE(plain.Start({"--restore", backup}));
  EXPECT_THAT(plain.Ctl({"alarm", "ls"}).err, HasSubstr("swarmctl plugin ls"));
  plain.GoodCtl({"cluster", "backup", backup + "2"});
  test::TestNode& restored = cluster.AddNode();
  ASSERT_TRUE(restored.Start({"--restore", backup + "2"}));
  EXPECT_EQ(restored.GoodCtl({"alarm", "rm", "ops"}), "ops\n");
}

TEST_F(OutsideTest, ThePagesThatHeadersReferToAreInstalled) {
  const Finished found = Shell("grep -rhoE 'docs/[a-z-]+\\.md' '" + folder_ + "/prefix/include'");
  ASSERT_NE(found.output, "");
  std::istringstream pages(found.output);
  for (std::string page; std::getline(pages, page);) {
    EXPECT_TRUE(fs::exists(folder_ + "/prefix/share/doc/swarmd/" + page)) << page;
  }
}

TEST_F(OutsideTest, PluginInstallsBesideTheCore) {
  const std::string built = fs::path(Build("proxy")).parent_path();
  const Finished installed =
      Shell("cmake --install '" + built + "' --prefix '" + folder_ + "/prefix'");
  ASSERT_EQ(installed.code, 0) << installed.output;
  bool found = false;
  for (const auto& entry : fs::recursive_directory_iterator(folder_ + "/prefix"))
    found |= entry.path().filename() == "libswarm_proxy_template.so";
  EXPECT_TRUE(found);
}

TEST_F(OutsideTest, TheSuitesOfDispatcherAndControlBuildOutsideTheTree) {
  const std::string source = folder_ + "/suites";
  fs::create_directory(source);
  std::ofstream(source + "/CMakeLists.txt")
      << "cmake_minimum_required(VERSION 4.4)\nproject(suites CXX)\nfind_package(swarmd "
         "REQUIRED)\n"
         "swarm_use_sdk(fakes conformance/dispatcher conformance/control)\n";
  const Finished built = Shell(
      "cd '" + source + "' && cmake -G Ninja -S . -B build -DCMAKE_PREFIX_PATH='" + folder_ +
      "/prefix' " + "-DCMAKE_UNITY_BUILD=ON -DCMAKE_CXX_FLAGS='-O0 -Werror' " + Launcher() +
      " && CCACHE_BASEDIR='" + folder_ + "' CCACHE_NOHASHDIR=true cmake --build build --target " +
      "swarm_dispatcher_conformance swarm_control_conformance");
  EXPECT_EQ(built.code, 0) << built.output;
}

TEST_F(OutsideTest, AProjectThatAsksForAnEarlierReleaseGetsThisOne) {
  for (const std::string version : {"0.1.0", "0.2", "0.2.0", "0.3.0"}) {
    const Finished configured = Configure("find_package(swarmd " + version + " REQUIRED)\n");
    EXPECT_EQ(configured.code, 0) << configured.output;
  }
}

TEST_F(OutsideTest, AnotherCompilerGetsAWarning) {
  const Finished configured =
      Configure("set(CMAKE_CXX_COMPILER_VERSION 99.1)\nfind_package(swarmd REQUIRED)\n");
  EXPECT_EQ(configured.code, 0) << configured.output;
  EXPECT_THAT(configured.output, HasSubstr("the compilers differ"));
  EXPECT_THAT(configured.output, HasSubstr("-DCMAKE_CXX_COMPILER=/"));
}

// CMake refuses an SDK that is too old, before anything is built.
TEST_F(OutsideTest, AProjectThatAsksForALaterReleaseIsRefused) {
  const Finished configured = Configure("find_package(swarmd 99 REQUIRED)\n");
  EXPECT_NE(configured.code, 0);
  EXPECT_THAT(configured.output, HasSubstr("99"));
}

}  // namespace
}  // namespace swarm
