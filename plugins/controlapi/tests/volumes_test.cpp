// The answers that clients, above all Docker Engines, must get about cluster volumes.
#include <gtest/gtest.h>

#include "api_fixture.h"

namespace swarm::controlapi {
namespace {

class VolumesTest : public ApiTest {
 protected:
  // Stores a volume as a Docker Engine would.
  void AddVolume(const std::string& name, const std::string& group, const std::string& driver) {
    pb::Volume volume;
    volume.set_id(name + "-id");
    volume.mutable_spec()->mutable_annotations()->set_name(name);
    volume.mutable_spec()->set_group(group);
    volume.mutable_spec()->mutable_driver()->set_name(driver);
    Put(volume);
  }
  Result<pb::GetVolumeResponse> Get(const std::string& id) {
    pb::GetVolumeRequest request;
    request.set_volume_id(id);
    return Call<pb::GetVolumeResponse>("GetVolume", request);
  }
  std::vector<std::string> Names(const pb::ListVolumesRequest& request) {
    const auto found = Call<pb::ListVolumesResponse>("ListVolumes", request);
    EXPECT_TRUE(found.ok()) << found.status();
    std::vector<std::string> names;
    if (found.ok()) {
      for (const auto& v : found->volumes()) names.push_back(v.spec().annotations().name());
    }
    return names;
  }
  Status Remove(const std::string& id, bool force) {
    pb::RemoveVolumeRequest request;
    request.set_volume_id(id);
    request.set_force(force);
    return Call<pb::RemoveVolumeResponse>("RemoveVolume", request).status();
  }
};

// A Docker Engine that is a manager makes these calls for every local volume. `docker compose up`
// creates a volume only after "not found", and `docker volume rm --force` tolerates no other error.
TEST_F(VolumesTest, AnUnknownVolumeIsNotFound) {
  const Status missing(Code::kNotFound, "volume data not found");
  EXPECT_EQ(Get("data").status(), missing);
  EXPECT_EQ(Remove("data", true), missing);
  EXPECT_EQ(Remove("data", false), missing);
  pb::ListVolumesRequest by_name;
  by_name.mutable_filters()->add_names("data");
  EXPECT_TRUE(Names(by_name).empty());
  pb::ListVolumesRequest by_id;
  by_id.mutable_filters()->add_id_prefixes("data");
  EXPECT_TRUE(Names(by_id).empty());
  EXPECT_TRUE(Names({}).empty());
}

TEST_F(VolumesTest, ShowsWhatEnginesHaveStored) {
  AddVolume("first", "fast", "csi-a");
  AddVolume("second", "fast", "csi-b");
  AddVolume("third", "slow", "csi-b");
  ASSERT_TRUE(Get("first-id").ok());
  EXPECT_EQ(Get("first-id")->volume().spec().annotations().name(), "first");
  EXPECT_EQ(Names({}).size(), 3u);
  pb::ListVolumesRequest request;
  request.mutable_filters()->add_groups("fast");
  EXPECT_EQ(Names(request), (std::vector<std::string>{"first", "second"}));
  request.mutable_filters()->add_drivers("csi-b");
  EXPECT_EQ(Names(request), (std::vector<std::string>{"second"}));
  request.mutable_filters()->add_name_prefixes("th");
  EXPECT_TRUE(Names(request).empty());
}

TEST_F(VolumesTest, CreatesAVolumeOnlyFromACompleteSpec) {
  pb::CreateVolumeRequest request;
  const auto refusal = [&] {
    return Call<pb::CreateVolumeResponse>("CreateVolume", request).status();
  };
  EXPECT_EQ(refusal(), Status(Code::kInvalidArgument, "spec must not be nil"));
  pb::VolumeSpec& spec = *request.mutable_spec();
  EXPECT_EQ(refusal(), Status(Code::kInvalidArgument, "driver must be specified"));
  spec.mutable_driver()->set_name("csi-a");
  EXPECT_EQ(refusal(), Status(Code::kInvalidArgument, "meta: name must be provided"));
  spec.mutable_annotations()->set_name("data");
  EXPECT_EQ(refusal(), Status(Code::kInvalidArgument, "AccessMode must not be nil"));
  spec.mutable_access_mode();
  EXPECT_EQ(refusal().message(),
            "Volume AccessMode must specify either Mount or Block access type");
  spec.mutable_access_mode()->mutable_mount();
  spec.add_secrets()->set_secret("s1");
  EXPECT_EQ(refusal(),
            Status(Code::kInvalidArgument, "secret not found: s1", Cause::kMissingSecretOrConfig));
  spec.add_secrets()->set_secret("s2");
  EXPECT_EQ(refusal().message(), "secrets not found: s1, s2");
  spec.clear_secrets();
  const auto created = Call<pb::CreateVolumeResponse>("CreateVolume", request);
  ASSERT_TRUE(created.ok()) << created.status();
  EXPECT_TRUE(created->volume().has_meta());
  EXPECT_EQ(Get(created->volume().id())->volume().spec().driver().name(), "csi-a");
  EXPECT_EQ(refusal(), Status(Code::kUnknown, "name conflicts with an existing object"));
}

TEST_F(VolumesTest, UpdatesLabelsAndAvailabilityOnly) {
  AddVolume("data", "fast", "csi-a");
  pb::UpdateVolumeRequest request;
  const auto refusal = [&] {
    return Call<pb::UpdateVolumeResponse>("UpdateVolume", request).status().message();
  };
  EXPECT_EQ(refusal(), "VolumeID must not be empty");
  request.set_volume_id("none");
  EXPECT_EQ(refusal(), "Spec must not be empty");
  request.mutable_spec();
  EXPECT_EQ(refusal(), "VolumeVersion must not be empty");
  request.mutable_volume_version();
  EXPECT_EQ(refusal(), "volume none not found");
  request.set_volume_id("data-id");
  EXPECT_EQ(refusal(), "Name cannot be updated");
  const pb::Volume stored = Get("data-id")->volume();
  const auto change = [&](auto edit) {
    *request.mutable_spec() = stored.spec();
    edit(*request.mutable_spec());
    return refusal();
  };
  EXPECT_EQ(change([](auto& s) { s.set_group("slow"); }), "Group cannot be updated");
  EXPECT_EQ(change([](auto& s) { s.mutable_accessibilityrequirements(); }),
            "AccessibilityRequirements cannot be updated");
  EXPECT_EQ(change([](auto& s) { s.mutable_driver()->set_name("b"); }), "Driver cannot be updated");
  EXPECT_EQ(change([](auto& s) { s.mutable_access_mode(); }), "AccessMode cannot be updated");
  EXPECT_EQ(change([](auto& s) { s.add_secrets(); }), "Secrets cannot be updated");
  EXPECT_EQ(change([](auto& s) { s.mutable_capacity_range(); }), "CapacityRange cannot be updated");
  *request.mutable_volume_version() = stored.meta().version();
  EXPECT_EQ(change([](auto& s) {
              s.set_availability(pb::VolumeSpec::DRAIN);
              (*s.mutable_annotations()->mutable_labels())["a"] = "b";
            }),
            "");
  const pb::VolumeSpec updated = Get("data-id")->volume().spec();
  EXPECT_EQ(updated.availability(), pb::VolumeSpec::DRAIN);
  EXPECT_EQ(updated.annotations().labels().at("a"), "b");
  EXPECT_NE(refusal().find("update out of sequence"), std::string::npos)
      << "the request's version is stale";
}

TEST_F(VolumesTest, RemovesOnlyWhatIsUnused) {
  AddVolume("data", "", "csi-a");
  EXPECT_TRUE(Remove("data-id", false).ok());
  EXPECT_TRUE(Get("data-id")->volume().pending_delete())
      << "the storage is deleted before the object";
  pb::Volume used;
  used.set_id("used-id");
  used.mutable_spec()->mutable_annotations()->set_name("used");
  used.mutable_spec()->mutable_driver();
  used.add_publish_status()->set_node_id("n1");
  Put(used);
  EXPECT_EQ(Remove("used-id", false),
            Status(Code::kFailedPrecondition, "volume is still in use", Cause::kInUse));
  EXPECT_FALSE(Get("used-id")->volume().pending_delete());
  EXPECT_TRUE(Remove("used-id", true).ok());
  EXPECT_EQ(Get("used-id").status().code(), Code::kNotFound);
}

TEST_F(VolumesTest, ChangesNothingBesideAManagerThatDoesNotKnowVolumes) {
  AddVolume("data", "", "csi-a");
  pb::Node old;
  old.set_id("old-id");
  old.set_role(pb::MANAGER);
  old.mutable_description()->set_hostname("old");
  old.mutable_description()->mutable_engine()->set_engine_version("20.10.24");
  Put(old);
  pb::CreateVolumeRequest request;
  request.mutable_spec()->mutable_annotations()->set_name("new");
  request.mutable_spec()->mutable_driver()->set_name("csi-a");
  request.mutable_spec()->mutable_access_mode()->mutable_mount();
  for (const Status& refused : {Call<pb::CreateVolumeResponse>("CreateVolume", request).status(),
                                Remove("data-id", false), Remove("data-id", true)}) {
    EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
    EXPECT_NE(refused.message().find("old (old-id) is a Docker Engine 20.10.24"), std::string::npos)
        << refused;
  }
  EXPECT_EQ(Remove("none", true), Status(Code::kNotFound, "volume none not found"));
}

TEST_F(VolumesTest, ASecretStaysWhileAVolumeNamesIt) {
  pb::Secret secret;
  secret.set_id("key-id");
  secret.mutable_spec()->mutable_annotations()->set_name("key");
  Put(secret);
  pb::Volume volume;
  volume.set_id("data-id");
  volume.mutable_spec()->mutable_annotations()->set_name("data");
  volume.mutable_spec()->mutable_driver();
  volume.mutable_spec()->add_secrets()->set_secret("key-id");
  Put(volume);
  pb::RemoveSecretRequest request;
  request.set_secret_id("key-id");
  const auto remove = [&] {
    return Call<pb::RemoveSecretResponse>("RemoveSecret", request).status();
  };
  const Status in_use(Code::kInvalidArgument,
                      "secret 'key' is in use by the cluster volume data; remove the volume first",
                      Cause::kInUse);
  EXPECT_EQ(remove(), in_use);
  ASSERT_TRUE(Remove("data-id", false).ok());
  EXPECT_EQ(remove(), in_use) << "its storage is still to be deleted";
  ASSERT_TRUE(Remove("data-id", true).ok());
  EXPECT_EQ(remove(), Status::Ok());
}

}  // namespace
}  // namespace swarm::controlapi
