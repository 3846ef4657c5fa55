// Whatever happens to a state folder, the node either has all acknowledged writes, or refuses to
// start and names a remedy that works.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/encoding.h"
#include "consensus/opening.h"
#include "pki/key_file.h"
#include "runtime/production.h"
#include "support/test_cluster.h"
#include "swarmkit/v1/types.pb.h"
#include "wal/synced_position.h"

namespace swarm::test {
namespace {

namespace fs = std::filesystem;
using testing::AllOf;
using testing::HasSubstr;

constexpr std::size_t kSector = 512;
constexpr int kConfigs = 46;

// The contents of a folder's files, by path.
using Files = std::map<std::string, std::string>;

Files ReadFiles(const std::string& folder) {
  Files files;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (entry.is_regular_file()) files[entry.path()] = ReadText(entry.path());
  }
  return files;
}

void RestoreFiles(const std::string& folder, const Files& files) {
  fs::remove_all(folder);
  for (const auto& [path, bytes] : files) {
    fs::create_directories(fs::path(path).parent_path());
    WriteText(path, bytes);
  }
}

// Faster than WriteText, because no block of the file is freed.
void Overwrite(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary | std::ios::in) << bytes;
}

std::vector<std::string> PathsEndingWith(const Files& files, const std::string& suffix) {
  std::vector<std::string> paths;
  for (const auto& [path, bytes] : files) {
    if (path.ends_with(suffix)) paths.push_back(path);
  }
  return paths;
}

std::string WithZeroedSector(std::string bytes, std::size_t offset) {
  std::fill_n(bytes.data() + offset, std::min(kSector, bytes.size() - offset), '\0');
  return bytes;
}

std::size_t OffsetOfLastEntry(const std::string& segment) {
  std::size_t offset = 0;
  std::string_view rest = segment;
  while (const std::optional<wal::Record> record = wal::FindRecord(rest)) {
    if (record->type == wal::RecordType::kEntry)
      offset = segment.size() - rest.size() - record->frame_size;
  }
  return offset;
}

// Starts a node that must refuse to start, and returns its error.
std::string Refusal(TestCluster& group, const std::string& name) {
  const std::size_t before = group[name].log().size();
  EXPECT_FALSE(group[name].Start());
  EXPECT_EQ(group[name].process().Wait(), 1);
  const std::string log = group[name].log().substr(before);
  return log.substr(std::min(log.find("Error: "), log.size()));
}

void RemoveMembership(const TestNode& node) {
  for (const char* part : {"/certificates", "/raft", "/state.json"})
    fs::remove_all(node.state() + part);
}

