#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <random>

#include "base/encoding.h"
#include "base/json.h"
#include "fakes/world.h"
#include "problems.h"
#include "restore_volumes.h"
#include "stored.h"
#include "swarm/times.h"
#include "verify.h"
#include "volumes/file_list.h"
#include "volumes/stored_copies.h"

namespace swarm::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

template <class Message>
Message FromText(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

Backup BackupAtHour(const std::string& name, int hour, const std::string& more = "") {
  auto backup = FromText<Backup>("kind: VOLUME keep: 'last=1' file_bytes: 1 only_copy: true");
  EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(more, &backup));
  backup.set_name(name);
  backup.set_id(name + std::to_string(hour));
  backup.set_instant_ms((std::int64_t{24} * 20'000 + hour) * 3'600'000);
  return backup;
}

TEST(BackupRetention, KeepsTheNewestOfEachPeriod) {
  History all;
  for (const int hour : {1, 25, 26, 900, 901, 902})
    all.push_back(BackupAtHour("a", hour, "keep: 'last=2 daily=2'"));
  EXPECT_THAT(Expired(all, {}), ElementsAre("a1", "a25", "a900"));
}

TEST(BackupRetention, TheDumpOfALostNodeStays) {
  EXPECT_THAT(Expired({BackupAtHour("a", 1, "kind: DUMP node_id: 'lost'"),
                       BackupAtHour("a", 2, "kind: DUMP"), BackupAtHour("a", 3, "kind: DUMP")},
                      {}),
              ElementsAre("a2"));
}

TEST(BackupRetention, TheDumpOfADeletedVolumeStays) {
  const std::string of_new_volume =
      "kind: DUMP changed_since: " + std::to_string(BackupAtHour("a", 3).instant_ms() / 1000);
  EXPECT_THAT(Expired({BackupAtHour("a", 1, "kind: DUMP"),
                       BackupAtHour("a", 2, "kind: DUMP changed_since: 1"),
                       BackupAtHour("a", 4, of_new_volume), BackupAtHour("a", 5, of_new_volume)},
                      {}),
              ElementsAre("a1", "a4"));
}

TEST(BackupRetention, AnImageStaysWithTheStatesThatNeedIt) {
  EXPECT_THAT(Expired({BackupAtHour("i", 1, "kind: IMAGE"), BackupAtHour("i", 2, "kind: IMAGE"),
                       BackupAtHour("s", 3, "kind: CLUSTER images: ['i1', 'i2']"),
                       BackupAtHour("s", 4, "kind: CLUSTER images: 'i2'"),
                       BackupAtHour("i", 5, "kind: IMAGE")},
                      {}),
              ElementsAre("i1", "s3"));
}

TEST(BackupRetention, NeverRemovesTheLastCompleteOrNonEmptyBackup) {
  std::size_t removed = 0;
  for (unsigned seed = 0; seed < 50; ++seed) {
    std::mt19937 random(seed);
    History all;
    std::map<std::pair<std::string, bool>, std::string> last;
    for (int hour = 1; hour < 400; hour += 1 + static_cast<int>(random() % 40)) {
      const bool completes = random() % 3 != 0;
      for (const std::string name : {"a", "b"}) {
        const bool full = random() % 2 == 0;
        all.push_back(
            BackupAtHour(name, hour, full ? "parts: 2" : "parts: 2 file_bytes: 0 keep: 'daily=2'"));
        if (!completes) break;
        last[{name, full}] = all.back().id();
      }
      for (const std::string& id : Expired(all, {}))
        removed += std::erase_if(all, [&id](const Backup& one) { return one.id() == id; });
      const History good = GoodBackups(all);
      ASSERT_EQ(good.size() % 2, 0U) << seed;
      for (const auto& [series, id] : last)
        ASSERT_EQ(std::ranges::count(good, id, &Backup::id), 1) << seed;
    }
  }
  EXPECT_GT(removed, 500U);
}

TEST(BackupRetention, AShorterRetentionDoesNotExpireEarlierBackups) {
  History all;
  for (const int hour : {3, 27, 51}) all.push_back(BackupAtHour("a", hour, "keep: 'daily=5'"));
  for (int hour = 52; hour < 60; ++hour) all.push_back(BackupAtHour("a", hour));
  EXPECT_THAT(Expired(all, {}), ElementsAre("a52", "a53", "a54", "a55", "a56", "a57", "a58"));
  // The schedule of the first three backups would have made three more backups by now.
  all = {all[0], all[1], all[2], BackupAtHour("a", 52), BackupAtHour("a", 124)};
  EXPECT_THAT(Expired(all, {}), ElementsAre("a3", "a52"));
}

TEST(BackupRetention, ADeployersBackupsExpireNoOtherBackup) {
  History all = {BackupAtHour("a", 1, "keep: 'last=2'"), BackupAtHour("a", 2, "keep: 'last=2'")};
  for (const int hour : {3, 4, 5})
    all.push_back(BackupAtHour("a", hour, "keep: 'last=2' by_deployer: true"));
  EXPECT_THAT(Expired(all, {}), ElementsAre("a3"));
}

TEST(BackupHistory, ARecoveredClusterIgnoresLaterBackupsOfTheFormerCluster) {
  History all = {BackupAtHour("a", 1), BackupAtHour("a", 2),
                 BackupAtHour("g", 3, "kind: GENERATION generation: 1"), BackupAtHour("a", 4)};
  all[2].set_continues_until_ms(all[0].instant_ms());
  MarkOtherClusters(1, &all);
  EXPECT_EQ(NewestOf(GoodBackups(all), "a", "", true)->id(), "a1");
  all.push_back(BackupAtHour("a", 5, "generation: 1"));
  EXPECT_THAT(Expired(all, {}), ElementsAre("a1"));
  MarkOtherClusters(0, &all);
  EXPECT_EQ(NewestOf(GoodBackups(all), "a", "", true)->id(), "a4");
}

// Existing backups contain this encoding, so it must not change.
TEST(BackupFileList, KeepsItsEncodingAndSurvivesDamage) {
  std::string bytes;
  Encode(volumes::ListedFile{.depth = 2, .name = "a", .mode = 0100644, .size = 300, .links = 1},
         &bytes);
  EXPECT_EQ(base::EncodeHex(bytes), "020161a483020000ac0200000000000100000000");
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string damaged = bytes;
    damaged.replace(random() % bytes.size(), random() % 4, random() % 12,
                    static_cast<char>(random()));
    std::string_view rest = damaged;
    volumes::ListedFile file;
    if (!Decode(&rest, &file)) continue;
    std::string again;
    Encode(file, &again);
    EXPECT_LE(again.size(), damaged.size() - rest.size()) << seed;
  }
}

TEST(BackupRetention, RejectsEmptyOrInvalidRules) {
  EXPECT_EQ(Retention::Parse("Weekly=4, daily=7")->Text(), "daily=7 weekly=4");
  for (const char* text : {"", "7", "daily=0", "daily=", "daily=-1", "daily=7d", "days=7",
                           "last=1,last=2", "last=99999999999"})
    EXPECT_FALSE(Retention::Parse(text).ok()) << text;
}

TEST(BackupHistory, BackupsOfAnotherNodeMatchOnlyAVolumeWithOneCopy) {
  const History good = {BackupAtHour("a", 1, "node_id: 'n1'"),
                        BackupAtHour("a", 2, "node_id: 'n2' only_copy: false")};
  EXPECT_EQ(NewestOf(good, "a", "n3", true)->id(), "a1");
  EXPECT_EQ(NewestOf(good, "a", "n3", false), nullptr);
  EXPECT_EQ(NewestOf(good, "a", "n2", true)->id(), "a2");
}

TEST(BackupTags, KeepAnyNameAndSurviveDamage) {
  const Backup backup = BackupAtHour("/srv/a, \"b\"\n\\\xc3\xa4", 1);
  std::vector<std::string> tags = TagsOf(backup);
  EXPECT_THAT(tags, ::testing::Each(Not(HasSubstr(","))));
  tags.insert(tags.begin(), "of_a_later_release: 1");
  const std::string json =
      base::WriteJson(nlohmann::json::array({{{"tags", tags}, {"short_id", "1"}}}));
  EXPECT_EQ(ParseSnapshots(json)->at(0).name(), backup.name());
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string damaged = json;
    damaged.replace(random() % json.size(), random() % 4,
                    json.substr(random() % json.size(), random() % 9));
    if (const auto all = ParseSnapshots(damaged); all.ok()) {
      EXPECT_TRUE(Expired(*all, {}).empty()) << damaged;
    }
  }
}

