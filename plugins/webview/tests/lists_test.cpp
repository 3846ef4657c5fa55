#include "lists.h"

#include <gtest/gtest.h>

#include "fakes/reference_store.h"
#include "swarm/simulation.h"

namespace swarm::webview {
namespace {

class ListsTest : public testing::Test {
 protected:
  ListsTest() {
    simulation_.Settle();
    subscription_ =
        store_.Watch({}, *loop_, [this](const CommitPtr& commit) { tally_.Apply(*commit); });
    Write([](Transaction& tx) {
      for (const char* name : {"web", "API", "<b>db</b>"}) {
        auto service = std::make_shared<pb::Service>();
        service->set_id(name);
        service->mutable_spec()->mutable_annotations()->set_name(name);
        service->mutable_spec()->mutable_replicated()->set_replicas(3);
        SWARM_RETURN_IF_ERROR(tx.Create(std::move(service)));
      }
      for (int i = 1; i <= 5; ++i) {
        SWARM_RETURN_IF_ERROR(tx.CreateTask(NewTask(i, i < 4 ? pb::RUNNING : pb::PENDING)));
      }
      return Status::Ok();
    });
  }

  static std::shared_ptr<Task> NewTask(int slot, pb::TaskState state) {
    auto task = std::make_shared<Task>();
    task->id = "t" + std::to_string(slot);
    task->slot = static_cast<std::uint64_t>(slot);
    task->service_id = "web";
    task->node_id = state == pb::RUNNING ? "n1" : "";
    task->spec = std::make_shared<pb::TaskSpec>();
    task->service_annotations = std::make_shared<pb::Annotations>();
    task->desired_state = pb::RUNNING;
    task->status.state = state;
    return task;
  }
  void Write(TransactionFn fn) {
    bool good = false;
    store_.writer()->Update(std::move(fn), [&](const Result<Index>& done) { good = done.ok(); });
    simulation_.Settle();
    ASSERT_TRUE(good);
  }

  Simulation simulation_{1};
  Runtime& runtime_ = simulation_.AddMachine("manager").runtime();
  fakes::ReferenceStore store_{runtime_};
  const std::unique_ptr<Loop> loop_ = runtime_.NewLoop("test", LoopKind::kShared);
  Tally tally_;
  std::unique_ptr<Subscription> subscription_;
};

TEST_F(ListsTest, ATallyThatFollowsEqualsOneThatBeginsAnew) {
  Write([](Transaction& tx) {
    auto failed = std::make_shared<Task>(*tx.GetTask("t1"));
    failed->status.state = pb::FAILED;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(failed)));
    auto stopping = std::make_shared<Task>(*tx.GetTask("t2"));
    stopping->desired_state = pb::SHUTDOWN;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(stopping)));
    return tx.Delete(Table::kTask, "t5");
  });
  Tally anew;
  anew.Begin(*store_.Read());
  for (const Tally* tally : {&tally_, &anew}) {
    EXPECT_EQ(tally->OfService("web").running, 1U);
    EXPECT_EQ(tally->OfService("web").waiting, 1U);
    EXPECT_EQ(tally->OfNode("n1").running, 1U);
    EXPECT_EQ(tally->OfService("API").running, 0U);
  }
  EXPECT_EQ(tally_.states(), anew.states());
}

TEST_F(ListsTest, ShowsOnePartOfAListAtATime) {
  const Json services = Services(*store_.Read(), tally_, {.search = "", .offset = 1, .limit = 1});
  EXPECT_EQ(services["total"], 3);
  ASSERT_EQ(services["items"].size(), 1U);
  EXPECT_EQ(services["items"][0]["name"], "API");
  const Json jobless = Services(*store_.Read(), tally_, {.search = "", .offset = 0, .limit = 1});
  EXPECT_EQ(jobless["items"][0]["name"], "<b>db</b>");
  const Json found = Services(*store_.Read(), tally_, {.search = "we", .offset = 0, .limit = 9});
  EXPECT_EQ(found["total"], 1);
  EXPECT_EQ(found["items"][0]["running"], 3);
  EXPECT_EQ(found["items"][0]["waiting"], 2);
  const Json beyond = Tasks(*store_.Read(), By::Service("web"), {.search = "", .offset = 99});
  EXPECT_EQ(beyond["total"], 5);
  EXPECT_TRUE(beyond["items"].empty());
}

TEST_F(ListsTest, WrongNumbersAreRefused) {
  http::ServerRequest request;
  request.query = {{"limit", "ten"}};
  EXPECT_EQ(RangeOf(request).status().message(), "limit is not a number");
  request.query = {{"limit", "999999"}};
  EXPECT_LE(RangeOf(request)->limit, 200U);
}

}  // namespace
}  // namespace swarm::webview
