// Tests the commands for local volumes with real containers on workers. In clusters with several
// managers, the commands go through a follower.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/xattr.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "image_builder.h"
#include "support/small_disk.h"
#include "support/test_cluster.h"
#include "support/two_teams.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class SwarmctlVolumesTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoHosts()) GTEST_SKIP() << *why;
  }

  void StartCluster(int managers) {
    cluster_.defaults() = {
        .executor =
            R"({use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: "$FOLDER/run"})"};
    for (int i = 1; i <= managers; ++i) {
      manager_ = &cluster_.AddNode("m" + std::to_string(i));
      ASSERT_TRUE(cluster_.Enter(*manager_));
    }
    teams_.Begin(*manager_, {.permissions = {"mount:" + work_ / "notes"}});
    for (const Member* manager : cluster_.members()) {
      manager_->GoodCtl({"node", "pause", manager->name()});
    }
    for (const char* name : {"w1", "w2"}) {
      ASSERT_TRUE(cluster_.StartNode(name, "worker"));
      cluster_.MarkWorker(cluster_[name]);
    }
    using images::test::TarEntry;
    const std::vector<TarEntry> files = {{"bin", "", TarEntry::kFolder},
                                         {"bin/busybox", ReadText("/bin/busybox")},
                                         {"bin/sh", "busybox", TarEntry::kSymbolicLink}};
    WriteText(work_ / "box.tar",
              images::test::DockerArchive({images::test::BuildImage(
                  {.name = "shop-box:1", .layers = {images::test::Tar(files)}})}));
    Do("swarmctl image load box.tar");
  }

  Finished Try(const std::string& script) {
    const std::string bin = std::filesystem::path(manager_->CtlLine().front()).parent_path();
    return Execute(
        {"bash", "-c",
         "set -e -o pipefail; cd " + work_.path() + "; PATH=" + bin + ":$PATH\n" + script},
        {{"SWARM_SOCKET", manager_->socket()}});
  }
  std::string Do(const std::string& script) {
    SCOPED_TRACE(script);
    return Good(Try(script));
  }
  std::string Refusal(const std::string& script) {
    const Finished finished = Try(script);
    EXPECT_NE(finished.code, 0) << script;
    return finished.err;
  }
  bool EventuallyPrints(const std::string& script, const std::string& part) {
    std::string out;
    if (Eventually([&] { return (out = Try(script).out).find(part) != std::string::npos; }, 90s)) {
      return true;
    }
    ADD_FAILURE() << script << " prints " << out << Try("swarmctl volume ls; swarmctl task ls").out;
    return false;
  }

  // Finds the command in backticks in `text` that contains `part`, and runs it, with its
  // placeholders filled in.
  std::string RunHint(const std::string& text, const std::string& part) {
    const auto at = text.find(part);
    EXPECT_NE(at, std::string::npos) << "no " << part << " in: " << text;
    const auto begin = text.rfind('`', at) + 1;
    if (at == std::string::npos || begin == 0) return "";
    WriteText(work_ / "hint", text.substr(begin, text.find('`', at) - begin));
    return Do("sed 's/NAME/shop_data/; s/FILE/data.tar/' hint | sh");
  }

  // Starts the service shop_db on w1. Whenever its task starts and a volume lacks the file "row",
  // the task appends that volume to notes/empty.
  void StartDatabase(const std::string& volumes = "shop_data") {
    Do("mkdir -p seed notes; echo kept > seed/row; tar -C seed -cf data.tar .; for v in " +
       volumes +
       R"sh(; do
        swarmctl volume import $v data.tar --node w1 --replace
        mounts="$mounts --mount source=$v,target=/v/$v"
      done
      swarmctl service create --name shop_db --label com.docker.stack.namespace=shop \
        --restart-delay 0s $mounts \
        --mount type=bind,source=$PWD/notes,target=/notes shop-box:1 /bin/sh -c \
        'trap exit TERM; for v in /v/*; do [ -e $v/row ] || echo $v >> /notes/empty; done
         /bin/busybox sleep 9999 & wait')sh");
    ASSERT_TRUE(RunsOn("w1"));
  }
  bool RunsOn(const std::string& node) {
    return EventuallyPrints("swarmctl service ps shop_db -f desired-state=running -f state=running",
                            " " + node + " ");
  }
  std::string EmptyStarts() { return ReadText(work_ / "notes/empty"); }
  std::string PathOf(const std::string& volume) {
    return Do("swarmctl volume inspect " + volume + " --format '{{.volume.path}}' | tr -d '\\n'");
  }
  // Returns everything about the volume's files that copying must preserve.
  std::string Contents(const std::string& volume) {
    const std::string path = PathOf(volume);
    if (path.empty()) return "";
    char attribute[16] = {};
    getxattr((path + "/row").c_str(), "user.note", attribute, sizeof attribute - 1);
    return attribute + Do("cd " + path + R"sh(
      find . -printf '%p %y %U:%G %m %l\n' -type f -printf '%p %n %Ts\n' -exec cksum {} + | sort
      find . -type f -size +1M -printf '%p %k\n' | awk '$2 < 1024 {print $1, "has holes"}')sh");
  }

  TemporaryFolder work_;
  std::optional<SmallDisk> small_disk_;
  TestCluster cluster_;
  TwoTeams teams_;
  TestNode* manager_ = nullptr;
};

