// Tests task lists that are sent in parts, and the calls whose cost must not grow with the number
// of tasks.
#include "task_lists.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "api_fixture.h"
#include "base/long_lists.h"
#include "support/counting_store.h"
#include "swarmd/v1/task_lists.pb.h"

namespace swarm::controlapi {
namespace {

namespace own = ::swarmd::v1;

// A client that accepts a part only when the test calls `taken`.
class SlowReader final : public ServerStream {
 public:
  const CallContextPtr& context() const noexcept override { return context_; }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override { done(std::nullopt); }
  void Send(Payload part, Function<void(bool)> done) noexcept override {
    parts.push_back(part.Bytes());
    taken = std::move(done);
  }
  void Finish(Status status) noexcept override { end = std::move(status); }

  std::vector<std::string> parts;
  Function<void(bool)> taken;
  std::optional<Status> end;

 private:
  class Context final : public CallContext {
   public:
    const std::string& method() const noexcept override { return text_; }
    Listener listener() const noexcept override { return Listener::kLocal; }
    const std::optional<Identity>& caller() const noexcept override { return caller_; }
    const std::string& remote_address() const noexcept override { return text_; }
    const Metadata& metadata() const noexcept override { return metadata_; }
    std::optional<SteadyTime> deadline() const noexcept override { return std::nullopt; }
    void OnCancel(Function<void()>) noexcept override {}
    bool cancelled() const noexcept override { return false; }

   private:
    std::string text_;
    std::optional<Identity> caller_;
    Metadata metadata_;
  };

  const CallContextPtr context_ = std::make_shared<Context>();
};

class TaskListsTest : public ApiTest {
 protected:
  TaskListsTest() {
    for (const char* id : {"n0", "n1"}) {
      pb::Node node;
      node.set_id(id);
      Put(node);
    }
    // From now on the calls go to an API whose reads are counted.
    api_.Stop([] {});
    counted_api_.Start([](const Status& started) { EXPECT_TRUE(started.ok()) << started; });
    sim_.Settle();
  }
  ~TaskListsTest() override {
    counted_api_.Stop([] {});
    sim_.Settle();
  }

  // Stores tasks that alternate between two nodes. Their IDs are t1, t2 and so on.
  void Run(const std::string& service, int count) {
    Write([&, first = tasks_ + 1](Transaction& tx) {
      for (int i = first; i < first + count; ++i) {
        pb::Task task;
        task.set_id("t" + std::to_string(i));
        task.set_slot(static_cast<std::uint64_t>(i));
        task.set_service_id(service);
        task.set_node_id("n" + std::to_string(i % 2));
        task.set_desired_state(pb::RUNNING);
        task.mutable_status()->set_state(pb::RUNNING);
        task.mutable_status()->mutable_container()->set_container_id("c0de" + std::to_string(i) +
                                                                     "f");
        SWARM_RETURN_IF_ERROR(tx.CreateTask(std::make_shared<Task>(TaskFromProto(task))));
      }
      return Status::Ok();
    });
    tasks_ += count;
  }
  void Edit(const std::string& id, const std::function<void(Task&)>& edit) {
    Write([&](Transaction& tx) {
      auto task = std::make_shared<Task>(*tx.GetTask(id));
      edit(*task);
      return tx.UpdateTask(std::move(task));
    });
  }
  void SetNode(const std::string& id, pb::NodeStatus::State state) {
    Write([&](Transaction& tx) {
      auto node = std::make_shared<pb::Node>(*tx.Get<pb::Node>(id));
      node->mutable_status()->set_state(state);
      return tx.Update(std::move(node));
    });
  }

  own::GetTaskSummaryResponse Summary(std::uint32_t sample_size = 0) {
    own::GetTaskSummaryRequest request;
    request.set_nodes(true);
    request.set_sample_size(sample_size);
    return Call<own::GetTaskSummaryResponse>("/swarmd.v1.TaskLists/GetTaskSummary", request)
        .value();
  }
  Result<pb::ListTasksResponse> OfContainer(const std::string& prefix) {
    own::ListTasksOfContainerRequest request;
    request.set_id_prefix(prefix);
    return Call<pb::ListTasksResponse>("/swarmd.v1.TaskLists/ListTasksOfContainer", request);
  }

  Result<Payload> Whole(bool reads_parts) {
    Result<Payload> out = Status(Code::kUnknown, "no answer");
    lists_.Answer(store_.Read(), all_, reads_parts,
                  [&out](Result<Payload> list) { out = std::move(list); });
    sim_.Settle();
    return out;
  }
  std::shared_ptr<SlowReader> Open(bool with_size = false) {
    auto reader = std::make_shared<SlowReader>();
    lists_.Send(store_.Read(), all_, with_size, reader);
    sim_.Settle();
    return reader;
  }
  void Take(SlowReader& reader, bool there = true) {
    std::exchange(reader.taken, nullptr)(there);
    sim_.Settle();
  }

