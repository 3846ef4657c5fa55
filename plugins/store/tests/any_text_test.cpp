// Docker Engines put error texts of any encoding into tasks, and their managers store them
// unchanged. The store must do the same. Otherwise managers would diverge, and a snapshot with such
// a task could not be read.
#include <gtest/gtest.h>

#include <string>

#include "fakes/memory_consensus.h"
#include "store_impl.h"
#include "swarm/simulation.h"
#include "swarmkit/v1/raft.pb.h"
#include "swarmkit/v1/snapshot.pb.h"

namespace swarm::store {
namespace {

constexpr char kLatin1[] = "failed to copy files: write /data/caf\xe9: no space left on device";

class AnyTextTest : public testing::Test {
 protected:
  ~AnyTextTest() override {
    consensus_.Stop();
    store_.Stop();
  }

  static pb::Task Rejected() {
    pb::Task task;
    task.set_id("t1");
    task.mutable_meta()->mutable_version();
    task.mutable_spec();
    task.mutable_service_annotations();
    task.mutable_status()->set_state(pb::REJECTED);
    task.mutable_status()->set_err(kLatin1);
    (*task.mutable_annotations()->mutable_labels())["n\xf6"] = "j\xe4";
    return task;
  }
  void ExpectKept() {
    const TaskPtr task = store_.Read()->GetTask("t1");
    ASSERT_TRUE(task);
    EXPECT_EQ(task->status.err, kLatin1);
    EXPECT_EQ(TaskToProto(*task).annotations().labels().at("n\xf6"), "j\xe4");
  }

  Simulation sim_{1};
  Machine& machine_{sim_.AddMachine("m")};
  fakes::MemoryConsensus consensus_{machine_.runtime()};
  StoreImpl store_{machine_.runtime(), consensus_, Logger()};
};

TEST_F(AnyTextTest, AnEntryWithInvalidUtf8IsAppliedWhole) {
  pb::InternalRaftRequest request;
  for (const bool task : {true, false}) {
    auto& action = *request.add_action();
    action.set_action(pb::STORE_ACTION_CREATE);
    if (task) *action.mutable_task() = Rejected();
    if (!task) action.mutable_node()->set_id("n1");
  }
  consensus_.CommitForeign(request.SerializeAsString());
  sim_.Settle();
  ExpectKept();
  EXPECT_TRUE(store_.Read()->Get<pb::Node>("n1")) << "the same entry's other changes";
}

TEST_F(AnyTextTest, ASnapshotPreservesInvalidUtf8) {
  pb::StoreSnapshot snapshot;
  *snapshot.add_tasks() = Rejected();
  const std::string bytes = snapshot.SerializeAsString();
  consensus_.Restore({Index(10), bytes});
  sim_.Settle();
  ExpectKept();
  StoreImage image;
  store_.Capture([&](Result<StoreImage> r) { image = *std::move(r); });
  sim_.Settle();
  EXPECT_EQ(image.data, bytes);
}

}  // namespace
}  // namespace swarm::store
