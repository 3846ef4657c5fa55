// Tests what each kind of mount means for placement and for the rule against second writers.
#include <fmt/core.h>
#include <google/protobuf/text_format.h>

#include <string>
#include <vector>

#include "second_writers.h"
#include "volume_world.h"

namespace swarm::local_volumes {
namespace {

using MountKindsTest = LocalVolumesTest;

// These return a mount in protobuf's text format.
std::string VolumeText(const std::string& name, const std::string& options = "") {
  return fmt::format("type: VOLUME source: '{}' volume_options {{ {} }}", name, options);
}
std::string FolderText(const std::string& path) { return "type: BIND source: '" + path + "'"; }
std::string BoundText(const std::string& name, const std::string& path) {
  return VolumeText(name,
                    "driver_config { options { key: 'o' value: 'bind' } "
                    "options { key: 'device' value: '" +
                        path + "' } }");
}
std::string TypedText(const std::string& name, const std::string& type) {
  return VolumeText(name, "driver_config { options { key: 'type' value: '" + type + "' } }");
}
std::string ReadOnly(const std::string& mount) { return mount + " readonly: true"; }

Edit WithMount(const std::string& text, const std::string& policy = "") {
  return [=](pb::ServiceSpec& spec) {
    pb::Mount* mount = spec.mutable_task()->mutable_container()->add_mounts();
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, mount)) << text;
    mount->set_target("/data");
    if (!policy.empty()) WithLabel("swarm.volumes", policy)(spec);
  };
}

ServicePtr ShopService(const std::string& name, const Edit& edit) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name("shop_" + name);
  model::SetStack("shop", spec.mutable_annotations()->mutable_labels());
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_container()->set_image("app");
  edit(spec);
  return ServiceWith(spec, name);
}

TEST_F(MountKindsTest, OnlyDataOnALocalDiskBindsASlotToItsNode) {
  const struct {
    std::string mount;
    const char* name = "";  // "" if the leader keeps no record under the mount's source
    bool binds = false;
    bool needs_content = false;
  } rows[] = {
      {VolumeText("data"), "data", true},
      {ReadOnly(VolumeText("data")), "data", true},
      {BoundText("data", "/srv/data"), "data", true},
      {TypedText("data", "ext4"), "data", true},
      {TypedText("data", "nfs4"), "data"},
      {TypedText("data", "tmpfs"), "data"},
      {VolumeText("data", "driver_config { name: 'other' }"), "data"},
      {VolumeText("data-{{.Task.Slot}}"), "data-1", true},
      {VolumeText("data{{.Task.ID}}"), "data"},
      {VolumeText("data-{{.Node.ID}}")},
      {VolumeText("data-{{.Unknown}}")},
      {VolumeText("")},
      {FolderText("/srv//data/"), "/srv/data", true},
      {FolderText("/srv/data") + " bind_options { createmountpoint: true }", "/srv/data", true,
       true},
      {ReadOnly(FolderText("/srv/data")), "/srv/data", false, true},
      {FolderText("/var/run/docker.sock")},
      {FolderText("/proc")},
      {FolderText("/tmp/")},
      {FolderText("/")},
      {"type: CLUSTER source: 'data'"},
      {"type: TMPFS"},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(row.mount);
    const ServicePtr service = ShopService("app", WithMount(row.mount));
    const std::vector<VolumeMount> mounts = MountsOf(service);
    ASSERT_EQ(mounts.empty(), *row.name == '\0');
    if (mounts.empty()) continue;
    EXPECT_EQ(mounts[0].name, row.name);
    EXPECT_EQ(mounts[0].binds_to_node, row.binds);
    EXPECT_EQ(mounts[0].needs_content, row.needs_content);
  }
}

TEST_F(MountKindsTest, APathOfTheProjectNeedsNoRecordOfItsContent) {
  const ServicePtr service = ShopService("app", [](pb::ServiceSpec& spec) {
    WithMount(ReadOnly(FolderText("/shop/site")))(spec);
    WithLabel("swarm.mount:site", "n1:/shop/site")(spec);
  });
  EXPECT_FALSE(MountsOf(service).at(0).needs_content);
}

