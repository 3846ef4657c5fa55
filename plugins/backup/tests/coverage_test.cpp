// Tests which mounts a backup covers under which labels.
#include "coverage.h"

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "fakes/world.h"
#include "kit/records.h"
#include "volumes/stored_copies.h"

namespace swarm::backup {
namespace {

using LabelValues = std::map<std::string, std::string>;

// A mount of the service "app", and the record of its data on a node, in protobuf's text format.
struct MountedData {
  const char* mount;
  const char* copy = nullptr;
};

constexpr MountedData kNamedData{"type: VOLUME source: 'a'", "volume { name: 'a' path: '/v' }"};
constexpr MountedData kReadData{"type: VOLUME source: 'a' readonly: true", kNamedData.copy};
constexpr MountedData kAnonymousData{
    "type: VOLUME",
    "volume { name: 'app.1.data' path: '/v' slot { target: '/data' } } claims { service: 'app' }"};
constexpr MountedData kTemplatedData{"type: VOLUME source: 'a-{{.Task.Slot}}'",
                                     "volume { name: 'a-1' path: '/v' } claims { service: 'app' }"};
constexpr MountedData kBoundData{
    kNamedData.mount, "volume { name: 'a' path: '/srv' options { key: 'o' value: 'bind' } }"};
constexpr MountedData kShareData{
    kNamedData.mount, "volume { name: 'a' path: '/v' options { key: 'type' value: 'nfs' } }"};
constexpr MountedData kCreatedFolder{"type: BIND source: '/srv/a/'",
                                     "volume { name: '/srv/a' path: '/srv/a' }"};
constexpr MountedData kMachineFolder{
    kCreatedFolder.mount,
    "volume { name: '/srv/a' path: '/srv/a' preexisting: true } claims { service: 'app' }"};
constexpr MountedData kReadFolder{"type: BIND source: '/srv/a' readonly: true",
                                  "volume { name: '/srv/a' path: '/srv/a' preexisting: true }"};

void FillApp(const MountedData& data, const LabelValues& labels, pb::ServiceSpec* spec) {
  spec->mutable_annotations()->mutable_labels()->insert(labels.begin(), labels.end());
  pb::Mount* mount = spec->mutable_task()->mutable_container()->add_mounts();
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(data.mount, mount));
  mount->set_target("/data");
}

// The last item is the cluster's state.
Items CoverageOfApp(const MountedData& data, const LabelValues& labels) {
  fakes::World world;
  world.AddService("app", 1,
                   [&](pb::Service& service) { FillApp(data, labels, service.mutable_spec()); });
  if (data.copy != nullptr) {
    constexpr kit::Records<api::LocalVolume> kCopies(
        {.kind = volumes::kCopyKind, .prefix = "copy-", .description = "copies"});
    api::LocalVolume copy;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(data.copy, &copy));
    copy.set_node_id("n1");
    world.Write([&](Transaction& tx) { return kCopies.Put(tx, "a", copy); });
  }
  return CoverageOf(*world.view(), {}, {});
}

TEST(BackupCoverage, FollowsTheKindOfMountAndTheLabels) {
  const LabelValues on = {{"swarm.backup", "true"}};
  const LabelValues off = {{"swarm.backup", "false"}};
  const LabelValues disposable = {{"swarm.volumes", "disposable"}};
  const struct {
    MountedData data;
    LabelValues labels;
    std::string not_covered;
  } rows[] = {
      {kNamedData, {}, ""},
      {kNamedData, off, "leaves it out"},
      {kNamedData, disposable, "is disposable"},
      {kNamedData, {{"swarm.volumes", "disposable"}, {"swarm.backup", "true"}}, ""},
      // An invalid label counts as absent.
      {kNamedData, {{"swarm.backup", "no"}}, ""},
      {kNamedData, {{"swarm.volumes", "cache"}}, ""},
      {kReadData, {}, ""},
      {kReadData, off, "leaves it out"},
      {kAnonymousData, {}, ""},
      {kAnonymousData, disposable, "is disposable"},
      {kTemplatedData, {}, ""},
      {kTemplatedData, off, "leaves it out"},
      {kBoundData, {}, ""},
      {kShareData, on, "only tasks see its files"},
      {kShareData, {{"swarm.backup.dump", "dump"}}, ""},
      {kCreatedFolder, {}, ""},
      {kMachineFolder, {}, "add the label swarm.backup=true"},
      {kMachineFolder, on, ""},
      {kReadFolder, on, "read-only folder"},
      // No node has reported these.
      {{kNamedData.mount}, {}, "no node has reported it yet"},
      {{kCreatedFolder.mount}, {}, "no node has reported it yet"},
      {{kReadFolder.mount}, on, "read-only folder"},
      {{"type: VOLUME source: 'a' volume_options { driver_config { name: 'other' } }"},
       on,
       "only tasks see its files"},
      {{"type: BIND source: '/var/run/docker.sock'"}, on, "part of the system"},
      {{"type: CLUSTER source: 'a'"}, on, "cluster volume"},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(fmt::format("row {}: {}", &row - rows, row.data.mount));
    const Items items = CoverageOfApp(row.data, row.labels);
    ASSERT_EQ(items.size(), 2U);
    EXPECT_TRUE(items[0].users.contains("app"));
    EXPECT_EQ(items[0].not_covered.empty(), row.not_covered.empty()) << items[0].not_covered;
    EXPECT_THAT(items[0].not_covered, testing::HasSubstr(row.not_covered));
  }
  EXPECT_EQ(CoverageOfApp({"type: TMPFS"}, on).size(), 1U);
}

TEST(BackupPolicy, NamesAnInvalidLabel) {
  const struct {
    LabelValues labels;
    std::string error;
  } rows[] = {
      {{{"swarm.backup.schedule", "0 * * * *"}, {"swarm.backup.keep", "daily=7"}}, ""},
      {{{"swarm.backup.dump", "dump"}, {"swarm.backup.dump-path", "/data/"}}, ""},
      {{{"swarm.backup", "yes"}}, "use true or false"},
      {{{"swarm.backup.schedule", "often"}}, "label swarm.backup.schedule"},
      {{{"swarm.backup.keep", "7"}}, "label swarm.backup.keep"},
      {{{"swarm.backup.kep", "daily=7"}}, "is unknown"},
      {{{"swarm.backup.dump", ""}}, "give it a value"},
      {{{"swarm.backup.dump-path", "/data"}}, "no effect without swarm.backup.dump"},
      {{{"swarm.backup.dump", "dump"}, {"swarm.backup.dump-path", "/other"}}, "name the path"},
      {{{"swarm.backup.max-pause", "0s"}}, "use more than 0"},
      {{{"swarm.backup.max-pause", "11m"}}, "at most 10m"},
      {{{"swarm.backup.check-timeout", "2h"}}, "at most 1h"},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(&row - rows);
    pb::ServiceSpec spec;
    FillApp(kNamedData, row.labels, &spec);
    const Status error = PolicyOf(spec).error;
    EXPECT_EQ(error.ok(), row.error.empty()) << error.message();
    EXPECT_THAT(error.message(), testing::HasSubstr(row.error));
  }
}

}  // namespace
}  // namespace swarm::backup
