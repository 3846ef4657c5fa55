// swarmctl volume, against a manager that answers from a table.
#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"

namespace swarm::ctl {
namespace {

constexpr const char* kVolume = R"(
  id: "bmf2mbxd9jrek4vk4t1flww0h"
  meta { version { index: 7 } }
  spec {
    annotations { name: "data" labels { key: "tier" value: "gold" } }
    group: "fast"
    driver { name: "folders" options { key: "pool" value: "p1" } }
    access_mode { mount {} }
  }
  volume_info { volume_id: "storage-data" capacity_bytes: 10737418240 }
  publish_status { node_id: "n1" message: "error publishing volume: no cable" }
)";

class VolumeCommandTest : public CommandTest {
 protected:
  VolumeCommandTest() {
    pb::GetVolumeResponse got;
    *got.mutable_volume() = Make<pb::Volume>(kVolume);
    Answer("GetVolume", got);
    pb::ListVolumesResponse listed;
    *listed.add_volumes() = got.volume();
    Answer("ListVolumes", listed);
    Answer("CreateVolume", pb::CreateVolumeResponse());
    Answer("UpdateVolume", pb::UpdateVolumeResponse());
    Answer("RemoveVolume", pb::RemoveVolumeResponse());
  }
};

TEST_F(VolumeCommandTest, ShowsVolumes) {
  EXPECT_EQ(Run({"volume", "ls"}).out,
            "ID                         Name  Group  Driver   Availability  State\n"
            "--                         ----  -----  ------   ------------  -----\n"
            "bmf2mbxd9jrek4vk4t1flww0h  data  fast   folders  active        in use\n");
  EXPECT_EQ(Run({"volume", "inspect", "data"}).out,
            R"(ID                  : bmf2mbxd9jrek4vk4t1flww0h
Name                : data
Labels              
  tier              : gold
Group               : fast
Driver              : folders
Options             
  pool              : p1
Scope               : single
Sharing             : none
Type                : mount
Availability        : active
State               : in use
Capacity            : 10 GiB
Nodes               
  n1                : PENDING_PUBLISH (error publishing volume: no cable)
)");
}

TEST_F(VolumeCommandTest, CreatesAVolume) {
  pb::ListSecretsResponse secrets;
  *secrets.add_secrets() = Make<pb::Secret>(R"(id: "s1" spec { annotations { name: "key" } })");
  Answer("ListSecrets", secrets);
  const Outcome outcome = Run({"volume",
                               "create",
                               "data",
                               "-d",
                               "folders",
                               "--opt",
                               "pool=p1,a=b",
                               "--group",
                               "fast",
                               "--scope",
                               "multi",
                               "--sharing",
                               "onewriter",
                               "--fs-type",
                               "ext4",
                               "--size",
                               "10g",
                               "--size-limit",
                               "20g",
                               "--secret",
                               "password=key",
                               "--required-place",
                               "zone=z1,rack=r1",
                               "--required-place",
                               "zone=z2"});
  ASSERT_EQ(outcome.exit_code, 0) << outcome.err;
  const auto spec = Request<pb::CreateVolumeRequest>("CreateVolume").spec();
  EXPECT_EQ(spec.annotations().name(), "data");
  EXPECT_EQ(spec.driver().name(), "folders");
  EXPECT_EQ(spec.driver().options().size(), 2U);
  EXPECT_EQ(spec.access_mode().scope(), pb::VolumeAccessMode::MULTI_NODE);
  EXPECT_EQ(spec.access_mode().sharing(), pb::VolumeAccessMode::ONE_WRITER);
  EXPECT_EQ(spec.access_mode().mount().fs_type(), "ext4");
  EXPECT_EQ(spec.capacity_range().required_bytes(), std::int64_t{10} << 30);
  EXPECT_EQ(spec.capacity_range().limit_bytes(), std::int64_t{20} << 30);
  EXPECT_EQ(spec.secrets(0).key(), "password");
  EXPECT_EQ(spec.secrets(0).secret(), "s1");
  ASSERT_EQ(spec.accessibilityrequirements().requisite_size(), 2);
  EXPECT_EQ(spec.accessibilityrequirements().requisite(0).segments().at("rack"), "r1");
}

TEST_F(VolumeCommandTest, SaysWhatIsWrongWithAVolume) {
  const auto error = [this](std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"volume", "create"});
    return Run(std::move(arguments)).err;
  };
  using testing::HasSubstr;
  EXPECT_THAT(error({"-d", "x"}), HasSubstr("volume name missing"));
  EXPECT_THAT(error({"data", "--size", "1g"}), HasSubstr("--driver is required"));
  EXPECT_THAT(error({"data", "-d", "x", "--scope", "all"}),
              HasSubstr("--scope must be one of: multi, single"));
  EXPECT_THAT(error({"data", "-d", "x", "--block", "--fs-type", "ext4"}),
              HasSubstr("do not apply to --block"));
  EXPECT_THAT(error({"data", "-d", "x", "--size", "big"}), HasSubstr("--size: "));
}

TEST_F(VolumeCommandTest, DrainsAndRemovesAVolume) {
  ASSERT_EQ(Run({"volume", "update", "data", "--availability", "drain"}).exit_code, 0);
  const auto request = Request<pb::UpdateVolumeRequest>("UpdateVolume");
  EXPECT_EQ(request.volume_version().index(), 7U);
  EXPECT_EQ(request.spec().availability(), pb::VolumeSpec::DRAIN);
  EXPECT_EQ(request.spec().annotations().labels().at("tier"), "gold")
      << "the other fields are unchanged";
  EXPECT_NE(Run({"volume", "update", "data"}).exit_code, 0);

  EXPECT_EQ(Run({"volume", "rm", "-f", "data"}).out, "data\n");
  EXPECT_TRUE(Request<pb::RemoveVolumeRequest>("RemoveVolume").force());
  Refuse("RemoveVolume", {Code::kFailedPrecondition, "volume is still in use"});
  EXPECT_THAT(Run({"volume", "rm", "data"}).err, testing::HasSubstr("--availability drain data"));
}

}  // namespace
}  // namespace swarm::ctl