  int tasks_ = 0;
  test::CountingStore counting_{store_};
  ControlApi counted_api_{
      router_, std::make_shared<Backend>(counting_, &members_, machine_.runtime(), "self")};
  const TaskLists::Request all_ = std::make_shared<pb::ListTasksRequest>();
  TaskLists lists_{machine_.runtime(),
                   {.short_tasks = 10, .part_bytes = 200, .waiting_tasks = 150}};
};

TEST_F(TaskListsTest, OnlyALongListIsReferredToParts) {
  Run("web", 10);
  EXPECT_TRUE(Whole(true).ok());
  Run("web", 1);
  EXPECT_TRUE(base::IsReferralToParts(Whole(true).status()));
  EXPECT_EQ(Whole(false)->As<pb::ListTasksResponse>().value()->tasks_size(), 11);
}

TEST_F(TaskListsTest, PartsAreEncodedOnDemandFromOneSnapshot) {
  Run("web", 100);
  const std::string whole = Whole(false)->Bytes();
  const auto reader = Open(true);
  Edit("t99", [](Task& task) { task.status.state = pb::FAILED; });
  ASSERT_EQ(reader->parts.size(), 1U);
  own::TaskListPart first;
  ASSERT_TRUE(first.ParseFromString(reader->parts[0]));
  EXPECT_EQ(first.following_bytes(), whole.size());
  std::string joined;
  for (Take(*reader); !reader->end; Take(*reader)) {
    EXPECT_LT(reader->parts.back().size(), 400U);
    joined += reader->parts.back();
  }
  EXPECT_TRUE(reader->end->ok());
  EXPECT_EQ(joined, whole);
}

TEST_F(TaskListsTest, ReadersThatStopOrLeaveMakeRoomForOthers) {
  Run("web", 100);
  const auto stopped = Open();
  EXPECT_EQ(Open()->end.value_or(Status()).code(), Code::kResourceExhausted);
  sim_.RunFor(std::chrono::seconds(61));
  EXPECT_EQ(stopped->end.value_or(Status()).code(), Code::kDeadlineExceeded);
  const auto leaving = Open();
  ASSERT_FALSE(leaving->end);
  Take(*leaving, false);
  EXPECT_FALSE(Open()->end);
}

TEST_F(TaskListsTest, TheCostOfCountsAndSamplesDoesNotGrowWithTheTasks) {
  const auto cost = [this] {
    counting_.TakeCount();
    pb::ListServiceStatusesRequest request;
    request.add_services("web");
    EXPECT_TRUE(Call<pb::ListServiceStatusesResponse>("ListServiceStatuses", request).ok());
    EXPECT_EQ(Summary().services_size(), 1);
    EXPECT_EQ(OfContainer("c0de7f")->tasks_size(), 1);
    EXPECT_EQ(counting_.TakeCount(), 0U);
    EXPECT_EQ(Summary(10).sample_size(), 10);
    return counting_.TakeCount();
  };
  Run("web", 20);
  EXPECT_EQ(cost(), 10U);
  for (int i = 0; i < 5; ++i) Run("web", 100);
  EXPECT_EQ(cost(), 10U);
}

TEST_F(TaskListsTest, TasksOnADownNodeDoNotCountAsRunning) {
  Run("web", 10);
  SetNode("n0", pb::NodeStatus::DOWN);
  EXPECT_EQ(Summary().services(0).running(), 5U);
  EXPECT_EQ(Summary().services(0).tasks(), 10U);
  EXPECT_EQ(Summary().nodes_size(), 1);
  Edit("t2", [](Task& task) { task.status.state = pb::FAILED; });
  SetNode("n0", pb::NodeStatus::READY);
  EXPECT_EQ(Summary().services(0).running(), 9U);
  EXPECT_EQ(Summary().nodes(0).running(), 4U);
  Write([](Transaction& tx) { return tx.Remove<pb::Node>("n1"); });
  EXPECT_EQ(Summary().services(0).running(), 4U);
}

TEST_F(TaskListsTest, ASampleHasFailedTasksAndSomeTasksOfEachService) {
  Run("big", 90);
  Run("small", 2);
  Edit("t77", [](Task& task) { task.status.state = pb::REJECTED; });
  const own::GetTaskSummaryResponse summary = Summary(10);
  EXPECT_EQ(summary.sample(0).id(), "t77");
  EXPECT_EQ(std::ranges::count(summary.sample(), "small", &pb::Task::service_id), 2);
  EXPECT_EQ(summary.sample_size(), 10);
  EXPECT_EQ(Summary(92).sample_size(), 92);
}

TEST_F(TaskListsTest, FindsTheTaskOfAContainer) {
  Run("web", 12);
  EXPECT_EQ(OfContainer("c0de1")->tasks_size(), 4);
  Edit("t12", [](Task& task) {
    task.status.container = std::make_shared<TaskContainerStatus>(TaskContainerStatus{"sim-t12"});
  });
  EXPECT_EQ(OfContainer("c0de1")->tasks_size(), 3);
  EXPECT_EQ(OfContainer("sim-t1")->tasks_size(), 1);
  EXPECT_EQ(OfContainer("c0d").status().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace swarm::controlapi
