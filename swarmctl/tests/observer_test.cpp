// A service and its tasks, as reported by a manager.
#include "wait/observer.h"

#include <gmock/gmock.h>

#include <utility>

#include "fake_manager.h"
#include "objects.h"

namespace swarm::ctl {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ObserverTest : public testing::Test {
 protected:
  ObserverTest() {
    manager_->watches = {watch_};
    watch_->Tell(pb::WatchMessage());
    SetAnswer("GetService",
              Make<pb::GetServiceResponse>(R"(service { id: "s" meta { version { index: 5 } }
      spec_version { index: 5 } spec { task { container { image: "new" } } } })"));
    SetAnswer("ListNodes",
              Make<pb::ListNodesResponse>(R"(nodes { id: "n" status { state: DOWN } })"));
    SetAnswer("ListTasks", pb::ListTasksResponse());
  }
  template <class M>
  void SetAnswer(const std::string& method, M answer) {
    const Payload payload = Payload::Of(std::move(answer));
    manager_->answers[method] = [payload](const Payload&) { return payload; };
  }
  // Returns a task with the version `index`, made from the service's spec version `spec`.
  static std::string ATask(const std::string& id, int index, int spec = 5,
                           const std::string& more = "") {
    return "task { id: '" + id +
           "' service_id: 's' node_id: 'n' meta { version { index: " + std::to_string(index) +
           " } } spec_version { index: " + std::to_string(spec) + " } " + more + " }";
  }
  void Tell(const std::string& action, const std::string& object) {
    watch_->Tell(Make<pb::WatchMessage>("events { action: WATCH_ACTION_" + action + " object { " +
                                        object + " } }"));
  }
  // The ids of the tasks, and the versions that they have.
  std::map<std::string, std::uint64_t> Look() {
    seen_ = observer_.Look();
    std::map<std::string, std::uint64_t> out;
    if (!seen_.ok()) return out;
    for (const TaskPtr& task : (*seen_)->tasks) out[task->id] = task->version;
    return out;
  }
  std::vector<std::string> UpToDate() const {
    std::vector<std::string> out;
    for (const TaskPtr& task : (*seen_)->tasks) {
      if ((*seen_)->IsCurrent(*task)) out.push_back(task->id);
    }
    return out;
  }
  int TakeCallCount() {
    int out = 0;
    for (const auto& [name, count] : std::exchange(manager_->calls, {})) out += count;
    return out;
  }