TEST_F(SwarmctlVolumesTest, CopyingPreservesAllFilesAndVolumesInUseAreProtected) {
  ASSERT_NO_FATAL_FAILURE(StartCluster(2));
  ASSERT_NO_FATAL_FAILURE(StartDatabase());
  const std::string path = PathOf("shop_data");
  ASSERT_THAT(path, testing::StartsWith(cluster_["w1"].state()));
  Do("cd " + path + R"sh(
    mkdir -m 1730 sub; mkfifo sub/fifo; ln row sub/hard; ln -s /absent link; echo > $'caf\xe9 \xc3\xa9'
    truncate -s 20M holes; echo end >> holes; head -c 3M /dev/urandom > large
    chown -h 70:71 . row link; chmod 4750 row; chmod 700 .; touch -d 2001-02-03 row)sh");
  ASSERT_EQ(setxattr((path + "/row").c_str(), "user.note", "noted", 5, 0), 0);
  const std::string contents = Contents("shop_data");
  ASSERT_THAT(contents, HasSubstr("./holes has holes"));
  EXPECT_THAT(Do("swarmctl volume ls"),
              testing::ContainsRegex("shop_data +w1 +3.. MiB +in use +shop +shop_db"));
  EXPECT_EQ(Do("swarmctl volume ls -q"), "");

  EXPECT_THAT(Refusal("swarmctl volume rm shop_data"), HasSubstr("in use"));
  EXPECT_THAT(Refusal("swarmctl volume import shop_data data.tar --stop"), HasSubstr("--replace"));
  EXPECT_THAT(Refusal("swarmctl volume import shop_data data.tar --replace"), HasSubstr("--stop"));
  EXPECT_THAT(Do("{ swarmctl volume export shop_data - | swarmctl volume import shop_twin - --node "
                 "w2; } 2>&1"),
              testing::Not(HasSubstr("Warning")));
  EXPECT_EQ(Contents("shop_twin"), contents);
  for (const char* broken : {"head -c 1536 data.tar", "head -c 1100 data.tar", "seq 9999"}) {
    Refusal(std::string(broken) + " | swarmctl volume import shop_twin - --replace");
  }
  EXPECT_EQ(Contents("shop_twin"), contents);

  const std::string task = Do("swarmctl service ps shop_db -q");
  Do("swarmctl volume export shop_data whole.tar --stop");
  ASSERT_TRUE(RunsOn("w1"));
  EXPECT_NE(Do("swarmctl service ps shop_db -q"), task);
  Do("touch " + path + "/later; swarmctl volume import shop_data whole.tar --replace --stop");
  EXPECT_EQ(Contents("shop_data"), contents);

  ASSERT_TRUE(small_disk_.emplace(work_ / "small", "2m").mounted());
  cluster_.defaults().state = work_ / "small/state";
  ASSERT_TRUE(cluster_.StartNode("full", "worker"));
  EXPECT_THAT(Refusal("swarmctl volume move shop_data full"), HasSubstr("space"));
  ASSERT_TRUE(RunsOn("w1"));
  EXPECT_THAT(Do("swarmctl volume move shop_data w2"), HasSubstr("to node w2"));
  ASSERT_TRUE(RunsOn("w2"));
  EXPECT_EQ(Contents("shop_data"), contents);
  EXPECT_FALSE(std::filesystem::exists(path));

  Do("swarmctl volume create shop_new --node w1 --label a=b; swarmctl volume create shop_other");
  EXPECT_EQ(Do("swarmctl volume ls -q --node w1 -f label=a=b"), "shop_new\n");
  EXPECT_THAT(Refusal("swarmctl volume ls --node w9"), HasSubstr("w9"));
  EXPECT_THAT(Do("swarmctl volume rm shop_new; swarmctl volume prune -af"),
              HasSubstr("Deleted 2 volumes"));
  EXPECT_EQ(Do("swarmctl volume ls --local -q"), "shop_data\n");
  EXPECT_EQ(EmptyStarts(), "");
}