TEST(BackupAccess, RunsNoOtherProgramAndShowsNoCredential) {
  for (const std::string text :
       {"address: 'rclone:x:'", "address: 'folder'", "address: 's3:host/bucket'",
        "address: 'sftp:host -oX=y:path'",
        "address: '/a' environment { key: 'RESTIC_PASSWORD_COMMAND' value: 'x' }"})
    EXPECT_FALSE(CheckAccess(FromText<api::RepositoryAccess>("key: 'k' " + text)).ok()) << text;
  const auto access =
      FromText<api::RepositoryAccess>("key: 'k' address: 'rest:https://me:hidden@host:8000/a'");
  EXPECT_TRUE(CheckAccess(access).ok());
  EXPECT_EQ(WithoutPassword(access.address()), "rest:https://me:***@host:8000/a");
  EXPECT_THAT(ResticError(access, "Fatal: cannot open " + access.address()).message(),
              Not(HasSubstr("hidden")));
}

TEST(BackupAccess, AnErrorInJsonIsUnwrapped) {
  EXPECT_EQ(ResticError({}, R"({"message_type":"exit_error","code":1,"message":"Fatal: no luck"})")
                .message(),
            "restic: Fatal: no luck");
}

TEST(BackupCheck, HasNoNetworkAndWritesOnlyToScratchVolumes) {
  const auto service = FromText<pb::ServiceSpec>(R"(
    annotations { name: 'db' labels { key: 'swarm.domain' value: 'a.test' } }
    endpoint { ports { target_port: 1 } }
    task { networks { target: 'n' } container {
      mounts { type: VOLUME source: 'data-{{.Task.Slot}}' target: '/data' }
      mounts { type: VOLUME source: 'other' target: '/other' }
      mounts { type: BIND source: '/var/run/docker.sock' target: '/socket' } } })");
  Items group(2);
  group[0].copy = FromText<api::LocalVolume>("volume { name: 'data-2' }");
  group[1].copy = FromText<api::LocalVolume>("volume { name: 'db.2.log' slot { target: '/log' } }");
  for (Item& item : group) item.users["db"] = nullptr;
  const pb::ServiceSpec spec = CheckSpecOf(service, group, {"s0", "s1"});
  std::vector<std::string> mounts;
  for (const pb::Mount& mount : spec.task().container().mounts())
    mounts.push_back(mount.source() + ":" + mount.target() + (mount.readonly() ? ":ro" : ""));
  EXPECT_THAT(mounts, ElementsAre("s0:/data", "other:/other:ro", "s1:/log"));
  EXPECT_FALSE(spec.has_endpoint() || spec.annotations().labels().contains("swarm.domain"));
  EXPECT_TRUE(spec.task().networks().empty());
  EXPECT_EQ(spec.task().container().labels().at("swarm.network-mode"), "none");
}