// A stopped manager whose first log file was compacted into a snapshot, with several files after
// it.
class DamagedStateTest : public testing::Test {
 protected:
  void SetUp() override {
    // The first test creates the folder for all tests.
    static const TemporaryFolder made;
    if (!fs::exists(made / "state")) {
      ASSERT_NO_FATAL_FAILURE(MakeState());
      fs::rename(state_, made / "state");
    }
    fs::copy(made / "state", state_, fs::copy_options::recursive);
    files_ = ReadFiles(state_);
    segments_ = PathsEndingWith(files_, ".wal");
    ASSERT_GE(segments_.size(), 3U);
    ASSERT_EQ(PathsEndingWith(files_, ".snap").size(), 1U);
  }
  void MakeState() {
    ASSERT_TRUE(Start("20")) << manager_.log();
    ASSERT_NO_FATAL_FAILURE(CreateConfigs(0, 16, 9'000));
    const std::string first = log_ + "/0000000000000000-0000000000000000.wal";
    ASSERT_TRUE(Eventually([&] { return !fs::exists(first); })) << manager_.log();
    Stop();
    ASSERT_TRUE(Start()) << manager_.log();
    ASSERT_NO_FATAL_FAILURE(CreateConfigs(16, 40, 6'000));
    // Several of these writes share a sector.
    ASSERT_NO_FATAL_FAILURE(CreateConfigs(40, kConfigs, 1));
    Stop();
  }

  bool Start(const std::string& snapshot_interval = "0", const Words& arguments = {}) {
    manager_.Configure(
        "plugins:\n  executor: [{use: sim, default: true}]\n  consensus: {use: raft, "
        "segment_bytes: 65536, snapshot_interval: " +
        snapshot_interval + "}\n");
    log_before_ = manager_.log().size();
    return manager_.Start(arguments);
  }
  void Stop() {
    manager_.process().Signal(SIGTERM);
    ASSERT_EQ(manager_.process().Wait(), 0) << manager_.log();
  }
  int CountConfigs() {
    const Finished listed = manager_.Ctl({"config", "ls", "-q"});
    if (listed.code != 0) return -1;
    return static_cast<int>(std::count(listed.out.begin(), listed.out.end(), '\n'));
  }
  void CreateConfigs(int first, int limit, std::size_t size) {
    const std::string file = manager_.folder() / "data";
    WriteText(file, std::string(size, 'x'));
    for (int i = first; i < limit; ++i) {
      const Finished created = manager_.Ctl({"config", "create", "c" + std::to_string(i), file});
      ASSERT_EQ(created.code, 0) << created.err;
    }
  }
  // Returns what the last start has logged.
  std::string LastStartLog() const { return manager_.log().substr(log_before_); }
  std::string StartAndExpectError(const std::vector<std::string>& arguments = {}) {
    EXPECT_FALSE(Start("0", arguments)) << LastStartLog();
    return ExitError();
  }
  std::string ExitError() {
    EXPECT_EQ(manager_.process().Wait(), 1) << LastStartLog();
    const std::string said = LastStartLog();
    return said.substr(std::min(said.find("Error: "), said.size()));
  }

  // Starts swarmd on the current folder, and returns whether it started. It must either have all
  // configs, or exit with a hint.
  bool StartsWithAllOrRefuses() {
    if (!Start()) {
      EXPECT_THAT(ExitError(), AllOf(HasSubstr(state_), HasSubstr("\nhint: ")));
      return false;
    }
    EXPECT_EQ(CountConfigs(), kConfigs) << LastStartLog();
    Stop();
    return true;
  }

  consensus::Options LogOptions() const {
    const auto file = pki::KeyFile::Parse(files_.at(state_ + "/certificates/swarm-node.key"), "");
    docker::swarmkit::v1::MaybeEncryptedRecord key;
    EXPECT_TRUE(key.ParseFromString(*base::DecodeBase64(file->headers.at("raft-dek"))));
    consensus::Options options;
    options.storage.directory = state_ + "/raft";
    options.storage.key = key.data();
    options.storage.segment_bytes = 65'536;
    return options;
  }

  TestNode manager_;
  const std::string state_ = manager_.state();
  const std::string log_ = state_ + "/raft/wal-v3-encrypted";
  std::size_t log_before_ = 0;
  Files files_;
  std::vector<std::string> segments_;
};

// The file wal::kSyncedPositionFile records how far the log was synced. Damage to the last write
// may be mistaken for a torn write only if that file is stale or missing. That happens after a
// power cut, and with Docker Engines, which do not write the file.
TEST_F(DamagedStateTest, EverySectorZeroedInTurn) {
  const auto runtime = MakeRuntime();
  const consensus::Options options = LogOptions();
  const std::string position = log_ + "/" + std::string(wal::kSyncedPositionFile);
  const std::vector<wal::Entry> entries =
      consensus::OpenMember(*runtime, options, Logger())->storage.contents.entries;
  const std::size_t last_write = OffsetOfLastEntry(files_.at(segments_.back()));
  const Files raft = ReadFiles(options.storage.directory);
  std::map<std::string, int> outcomes;
  for (const bool has_position : {true, false}) {
    for (const auto& [path, bytes] : raft) {
      for (std::size_t offset = 0; offset < bytes.size(); offset += kSector) {
        const std::string damaged = WithZeroedSector(bytes, offset);
        if (damaged == bytes) continue;
        SCOPED_TRACE(path + " at " + std::to_string(offset) +
                     (has_position ? "" : ", no position"));
        Overwrite(path, damaged);
        if (!has_position) fs::remove(position);
        const auto opened = consensus::OpenMember(*runtime, options, Logger());
        if (!opened.ok()) {
          ++outcomes["refused"];
          ASSERT_THAT(opened.status().message(),
                      AllOf(HasSubstr(state_ + "/raft/"), HasSubstr("\nhint: ")));
          if (path.ends_with(".snap")) fs::rename(path + ".broken", path);
          ASSERT_EQ(ReadText(path), damaged);
          Overwrite(path, bytes);
          continue;
        }
        RestoreFiles(options.storage.directory, raft);
        if (opened->storage.contents.entries == entries) {
          ++outcomes["whole"];
        } else {
          ++outcomes["taken for a torn write"];
          ASSERT_TRUE(!has_position && path == segments_.back() && offset + kSector > last_write);
        }
      }
    }
  }
  for (const auto& [outcome, count] : outcomes) std::cout << outcome << ": " << count << "\n";
  EXPECT_GT(outcomes["refused"], 1000);
  EXPECT_GT(outcomes["whole"], 0);
}

TEST_F(DamagedStateTest, EveryFileRemovedEmptiedAndDamagedInTurn) {
  int started = 0;
  for (const auto& [path, bytes] : files_) {
    const std::size_t middle = bytes.find_last_not_of('\0') / 2 / kSector * kSector;
    for (const std::string_view fault : {"removed", "emptied", "zeroed", "overwritten"}) {
      if (bytes.empty() && fault != "removed") continue;
      SCOPED_TRACE(path + " " + std::string(fault));
      RestoreFiles(state_, files_);
      if (fault == "removed") fs::remove(path);
      if (fault == "emptied") WriteText(path, "");
      if (fault == "zeroed") WriteText(path, WithZeroedSector(bytes, middle));
      if (fault == "overwritten") WriteText(path, std::string(100'000, '['));
      started += StartsWithAllOrRefuses() ? 1 : 0;
    }
  }
  EXPECT_GT(started, 0);
}

TEST_F(DamagedStateTest, AManagerWithoutItsLogBeginsNoNewCluster) {
  const std::string snapshots = state_ + "/raft/snap-v3-encrypted";
  const std::vector<std::vector<std::string>> losses = {
      segments_,
      {log_},
      {snapshots},
      {log_, snapshots},
      {state_ + "/raft", state_ + "/state.json"},
      // Earlier releases did not write has-raft-log.
      {state_ + "/raft", state_ + "/certificates/has-raft-log"},
      {state_ + "/raft"}};
  std::string reason;
  for (const std::vector<std::string>& lost : losses) {
    SCOPED_TRACE(lost.front() + " to " + lost.back());
    RestoreFiles(state_, files_);
    for (const std::string& path : lost) ASSERT_GT(fs::remove_all(path), 0U);
    reason = StartAndExpectError();
    EXPECT_THAT(reason, AllOf(HasSubstr(state_ + "/raft"), HasSubstr("from a backup")));
    EXPECT_THAT(StartAndExpectError({"--force-new-cluster"}), HasSubstr("from a backup"));
  }
  EXPECT_THAT(reason, HasSubstr("empty cluster instead, remove certificates, raft and state.json"));
  RemoveMembership(manager_);
  ASSERT_TRUE(manager_.CreateCluster()) << LastStartLog();
  EXPECT_EQ(CountConfigs(), 0);
  Stop();
  RestoreFiles(state_, files_);
  ASSERT_TRUE(Start("0", {"--force-new-cluster"})) << LastStartLog();
  EXPECT_EQ(CountConfigs(), kConfigs);
}

TEST_F(DamagedStateTest, AcceptDataLossKeepsTheEntriesBeforeTheDamage) {
  const std::string& path = segments_[segments_.size() - 2];
  const std::string damaged = WithZeroedSector(files_.at(path), 60 * kSector);
  WriteText(path, damaged);
  const std::string request = state_ + "/raft/accept-data-loss";
  EXPECT_THAT(StartAndExpectError({"--force-new-cluster"}),
              AllOf(HasSubstr(path), HasSubstr("create the empty file " + request +
                                               " and start once with --force-new-cluster")));
  WriteText(request, "");
  EXPECT_THAT(StartAndExpectError(), HasSubstr(path));

  ASSERT_TRUE(Start("0", {"--force-new-cluster"})) << LastStartLog();
  EXPECT_THAT(LastStartLog(), HasSubstr("the changes that follow the damage are dropped"));
  EXPECT_EQ(ReadText(log_ + ".broken" + path.substr(log_.size())), damaged);
  EXPECT_FALSE(fs::exists(request));
  const int kept = CountConfigs();
  EXPECT_THAT(kept, AllOf(testing::Gt(16), testing::Lt(40)));
  ASSERT_NO_FATAL_FAILURE(CreateConfigs(100, 101, 1));
  Stop();
  ASSERT_TRUE(Start()) << LastStartLog();
  EXPECT_EQ(CountConfigs(), kept + 1);
}

TEST_F(DamagedStateTest, AcceptDataLossWithoutLogFilesKeepsTheSnapshot) {
  const std::string request = state_ + "/raft/accept-data-loss";
  fs::remove(PathsEndingWith(files_, ".snap").front());
  WriteText(request, "");
  EXPECT_THAT(StartAndExpectError({"--force-new-cluster"}), HasSubstr("its beginning is lost"));
  RestoreFiles(state_, files_);
  fs::remove_all(log_);
  WriteText(request, "");
  ASSERT_TRUE(Start("0", {"--force-new-cluster"})) << LastStartLog();
  EXPECT_THAT(CountConfigs(), AllOf(testing::Gt(0), testing::Le(16)));
}

// Returns the text after `before`, up to the next backtick.
std::string QuotedAfter(const std::string& text, const std::string& before) {
  const std::size_t begin = text.find(before) + before.size();
  return text.substr(begin, text.find('`', begin) - begin);
}

TEST(DamagedGroupTest, OneOfThreeManagersIsReplacedByFollowingItsError) {
  TestCluster group({.executor = "{use: sim, default: true}", .ctl_timeout = "20s"}, AtEnd::kKill);
  for (const char* name : {"m1", "m2", "m3"}) {
    ASSERT_TRUE(group.StartNode(name)) << group.Logs();
    ASSERT_TRUE(Eventually(
        [&] { return NodeColumn(group["m1"], name, "ManagerStatus").starts_with("REACH"); }));
  }
  WriteText(group["m1"].folder() / "data", "x");
  ASSERT_EQ(group["m1"].Ctl({"config", "create", "kept", group["m1"].folder() / "data"}).code, 0);
  for (const std::string lost : {"/raft", "/raft/wal-v3-encrypted"}) {
    ASSERT_TRUE(group["m3"].Stop());
    fs::remove_all(group["m3"].state() + lost);
    const std::string reason = Refusal(group, "m3");
    ASSERT_THAT(reason, HasSubstr("remove certificates, raft and state.json from " +
                                  group["m3"].state() + ", and let this node join again"));
    const std::string id = QuotedAfter(reason, "`swarmctl node demote ");
    EXPECT_EQ(QuotedAfter(reason, "`swarmctl node remove --force "), id);
    Finished done = group["m1"].Ctl({"node", "demote", id});
    ASSERT_EQ(done.code, 0) << done.err;
    ASSERT_TRUE(Eventually([&] {
      done = group["m1"].Ctl({"node", "remove", "--force", id});
      return !done.err.contains("try again");
    }));
    ASSERT_EQ(done.code, 0) << done.err;
    RemoveMembership(group["m3"]);
    ASSERT_TRUE(group.Enter(group["m3"])) << group.Logs();
    EXPECT_TRUE(ManagerIs(group["m1"], "m3", "REACHABLE")) << group.Logs();
  }
  // Without m1, a write needs m3's log, so afterwards m3 has the data itself.
  ASSERT_TRUE(group["m1"].Stop());
  ASSERT_TRUE(Eventually(
      [&] { return group["m3"].Ctl({"node", "update", "m2", "--label-add", "a=b"}).code == 0; }));
  for (const char* name : {"m3", "m2"}) group[name].Kill();
  ASSERT_TRUE(group["m3"].Start({"--force-new-cluster"})) << group["m3"].log();
  EXPECT_THAT(group["m3"].Ctl({"config", "ls"}).out, HasSubstr("kept"));
}

TEST(DamagedGroupTest, AWorkerNamesEachDamagedFileAndItsCure) {
  TestCluster group({.executor = "{use: sim, default: true}", .ctl_timeout = "20s"}, AtEnd::kKill);
  ASSERT_TRUE(group.StartNode("m1")) << group.Logs();
  ASSERT_TRUE(group.StartNode("w1", "worker")) << group.Logs();
  ASSERT_TRUE(group["w1"].Stop());
  const std::string state = group["w1"].state();
  const Files files = ReadFiles(state);
  for (const auto& [path, bytes] : ReadFiles(state + "/certificates")) {
    SCOPED_TRACE(path);
    const char* cure = "/certificates back from a backup";
    WriteText(path, WithZeroedSector(bytes, 0));
    EXPECT_THAT(Refusal(group, "w1"), AllOf(HasSubstr(fs::path(path).filename()), HasSubstr(cure)));
    fs::remove(path);
    EXPECT_THAT(Refusal(group, "w1"), HasSubstr(cure));
    RestoreFiles(state, files);
  }
  WriteText(state + "/state.json", "[{");
  EXPECT_THAT(Refusal(group, "w1"),
              AllOf(HasSubstr(state + "/state.json"), HasSubstr("remove this list")));
  fs::remove(state + "/state.json");
  ASSERT_TRUE(group["w1"].Start({"--join-addr", group["m1"].address()})) << group["w1"].log();
  ASSERT_TRUE(group["w1"].Stop());
  EXPECT_TRUE(group["w1"].Start()) << group["w1"].log();
}

}  // namespace
}  // namespace swarm::test
