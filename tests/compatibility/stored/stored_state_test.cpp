// Tests that this release reads the same objects from the state folders of earlier releases. See
// README.md.
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <map>

#include "conditions/cluster_notes.h"
#include "log_keys.h"
#include "mesh/ports.h"
#include "migration.h"
#include "pki/text_keys.h"
#include "raft_consensus.h"
#include "runtime/production.h"
#include "store_impl.h"
#include "support/process.h"
#include "swarmkit/v1/snapshot.pb.h"

namespace swarm::test {
namespace {

namespace pb = ::docker::swarmkit::v1;

// The expected objects come from JSON lists that were saved from the control API with each folder.
// Normalise clears the fields in which those lists differ from the stored objects.
template <class Object>
void Normalise(Object&) {}
void Normalise(pb::Node& node) { node.clear_manager_status(); }
void Normalise(pb::Secret& secret) { secret.mutable_spec()->clear_data(); }
// The update of this service ended after its list was made.
void Normalise(pb::Service& service) {
  if (service.spec().annotations().name() != "shop_app") return;
  service.mutable_meta()->clear_version();
  service.mutable_meta()->clear_updated_at();
  service.clear_update_status();
}

// Removes the objects that the saved list leaves out, and returns how many there were.
template <class Object, class Predicate>
int Remove(google::protobuf::RepeatedPtrField<Object>& all, Predicate unlisted) {
  const int before = all.size();
  all.erase(std::remove_if(all.begin(), all.end(), unlisted), all.end());
  return before - all.size();
}

template <class Object>
void ExpectObjects(const std::string& file, const google::protobuf::RepeatedPtrField<Object>& all) {
  google::protobuf::ListValue list;
  ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(ReadText(file), &list).ok()) << file;
  ASSERT_GT(list.values_size(), 0) << file;
  EXPECT_EQ(all.size(), list.values_size()) << file;
  for (const google::protobuf::Value& value : list.values()) {
    std::string json;
    Object expected;
    ASSERT_TRUE(google::protobuf::util::MessageToJsonString(value, &json).ok());
    ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(json, &expected).ok()) << json;
    Normalise(expected);
    bool found = false;
    for (Object object : all) {
      if (object.id() != expected.id()) continue;
      found = true;
      Normalise(object);
      std::string difference;
      google::protobuf::util::MessageDifferencer differencer;
      differencer.ReportDifferencesToString(&difference);
      EXPECT_TRUE(differencer.Compare(expected, object)) << file << ": " << difference;
    }
    EXPECT_TRUE(found) << file << " has " << expected.id();
  }
}

class StoredStateTest : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    // Only root can unpack the layers of images, so this takes just the log and its keys.
    const Finished unpacked =
        Execute({"tar", "--extract", "--file", Stored(".tar.xz"), "--directory", folder_ / "",
                 "--strip-components=1", "--wildcards", "*/raft", "*/certificates"});
    ASSERT_EQ(unpacked.code, 0) << unpacked.err;
  }

  // The parameter is the release's version and the folder's name, as in "0.2.0/raft".
  static std::string version() { return std::filesystem::path(GetParam()).parent_path(); }
  static std::string name() { return std::filesystem::path(GetParam()).filename(); }
  std::string Stored(const std::string& ending) const {
    return SourceDirectory() + "/tests/compatibility/stored/" + GetParam() + ending;
  }
  // From 0.2.0 on, all state folders of a release share one set of lists, without a list of tasks.
  static bool HasOwnLists() { return version().starts_with("0.1.0"); }
  // Whether a task has written data before the rule against writers from other stacks.
  static bool HasLenientWriter() { return version() >= "0.2.0" && version() < "0.5.0"; }
  std::string List(const std::string& kind) const {
    if (HasOwnLists()) return Stored("." + kind + ".json");
    return SourceDirectory() + "/tests/compatibility/stored/" + version() + "/" + kind + ".json";
  }

  Result<LogKeys> ReadKeys() {
    std::string kek;
    if (name() == "locked") {
      std::string text = ReadText(Stored(".key"));
      text.erase(text.find_last_not_of('\n') + 1);
      SWARM_ASSIGN_OR_RETURN(kek, pki::ParseUnlockKey(text));
    }
    SWARM_ASSIGN_OR_RETURN(
        const pki::KeyFile file,
        pki::KeyFile::Parse(ReadText(folder_ / "certificates/swarm-node.key"), kek));
    return ca::ReadLogKeys(file, kek);
  }

  // Starts consensus and the store on the folder, and returns all objects after the migration.
  Result<pb::StoreSnapshot> Read() {
    SWARM_ASSIGN_OR_RETURN(const LogKeys keys, ReadKeys());
    raft::MemberOptions options;
    options.log.storage.directory = folder_ / "raft";
    options.log.storage.key = keys.current;
    options.log.storage.pending_key = keys.pending;
    options.log.force_new_cluster = name() == "group";  // the other managers are absent
    const std::unique_ptr<Runtime> runtime = MakeRuntime();
    raft::RaftConsensus consensus(*runtime, options, Logger(), {},
                                  [](const Status& why) { ADD_FAILURE() << why; });
    store::StoreImpl store(*runtime, consensus, Logger());
    std::promise<Status> started;
    consensus.Start([&](Status status) { started.set_value(std::move(status)); });
    SWARM_RETURN_IF_ERROR(started.get_future().get());
    if (!Eventually([&] { return store.CurrentWriter().ok(); })) {
      return Status(Code::kDeadlineExceeded, "it does not lead");
    }
    std::promise<Status> migrated;
    ca::Migrate(store.Read(), **store.CurrentWriter(), Logger(),
                [&](Status status) { migrated.set_value(std::move(status)); });
    SWARM_RETURN_IF_ERROR(migrated.get_future().get());
    std::promise<Result<StoreImage>> captured;
    store.Capture([&](Result<StoreImage> image) { captured.set_value(std::move(image)); });
    SWARM_ASSIGN_OR_RETURN(const StoreImage image, captured.get_future().get());
    std::promise<void> stopped;
    consensus.Stop([&] { stopped.set_value(); });
    stopped.get_future().get();
    store.Stop();
    pb::StoreSnapshot objects;
    if (!objects.ParseFromString(image.data)) return Status(Code::kDataLoss, "not a snapshot");
    return objects;
  }

  const TemporaryFolder folder_;
};