TEST_F(MountKindsTest, ATaskLeavesAFailedNodeOnlyIfItLosesNoData) {
  const struct {
    const char* service;
    std::string mount;
    const char* policy;
    bool leaves;
  } rows[] = {
      {"named", VolumeText("a"), "", false},
      {"reader", ReadOnly(VolumeText("b")), "", false},
      {"bound", BoundText("c", "/srv/c"), "", false},
      {"template", VolumeText("d-{{.Task.Slot}}"), "", false},
      {"shared", VolumeText("e"), "shared", false},
      {"exclusive", VolumeText("f"), "exclusive", false},
      {"disposable", VolumeText("g"), "disposable", true},
      {"share", TypedText("h", "nfs"), "", true},
      {"pertask", VolumeText("i-{{.Task.ID}}"), "", true},
      {"system", FolderText("/proc"), "", true},
      {"memory", "type: TMPFS", "", true},
  };
  for (const auto& row : rows) AddOnN1(row.service, {}, WithMount(row.mount, row.policy));
  SetState("n1", pb::NodeStatus::DOWN);
  for (const auto& row : rows) {
    const NodeIds places = Spread(row.service);
    EXPECT_EQ(places.contains("n2") || places.contains("n3"), row.leaves) << row.service;
  }
}

TEST_F(MountKindsTest, TwoServicesOverlapIfTheyWriteToTheSameFiles) {
  const struct {
    std::string one;
    std::string other;
    bool overlap;
  } rows[] = {
      {VolumeText("data"), VolumeText("data"), true},
      {VolumeText("data"), VolumeText("other"), false},
      {VolumeText("data"), ReadOnly(VolumeText("data")), false},
      {VolumeText("data", "subpath: 'a'"), VolumeText("data", "subpath: 'a/'"), true},
      {VolumeText("data", "subpath: 'a'"), VolumeText("data", "subpath: 'b'"), false},
      {TypedText("data", "nfs"), TypedText("data", "nfs"), true},
      {BoundText("a", "/srv/data"), BoundText("b", "/srv/data/"), true},
      {BoundText("a", "/srv/data"), FolderText("/srv/data"), true},
      {FolderText("/srv/data"), FolderText("/srv//data/"), true},
      {FolderText("/srv/data"), ReadOnly(FolderText("/srv/data")), false},
      {FolderText("/run/docker.sock"), FolderText("/run/docker.sock"), false},
      {VolumeText(""), VolumeText(""), false},
      {VolumeText("{{.Service.Name}}"), VolumeText("{{.Service.Name}}"), false},
      // The scheduler enforces the sharing mode of a cluster volume.
      {"type: CLUSTER source: 'data'", "type: CLUSTER source: 'data'", false},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(row.one + " and " + row.other);
    const ServicePtr one = ShopService("one", WithMount(row.one));
    const ServicePtr other = ShopService("other", WithMount(row.other));
    EXPECT_EQ(!NewOverlaps(*world_.view(), one, nullptr, {other}).empty(), row.overlap);
    EXPECT_EQ(!NewOverlaps(*world_.view(), other, nullptr, {one}).empty(), row.overlap);
    EXPECT_TRUE(NewOverlaps(*world_.view(), one, &one->spec(), {other}).empty());
  }
}

TEST_F(MountKindsTest, ThePoliciesAndTheIntentDecideWhetherATwinIsRefused) {
  const struct {
    const char* policy;
    const char* policy_of_other;
    Intent intent;
    std::string refusal;
  } rows[] = {
      {"", "", Intent::kUnknown, "seems to replace"},
      {"", "", Intent::kLeftOut, "seems to replace"},
      {"", "", Intent::kInSameFiles, ""},
      {"shared", "", Intent::kUnknown, ""},
      {"", "shared", Intent::kUnknown, ""},
      {"disposable", "", Intent::kUnknown, ""},
      {"", "disposable", Intent::kUnknown, "seems to replace"},
      {"exclusive", "", Intent::kInSameFiles, "exclusive forbids"},
      {"shared", "exclusive", Intent::kInSameFiles, "exclusive forbids"},
  };
  for (const auto& row : rows) {
    SCOPED_TRACE(&row - rows);
    const auto overlaps = NewOverlaps(
        *world_.view(), ShopService("one", WithMount(VolumeText("data"), row.policy)), nullptr,
        {ShopService("other", WithMount(VolumeText("data"), row.policy_of_other))});
    const std::string why = WhyRefused(*world_.view(), overlaps.at(0), row.intent);
    EXPECT_EQ(why.empty(), row.refusal.empty()) << why;
    EXPECT_THAT(why, HasSubstr(row.refusal));
  }
}

}  // namespace
}  // namespace swarm::local_volumes