TEST_F(SwarmctlVolumesTest, EachHintWorksAsItIsWritten) {
  ASSERT_NO_FATAL_FAILURE(StartCluster(1));
  ASSERT_NO_FATAL_FAILURE(StartDatabase());
  const auto waits = [this](const std::string& node) {
    return EventuallyPrints("swarmctl service ps shop_db",
                            "waiting for volume shop_data on node " + node);
  };
  const std::string drained = Do("swarmctl node drain w1 2>&1");
  EXPECT_THAT(drained, HasSubstr("data on w1"));
  ASSERT_TRUE(waits("w1"));
  EXPECT_THAT(Do("swarmctl service ls 2>&1"), HasSubstr("waiting for volume shop_data"));
  RunHint(drained, "node activate");
  ASSERT_TRUE(RunsOn("w1"));
  RunHint(Do("swarmctl node update w1 --availability drain 2>&1"), "--move-volumes");
  ASSERT_TRUE(RunsOn("w2"));

  const std::string path = PathOf("shop_data");
  Do("swarmctl node activate w1");
  EXPECT_THAT(cluster_["w2"].Ctl({"leave"}).err, HasSubstr("data in " + path));
  EXPECT_THAT(Do("swarmctl node rm --force w2 2>&1"), HasSubstr("data on w2"));
  EXPECT_EQ(ReadText(path + "/row"), "kept\n");
  ASSERT_TRUE(waits("w2"));
  RunHint(Do("swarmctl service ps shop_db"), "volume import");
  ASSERT_TRUE(RunsOn("w1"));

  Do("swarmctl node activate m1");
  cluster_["w1"].GoodCtl({"leave"});
  const std::string removed = Do("swarmctl node rm --force w1 2>&1");
  ASSERT_TRUE(waits("w1"));
  EXPECT_EQ(EmptyStarts(), "");
  RunHint(removed, "volume forget");
  EXPECT_TRUE(EventuallyPrints("cat notes/empty", "/v/shop_data"));
}

TEST_F(SwarmctlVolumesTest, ADrainTakesAllVolumesOfATaskAlong) {
  ASSERT_NO_FATAL_FAILURE(StartCluster(1));
  // The leader moves this volume separately, because it belongs to another stack.
  Do("swarmctl volume create other --node w1 --label com.docker.stack.namespace=other");
  ASSERT_NO_FATAL_FAILURE(StartDatabase("shop_data shop_log other"));
  Do("swarmctl node drain w1 --move-volumes");
  ASSERT_TRUE(RunsOn("w2"));
  EXPECT_EQ(Do("swarmctl volume ls --local --format '{{.Name}} {{.Node}}'"),
            "other w2\nshop_data w2\nshop_log w2\n");
  EXPECT_THAT(Refusal("swarmctl node drain w2 --move-volumes"), HasSubstr("was not drained"));
  EXPECT_EQ(EmptyStarts(), "");
}

TEST_F(SwarmctlVolumesTest, AnInterruptedMoveLeavesOneCompleteCurrentCopy) {
  ASSERT_NO_FATAL_FAILURE(StartCluster(3));
  ASSERT_NO_FATAL_FAILURE(StartDatabase());
  std::string path = PathOf("shop_data");
  ASSERT_FALSE(path.empty());
  Do("head -c 64M /dev/urandom > " + path + "/large");
  const std::string contents = Contents("shop_data");
  const auto has_large = [](TestNode& node) {
    return !Execute({"find", node.state(), "-name", "large"}).out.empty();
  };
  TestNode* source = &cluster_["w1"];
  TestNode* target = &cluster_["w2"];
  for (const std::string victim : {"Ctrl-C", "client", "source", "target", "leader"}) {
    SCOPED_TRACE(victim);
    Member* node = victim == "source"   ? source
                   : victim == "target" ? target
                   : victim == "leader" ? cluster_.Leader()
                                        : nullptr;
    Process client(manager_->CtlLine() + Words{"volume", "move", "shop_data", target->name()},
                   work_ / victim);
    ASSERT_TRUE(Eventually([&] { return has_large(*target); })) << ReadText(work_ / victim);
    node != nullptr ? node->Kill() : client.Signal(victim == "client" ? SIGKILL : SIGINT);
    const int code = client.Wait(90s);
    ASSERT_NE(code, -1);
    ASSERT_TRUE(node == nullptr || node->Start());

    ASSERT_TRUE(
        EventuallyPrints("echo [$(swarmctl volume ls --local --format '{{.State}}')]", "[in use]"));
    // On a busy machine, the move can finish before the signal.
    if (PathOf("shop_data").starts_with(target->state())) std::swap(source, target);
    if (code != 0 && victim != "client") {
      EXPECT_THAT(RunHint(ReadText(work_ / victim), "volume inspect"), HasSubstr(source->name()));
    }
    ASSERT_TRUE(RunsOn(source->name()));
    EXPECT_EQ(Contents("shop_data"), contents);
    ASSERT_TRUE(Eventually([&] { return !has_large(*target); })) << "a partial copy stays";
  }
  EXPECT_EQ(EmptyStarts(), "");
}

}  // namespace
}  // namespace swarm::test