  std::shared_ptr<FakeManager> manager_ = std::make_shared<FakeManager>();
  std::shared_ptr<LiveStream> watch_ = std::make_shared<LiveStream>();
  SteadyTime now_{Duration(0)};
  Client client_{
      [this] { return Result<std::shared_ptr<Channel>>(std::shared_ptr<Channel>(manager_)); }, {}};
  Observer observer_{client_, [this] { return now_; }, "s", false};
  Result<const Observation*> seen_{Status(Code::kUnknown, "not asked")};
};

TEST_F(ObserverTest, ListsOnceAndThenUsesWatch) {
  EXPECT_THAT(Look(), IsEmpty());
  EXPECT_TRUE(observer_.listens());
  EXPECT_GT(TakeCallCount(), 0);
  Tell("CREATE", ATask("a", 6));
  Tell("CREATE", ATask("b", 6));
  Tell("UPDATE", ATask("a", 7));
  using Tasks = std::map<std::string, std::uint64_t>;
  EXPECT_EQ(Look(), (Tasks{{"a", 7}, {"b", 6}}));
  Tell("REMOVE", ATask("a", 7));
  EXPECT_EQ(Look(), (Tasks{{"b", 6}}));
  Tell("UPDATE", ATask("b", 8));
  EXPECT_EQ(Look(), (Tasks{{"b", 8}}));
  EXPECT_EQ(TakeCallCount(), 0);
  const auto request = *Payload::FromBytes(watch_->request).As<pb::WatchRequest>();
  EXPECT_EQ(request->entries(0).filters(0).id(), "s");
  EXPECT_EQ(request->entries(1).filters(0).service_id(), "s");
}

// A follower's events may be older than the leader's answer to the list call.
TEST_F(ObserverTest, OutdatedWatchEventsAreIgnored) {
  SetAnswer("ListTasks",
            Make<pb::ListTasksResponse>(R"(tasks { id: "a" meta { version { index: 9 } } })"));
  Tell("UPDATE", ATask("a", 8));
  Tell("UPDATE", "service { id: 's' meta { version { index: 4 } } }");
  EXPECT_EQ(Look()["a"], 9u);
  EXPECT_EQ((*seen_)->service.meta().version().index(), 5u);
}

TEST_F(ObserverTest, KnowsWhichTasksMatchTheCurrentSpec) {
  Look();
  Tell("CREATE", ATask("old", 6, 4, "spec { container { image: 'old' } }"));
  Tell("CREATE", ATask("new", 6, 5, "spec { container { image: 'new' } }"));
  Look();
  EXPECT_THAT(UpToDate(), ElementsAre("new"));
  Tell("UPDATE", R"(service { id: "s" meta { version { index: 7 } } spec_version { index: 7 }
                    spec { task { container { image: "old" } } } })");
  Look();
  EXPECT_THAT(UpToDate(), ElementsAre("old")) << "the service was rolled back";
  Tell("UPDATE", R"(service { id: "s" meta { version { index: 8 } } spec_version { index: 8 }
                    spec { task { container { image: "old" }
                                  placement { constraints: "node.id == n" } } } })");
  Look();
  EXPECT_THAT(UpToDate(), ElementsAre("old")) << "its node meets the constraint";
}

TEST_F(ObserverTest, AsksForNodesOnlyWhileTasksAreToStop) {
  Look();
  TakeCallCount();
  Tell("CREATE", ATask("a", 6, 5, "status { state: RUNNING } desired_state: SHUTDOWN"));
  Look();
  EXPECT_TRUE((*seen_)->IsOnDownNode(*(*seen_)->tasks.at(0)));
  Look();
  EXPECT_EQ(TakeCallCount(), 1) << "the nodes are not listed on every poll";
  now_ += std::chrono::seconds(3);
  Look();
  EXPECT_EQ(TakeCallCount(), 1);
  Tell("UPDATE", ATask("a", 7, 5, "status { state: SHUTDOWN } desired_state: SHUTDOWN"));
  Look();
  EXPECT_THAT((*seen_)->nodes, IsEmpty());
  EXPECT_EQ(TakeCallCount(), 0);
}

TEST_F(ObserverTest, ListsAgainWhenTheWatchStreamEnds) {
  Look();
  watch_->End({Code::kCancelled, "context canceled"});
  const auto next = std::make_shared<LiveStream>();
  manager_->watches = {next};
  next->Tell(pb::WatchMessage());
  SetAnswer("ListTasks",
            Make<pb::ListTasksResponse>(R"(tasks { id: "a" meta { version { index: 9 } } })"));
  EXPECT_EQ(Look()["a"], 9u) << "the tasks were listed again";
  Look();
  EXPECT_TRUE(observer_.listens());
  watch_ = next;
  Tell("UPDATE", ATask("a", 10));
  EXPECT_EQ(Look()["a"], 10u);
}

TEST_F(ObserverTest, PollsEachTimeWithoutWatch) {
  manager_->watches.clear();
  Look();
  EXPECT_FALSE(observer_.listens());
  const int first = TakeCallCount();
  Look();
  EXPECT_EQ(TakeCallCount(), first);
}

TEST_F(ObserverTest, SaysWhenTheServiceIsGone) {
  Look();
  Tell("REMOVE", "service { id: 's' meta { version { index: 5 } } }");
  Look();
  EXPECT_EQ(seen_.status().code(), Code::kNotFound);
}

}  // namespace
}  // namespace swarm::ctl