TEST_P(StoredStateTest, HoldsTheSameObjects) {
  Result<pb::StoreSnapshot> objects = Read();
  ASSERT_TRUE(objects.ok()) << objects.status();
  ASSERT_EQ(objects->clusters_size(), 1);
  // None of these clusters ran processes, so the migration changes no service and no task.
  EXPECT_TRUE(conditions::IsMigrated(objects->clusters(0)));
  const auto lenient = [](const pb::Resource& one) {
    return one.kind() == "swarmd.lenient-writer";
  };
  EXPECT_EQ(Remove(*objects->mutable_resources(), lenient) > 0, HasLenientWriter());
  if (version() == "0.1.0-2") {
    const auto replaced = [](const pb::Task& task) { return task.desired_state() == pb::SHUTDOWN; };
    const auto schedule = [](const pb::Resource& one) { return one.kind() == "swarm.schedule"; };
    EXPECT_EQ(Remove(*objects->mutable_tasks(), replaced), 1);
    EXPECT_EQ(Remove(*objects->mutable_resources(), schedule), 1);
    ExpectObjects(List("volume"), objects->volumes());
    ExpectObjects(List("engine"), objects->resources());
  }
  if (!HasOwnLists() && version() != "0.2.0") {
    // Clients see neither the secrets of plugins nor the port to which a domain leads.
    const std::map<std::string, int> ports = {{"0.3.0", 30093}, {"0.4.0", 30580}, {"0.5.0", 31151}};
    const auto internal = [](const pb::Secret& secret) { return secret.internal(); };
    EXPECT_EQ(Remove(*objects->mutable_secrets(), internal), version() == "0.3.0" ? 2 : 5);
    for (pb::Service& service : *objects->mutable_services()) {
      if (service.spec().annotations().name() != "shop_web") continue;
      EXPECT_EQ(mesh::MeshPortOf(service, 80), ports.at(version()));
      pb::Endpoint::GetReflection()->MutableUnknownFields(service.mutable_endpoint())->Clear();
    }
  }
  ExpectObjects(List("service"), objects->services());
  if (HasOwnLists()) {
    ExpectObjects(List("task"), objects->tasks());
  } else {
    EXPECT_EQ(objects->tasks_size(), 3);
  }
  ExpectObjects(List("node"), objects->nodes());
  ExpectObjects(List("network"), objects->networks());
  ExpectObjects(List("secret"), objects->secrets());
  ExpectObjects(List("config"), objects->configs());
}

std::string CaseName(const testing::TestParamInfo<const char*>& info) {
  return std::filesystem::path(info.param).filename();
}

INSTANTIATE_TEST_SUITE_P(FirstRelease, StoredStateTest,
                         testing::Values("0.1.0-1/alone", "0.1.0-1/group", "0.1.0-1/locked"),
                         CaseName);
INSTANTIATE_TEST_SUITE_P(SecondRelease, StoredStateTest,
                         testing::Values("0.1.0-2/plain", "0.1.0-2/locked"), CaseName);
INSTANTIATE_TEST_SUITE_P(ThirdRelease, StoredStateTest, testing::Values("0.2.0/raft"), CaseName);
INSTANTIATE_TEST_SUITE_P(FourthRelease, StoredStateTest, testing::Values("0.3.0/raft"), CaseName);
INSTANTIATE_TEST_SUITE_P(FifthRelease, StoredStateTest, testing::Values("0.4.0/raft"), CaseName);
INSTANTIATE_TEST_SUITE_P(SixthRelease, StoredStateTest, testing::Values("0.5.0/raft"), CaseName);

}  // namespace
}  // namespace swarm::test
