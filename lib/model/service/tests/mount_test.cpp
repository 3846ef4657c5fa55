#include "model/mount.h"

#include <gtest/gtest.h>

#include "model/paths.h"
#include "parse.h"

namespace swarm::model {
namespace {

using enum Mount::Kind;

std::string VolumeWith(const std::map<std::string, std::string>& options) {
  std::string text = "type: VOLUME source: 'v' volume_options { driver_config { name: 'local' ";
  for (const auto& [key, value] : options)
    text += fmt::format("options {{ key: '{}' value: '{}' }} ", key, value);
  return text + "} }";
}

TEST(MountTest, SaysWhetherAndWhereItHoldsData) {
  const struct {
    std::string text;
    Mount::Kind kind;
    bool holds, on_node;
    const char* key;
  } rows[] = {
      {"type: VOLUME source: 'db'", kVolume, true, true, "db"},
      {"type: VOLUME source: 'db' volume_options { subpath: 'a/' }", kVolume, true, true, "db/a"},
      {"type: VOLUME source: 'db.{{.Task.Slot}}'", kVolume, true, true, "db.{{.Task.Slot}}"},
      {"type: VOLUME", kAnonymous, true, false, ""},
      {VolumeWith({{"type", "nfs4"}}), kVolume, true, false, "v"},
      {VolumeWith({{"type", "ext4"}, {"device", "/dev/sdb"}}), kVolume, true, true, "v"},
      {VolumeWith({{"o", "ro,bind"}, {"device", "/srv//db/"}}), kVolume, true, true, "/srv/db"},
      {VolumeWith({{"o", "binding"}, {"device", "/srv/db"}}), kVolume, true, true, "v"},
      {"type: VOLUME source: 'v' volume_options { driver_config { name: 'ebs' } }", kVolume, true,
       false, "v"},
      {"type: BIND source: '/srv/x/../db/'", kFolder, true, true, "/srv/db"},
      {"type: BIND source: '/tmp/db'", kFolder, true, true, "/tmp/db"},
      {"type: BIND source: '/devices'", kFolder, true, true, "/devices"},
      {"type: BIND source: '/tmp/'", kFolder, false, false, ""},
      {"type: BIND source: '/run/app'", kFolder, false, false, ""},
      {"type: BIND source: '/var/run/docker.sock'", kFolder, false, false, ""},
      {"type: BIND source: '/srv/app.sock'", kFolder, false, false, ""},
      {"type: BIND source: '/dev/ttyUSB0'", kFolder, false, false, ""},
      {"type: BIND source: '/etc/localtime'", kFolder, false, false, ""},
      {"type: BIND source: '/var/lib'", kFolder, false, false, ""},
      {"type: BIND source: '/'", kFolder, false, false, ""},
      {"type: CLUSTER source: 'db'", kCluster, true, false, "cluster:db"},
      {"type: TMPFS", kMemory, false, false, ""},
      {"type: NPIPE source: 'p'", kOther, false, false, ""}};
  for (const auto& row : rows) {
    SCOPED_TRACE(row.text);
    auto spec = FromText<pb::Mount>(row.text);
    const Mount mount(spec);
    EXPECT_EQ(mount.kind(), row.kind);
    EXPECT_EQ(mount.HoldsData(), row.holds);
    EXPECT_EQ(mount.WritesData(), row.holds);
    EXPECT_EQ(mount.HoldsDataOnNode(), row.on_node);
    EXPECT_EQ(mount.DataKey(), row.key);
    spec.set_readonly(true);
    EXPECT_EQ(mount.HoldsData(), row.holds);
    EXPECT_FALSE(mount.WritesData());
  }
}

TEST(MountTest, KnowsTheStackThatDeclaresAVolume) {
  auto spec = FromText<pb::Mount>("type: VOLUME source: 'db'");
  EXPECT_EQ(Mount(spec).declaring_stack(), nullptr);
  SetStack("shop", spec.mutable_volume_options()->mutable_labels());
  ASSERT_NE(Mount(spec).declaring_stack(), nullptr);
  EXPECT_EQ(*Mount(spec).declaring_stack(), "shop");
}

TEST(PathsTest, CleansPaths) {
  const std::pair<const char*, const char*> rows[] = {
      {"", "/"},          {"/", "/"},       {"data", "/data"},       {"/data/", "/data"},
      {"//a//b", "/a/b"}, {"/a/.", "/a"},   {"/a/../data", "/data"}, {"/../..", "/"},
      {"/a/.b", "/a/.b"}, {"/a..", "/a.."}, {"/a/b/..", "/a"}};
  for (const auto& [written, clean] : rows) EXPECT_EQ(CleanPath(written), clean) << written;
}

}  // namespace
}  // namespace swarm::model