TEST(BackupCoverage, AReadOnlyFolderIsSavedOnlyIfItBelongsToAProject) {
  fakes::World world;
  world.AddService("web", 1, [](pb::Service& service) {
    service.mutable_spec()->MergeFrom(FromText<pb::ServiceSpec>(R"(
      annotations { labels { key: 'swarm.backup' value: 'true' }
                    labels { key: 'swarm.mount:site' value: 'n1:/shop/site' } }
      task { container { mounts { type: BIND source: '/shop/site' readonly: true }
                         mounts { type: BIND source: '/etc/ssl' readonly: true } } })"));
  });
  constexpr kit::Records<api::LocalVolume> kCopies(
      {.kind = volumes::kCopyKind, .prefix = "copy-", .description = "copies"});
  for (const std::string path : {"/shop/site", "/etc/ssl"}) {
    const auto copy = FromText<api::LocalVolume>(
        "node_id: 'n1' volume { kind: FOLDER preexisting: true name: '" + path + "' }");
    world.Write([&](Transaction& tx) { return kCopies.Put(tx, path.substr(1, 3), copy); });
  }
  std::map<std::string, std::string> not_covered;
  for (const Item& item : CoverageOf(*world.view(), {}, {}))
    not_covered[item.name()] = item.not_covered;
  EXPECT_EQ(not_covered.at("/shop/site"), "");
  EXPECT_THAT(not_covered.at("/etc/ssl"), HasSubstr("read-only folder"));
}

TEST(BackupCoverage, ADumpIsExtraIfItsServiceAlsoWritesASharedVolume) {
  fakes::World world;
  const auto add = [&world](const std::string& name, const std::string& spec) {
    world.AddService(name, 1, [&spec](pb::Service& service) {
      service.mutable_spec()->MergeFrom(FromText<pb::ServiceSpec>(spec));
    });
  };
  add("app", R"(annotations { labels { key: 'swarm.backup.dump' value: 'dump' } }
                task { container { mounts { type: VOLUME source: 'db' target: '/db' }
                                   mounts { type: VOLUME source: 'uploads' target: '/up' } } })");
  add("worker", "task { container { mounts { type: VOLUME source: 'db' target: '/db' } } }");
  constexpr kit::Records<api::LocalVolume> kCopies(
      {.kind = volumes::kCopyKind, .prefix = "copy-", .description = "copies"});
  for (const std::string name : {"db", "uploads"}) {
    const auto copy =
        FromText<api::LocalVolume>("node_id: 'n1' volume { path: '/v' name: '" + name + "' }");
    world.Write([&](Transaction& tx) { return kCopies.Put(tx, name, copy); });
  }
  std::vector<std::string> dumps;
  for (const Item& item : CoverageOf(*world.view(), {}, {})) {
    if (item.dumper) dumps.push_back(item.name());
  }
  EXPECT_THAT(dumps, ElementsAre("app.dump"));
}

TEST(BackupCoverage, AManagersFolderThatContainsTheRepositoryIsNotSaved) {
  fakes::World world;
  constexpr kit::Records<api::LocalVolume> kCopies(
      {.kind = volumes::kCopyKind, .prefix = "copy-", .description = "copies"});
  for (const std::string id : {"manager", "worker"}) {
    world.AddNode(id, [&id](pb::Node& node) {
      node.set_role(id == "manager" ? pb::MANAGER : pb::WORKER);
      (*node.mutable_description()->mutable_engine()->mutable_labels())["swarm.local-volumes"] =
          "1";
    });
    for (const std::string path : {"/sh", "/shop"}) {
      auto copy = FromText<api::LocalVolume>("node_id: '" + id + "' volume { kind: FOLDER }");
      copy.mutable_volume()->set_name(path);
      copy.mutable_volume()->set_path(path);
      world.Write([&](Transaction& tx) { return kCopies.Put(tx, id + path.substr(1), copy); });
    }
  }
  const auto settings = FromText<api::BackupSettings>("repository { address: '/shop//backups/' }");
  std::vector<std::string> not_covered;
  for (const Item& item : CoverageOf(*world.view(), settings, {})) {
    if (!item.not_covered.empty()) not_covered.push_back(item.copy.node_id() + item.name());
  }
  EXPECT_THAT(not_covered, ElementsAre("manager/shop"));
}

TEST(BackupRestore, WarnsOfAMigrationThatRanAfterTheBackup) {
  fakes::World world;
  for (const std::string stack : {"shop", "blog"}) {
    world.AddService(stack + "_migrate", 1, [&stack](pb::Service& job) {
      job.mutable_spec()->mutable_replicated_job();
      (*job.mutable_spec()->mutable_annotations()->mutable_labels())[access::kStackLabel] = stack;
      SetTimestamp(InstantOf(BackupAtHour("", 2)),
                   job.mutable_job_status()->mutable_last_execution());
    });
  }
  const auto target = FromText<api::LocalVolume>("stack: 'shop'");
  EXPECT_THAT(MigrationWarnings(*world.view(), {{BackupAtHour("shop_data", 1), target}}),
              ElementsAre(HasSubstr("`swarmctl service restart shop_migrate --wait`")));
  EXPECT_TRUE(MigrationWarnings(*world.view(), {{BackupAtHour("shop_data", 3), target}}).empty());
}

TEST(BackupProblems, AnOverdueBackupIsAProblemWithoutAnyFailure) {
  using std::chrono::hours;
  const WallTime midnight(std::chrono::days(20'000));
  auto settings = FromText<api::BackupSettings>("schedule: '0 3 * * *' zone: 'UTC'");
  SetTimestamp(midnight, settings.mutable_enabled_at());
  fakes::World world;
  world.Write([&settings](Transaction& tx) { return kSettings.Put(tx, kOnlyKey, settings); });
  std::vector<Problem> found;
  FindProblems(*world.view(), midnight + hours(5), &found);
  EXPECT_TRUE(found.empty());
  FindProblems(*world.view(), midnight + hours(7), &found);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].detail, "the cluster's state was never saved; try `swarmctl backup run`");
  EXPECT_EQ(found[0].since, midnight + hours(6));
}

}  // namespace
}  // namespace swarm::backup
