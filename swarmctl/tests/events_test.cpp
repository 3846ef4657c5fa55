// `events` and `top`, with managers that report changes and others that do not.
#include "manager/feed.h"

#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmd/v1/task_lists.pb.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;
using testing::Not;

class EventsTest : public CommandTest {
 protected:
  // Lets the command run until it has polled this many times.
  void EndAfter(int polls) {
    paused_ = [this, polls, count = 0]() mutable {
      if (between_polls_) between_polls_();
      return ++count < polls;
    };
  }
  static pb::WatchMessage Scaled() {
    return Make<pb::WatchMessage>(R"(events { action: WATCH_ACTION_UPDATE
      object { service { id: "s" spec { annotations { name: "web" } replicated { replicas: 3 } }
                         meta { updated_at { seconds: 9990 } } } }
      old_object { service { id: "s" spec { replicated { replicas: 1 } } } } })");
  }

  std::shared_ptr<LiveStream> watch_ = std::make_shared<LiveStream>();
  std::function<void()> between_polls_;
};

TEST_F(EventsTest, ShowsWhatTheManagerReports) {
  watch_->Tell(pb::WatchMessage());
  watch_->Tell(Scaled());
  manager_->watches = {watch_};
  EndAfter(1);
  const Outcome outcome = Run({"events"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_EQ(outcome.out,
            "1970-01-01T02:46:30Z service update s (name=web, replicas.new=3, replicas.old=1)\n");
  EXPECT_TRUE(manager_->calls.empty()) << "the Watch stream makes other calls unnecessary";
}

TEST_F(EventsTest, FiltersAndFormatsEvents) {
  const auto shown = [this](std::vector<std::string> flags) {
    watch_ = std::make_shared<LiveStream>();
    watch_->Tell(pb::WatchMessage());
    watch_->Tell(Scaled());
    manager_->watches = {watch_};
    EndAfter(1);
    flags.insert(flags.begin(), "events");
    const Outcome outcome = Run(flags);
    return outcome.out + outcome.err;
  };
  const std::string format = "--format={{.Type}} {{.Actor.Attributes.name}}";
  EXPECT_EQ(shown({format, "-f", "service=web", "-f", "event=update"}), "service web\n");
  EXPECT_EQ(shown({format, "-f", "service=api"}), "");
  EXPECT_EQ(shown({format, "-f", "type=node", "-f", "type=service"}), "service web\n");
  EXPECT_THAT(shown({"--format", "json"}),
              HasSubstr(R"("Actor":{"Attributes":{"name":"web","replicas.new":"3")"));
  EXPECT_THAT(shown({"--filter", "color=red"}), HasSubstr("unknown filter \"color\""));
  EXPECT_THAT(shown({"--since", "soon"}), HasSubstr("Error: --since must be a time"));
}

TEST_F(EventsTest, FiltersByTheKeysOfTheProject) {
  files_["compose.yaml"] = "{name: shop, services: {web: {image: a}}}";
  watch_->Tell(pb::WatchMessage());
  for (const char* name : {"shop_web", "blog_web"}) {
    pb::WatchMessage message = Scaled();
    pb::Service& service = *message.mutable_events(0)->mutable_object()->mutable_service();
    service.mutable_spec()->mutable_annotations()->set_name(name);
    watch_->Tell(message);
  }
  manager_->watches = {watch_};
  EndAfter(1);
  EXPECT_EQ(Run({"events", "-f", "service=web", "--format={{.Actor.Attributes.name}}"}).out,
            "shop_web\n");
}

// The manager's log has no previous versions. For a removed object, it has only the ID, and no
// time.
TEST_F(EventsTest, SinceReplaysPastEvents) {
  watch_->Tell(Make<pb::WatchMessage>(R"(
    events { action: WATCH_ACTION_CREATE object { service { id: "s" spec {
      annotations { name: "web" } replicated { replicas: 1 } }
      meta { updated_at { seconds: 5000 } } } } })"));
  auto scaled = Scaled();
  scaled.mutable_events(0)->clear_old_object();
  watch_->Tell(scaled);
  watch_->Tell(Make<pb::WatchMessage>(
      R"(events { action: WATCH_ACTION_REMOVE object { service { id: "s" } } })"));
  watch_->Tell(pb::WatchMessage());
  manager_->watches = {watch_};
  EXPECT_EQ(Run({"events", "--since", "10m", "--until", "0s"}).out,
            "1970-01-01T02:46:30Z service update s (name=web, replicas.new=3, replicas.old=1)\n"
            "1970-01-01T02:46:30Z service remove s (name=web)\n");
}

TEST_F(EventsTest, PollsAManagerWithoutWatch) {
  Answer("ListNodes", pb::ListNodesResponse());
  Answer("ListTasks", pb::ListTasksResponse());
  Answer("ListNetworks", pb::ListNetworksResponse());
  Answer("ListSecrets", pb::ListSecretsResponse());
  Answer("ListConfigs", pb::ListConfigsResponse());
  Refuse("ListVolumes", {Code::kUnimplemented, "unknown method ListVolumes"});
  const std::string service = "id: 's' spec { annotations { name: 'web' } replicated { replicas: ";
  Answer("ListServices", Make<pb::ListServicesResponse>("services { " + service +
                                                        "1 } } meta { version { index: 1 } } }"));
  between_polls_ = [&, step = 0]() mutable {
    if (++step == 1) {
      Answer("ListServices",
             Make<pb::ListServicesResponse>("services { " + service +
                                            "3 } } meta { version { index: 2 } } }"));
    } else {
      Answer("ListServices", pb::ListServicesResponse());
    }
  };
  EndAfter(3);
  const std::string out = Run({"events"}).out;
  EXPECT_THAT(out, HasSubstr("service update s (name=web, replicas.new=3, replicas.old=1)\n"));
  EXPECT_THAT(out, HasSubstr("service remove s (name=web)\n"));
  EXPECT_THAT(out, Not(HasSubstr("create"))) << "the service existed before the command began";
}

// A screen that types the given keys, and records what was drawn.
class FakeScreen final : public FullScreen {
 public:
  // Time passes on `clock` until a key comes.
  FakeScreen(const std::vector<std::string>& keys, std::vector<std::string>* seen, Size size,
             SteadyTime* clock)
      : keys_(keys.begin(), keys.end()), seen_(seen), size_(size), clock_(clock) {}
  Size size() const override { return size_; }
  void Draw(const std::vector<std::string>& lines) override {
    EXPECT_EQ(lines.size(), size_.rows);
    std::string all;
    for (const std::string& line : lines) all += line + "\n";
    seen_->push_back(all);
  }
  std::optional<std::string> Keys(Duration patience) override {
    *clock_ += patience;
    if (keys_.empty()) return std::nullopt;
    const std::string next = keys_.front();
    keys_.pop_front();
    return next;
  }

 private:
  std::deque<std::string> keys_;
  std::vector<std::string>* const seen_;
  const Size size_;
  SteadyTime* const clock_;
};

class TopTest : public EventsTest {
 protected:
  void SetUp() override {
    Answer("ListNodes", Make<pb::ListNodesResponse>(R"(
      nodes { id: "n1" description { hostname: "alpha" } status { state: READY }
              manager_status { leader: true } }
      nodes { id: "n2" description { hostname: "beta" } status { state: DOWN } })"));
    Answer("ListServices", Make<pb::ListServicesResponse>(R"(
      services { id: "s" spec { annotations { name: "web" } replicated { replicas: 11 } } })"));
    pb::ListTasksResponse tasks;
    for (int slot = 1; slot <= 11; ++slot) {
      *tasks.add_tasks() = Make<pb::Task>(
          "id: 't" + std::to_string(slot) + "' slot: " + std::to_string(slot) +
          " service_id: 's' node_id: 'n1' service_annotations { name: 'web' } desired_state: "
          "RUNNING status { state: " +
          (slot == 10 ? "REJECTED err: 'no image'" : "RUNNING") + " timestamp { seconds: 9940 } }");
    }
    Answer("ListTasks", tasks);
  }
  // Returns what the screen showed before each key, and at the end.
  std::vector<std::string> Typed(const std::vector<std::string>& keys, FullScreen::Size size) {
    std::vector<std::string> seen;
    full_screen_ = [&] { return std::make_unique<FakeScreen>(keys, &seen, size, &steady_); };
    const Outcome outcome = Run({"top"});
    EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
    EXPECT_EQ(outcome.out, "");
    return seen;
  }
};

TEST_F(TopTest, ShowsTheViewThatWasChosen) {
  const auto seen = Typed({"\t", "3", "ss", "\x1b[A\x1b[B", "q"}, {24, 80});
  ASSERT_EQ(seen.size(), 5U);
  EXPECT_THAT(seen[0], HasSubstr("2 nodes, 1 down; 1 service; 10 tasks running\n"));
  EXPECT_THAT(seen[0], HasSubstr("web.10  REJECTED  1 minute ago  alpha  no image\n"));
  EXPECT_THAT(seen[1], HasSubstr("alpha"));
  EXPECT_THAT(seen[1], HasSubstr("LEADER"));
  EXPECT_LT(seen[2].find("web.9 "), seen[2].find("web.10 "));
}

TEST_F(TopTest, SortsAndScrolls) {
  const auto seen = Typed({"r", "rs", "sr", "G", "k"}, {8, 80});
  ASSERT_EQ(seen.size(), 6U);
  EXPECT_THAT(seen[0], HasSubstr("web.4 "));
  EXPECT_THAT(seen[0], Not(HasSubstr("web.5 "))) << "only four rows fit";
  EXPECT_THAT(seen[1], HasSubstr("web.11 ")) << "the order is reversed";
  EXPECT_THAT(seen[4], HasSubstr("Since ^"));
}

TEST_F(TopTest, FollowsWhatTheManagerReports) {
  watch_->Tell(pb::WatchMessage());
  manager_->watches = {watch_};
  std::vector<std::string> seen;
  full_screen_ = [&] {
    watch_->Tell(Make<pb::WatchMessage>(R"(events { action: WATCH_ACTION_REMOVE
      object { service { id: "s" } } })"));
    return std::make_unique<FakeScreen>(std::vector<std::string>{"", "q"}, &seen,
                                        FullScreen::Size{24, 80}, &steady_);
  };
  EXPECT_EQ(Run({"top"}).exit_code, 0);
  ASSERT_EQ(seen.size(), 2U);
  EXPECT_THAT(seen[0], HasSubstr("1 service;"));
  EXPECT_THAT(seen[1], HasSubstr("0 services"));
  EXPECT_EQ(manager_->calls["ListTasks"], 1) << "later changes come from the Watch stream";
}

TEST_F(TopTest, HandlesKeysWhileAUsageCallHangs) {
  manager_->answers["GetUsage"] = [this](const Payload&) {
    manager_->silent = "GetUsage";
    return Payload::Of(
        Make<swarmd::v1::GetUsageResponse>("tasks { task_id: 't1' usage { cpus: 0.25 } }"));
  };
  const auto seen = Typed(std::vector<std::string>(10), {24, 120});
  ASSERT_EQ(seen.size(), 11U);
  EXPECT_THAT(seen[2], HasSubstr("25.0%"));
  EXPECT_THAT(seen[10], Not(HasSubstr("25.0%"))) << "outdated figures are shown as unknown";
  EXPECT_EQ(manager_->calls["GetUsage"], 2);
}

constexpr const char* kLargeSummary = R"(
  services { service_id: "s" tasks: 90000 running: 80000
             verdict { state: "failing" reason: "no node" wanted: 11 } }
  nodes { node_id: "n1" running: 70000 }
  sample { id: "t7" slot: 7 service_id: "s" service_annotations { name: "web" }
           desired_state: RUNNING status { state: PENDING err: "no node" } })";

TEST_F(TopTest, AsksForNoMoreThanASampleOfALargeCluster) {
  Answer("GetTaskSummary", Make<swarmd::v1::GetTaskSummaryResponse>(kLargeSummary));
  const auto seen = Typed({"1", "2", "q"}, {24, 80});
  ASSERT_EQ(seen.size(), 3U);
  EXPECT_THAT(seen[0], HasSubstr("1 service; 80000 tasks running\n"));
  EXPECT_THAT(seen[0], HasSubstr("a sample of 1 of 90000 tasks\n"));
  EXPECT_THAT(seen[1], HasSubstr("70000"));
  EXPECT_THAT(seen[2], testing::ContainsRegex("80000/11 +no node"));
  EXPECT_EQ(manager_->calls["ListTasks"], 0);
  EXPECT_THAT(Request<swarmd::v1::GetUsageRequest>("GetUsage").task_ids(),
              testing::ElementsAre("t7"));
}

TEST_F(TopTest, SamplesAGrowingClusterUntilADockerEngineTakesOver) {
  pb::ListTasksResponse many;
  while (many.tasks_size() <= 5000) many.add_tasks()->set_id(std::to_string(many.tasks_size()));
  Answer("ListTasks", many);
  manager_->answers["GetTaskSummary"] = [this](const Payload&) -> Result<Payload> {
    const int call = manager_->calls["GetTaskSummary"];
    if (call > 2) return Status(Code::kUnimplemented, "unknown service");
    return Payload::Of(Make<swarmd::v1::GetTaskSummaryResponse>(call == 1 ? "" : kLargeSummary));
  };
  const auto seen = Typed(std::vector<std::string>(4), {24, 80});
  EXPECT_THAT(seen[0], HasSubstr("; 0 tasks running"));
  EXPECT_THAT(seen[1], HasSubstr("; 80000 tasks running"));
  EXPECT_THAT(seen[4], HasSubstr("; 0 tasks running"));
  EXPECT_EQ(manager_->calls["GetTaskSummary"], 3);
}

TEST_F(TopTest, ShowsTheWholeAdviceForATaskThatWaitsForItsVolume) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(tasks { id: "t" service_id: "s" slot: 1
      desired_state: RUNNING status { state: PENDING err: "no suitable node; waiting for volume "
      "data on node beta, which is down: bring it back, import a copy, or forget" } })"));
  output_columns_ = 60;
  EXPECT_THAT(Run({"top"}).out, HasSubstr("forget\n"));
  EXPECT_THAT(Typed({"q"}, {24, 60}).at(0), HasSubstr("forget\n"));
}

TEST_F(TopTest, SaysThatAServiceRunsWithoutItsData) {
  Answer("ListServices", Make<pb::ListServicesResponse>(R"(
      services { id: "db" spec { annotations { name: "db" } replicated {}
          task { container { mounts { type: VOLUME source: "data" target: "/data" } } } } })"));
  Answer("ListVolumeNotices", Make<swarmd::v1::ListVolumeNoticesResponse>(R"(
      notices { service_id: "db" kind: LEFT_BEHIND text: "its data is on beta" })"));
  EXPECT_THAT(Run({"top"}).out, HasSubstr("its data is on beta"));
}

TEST_F(TopTest, PrintsAllTablesOnceWithoutATerminal) {
  const std::string out = Run({"top"}).out;
  EXPECT_THAT(out, HasSubstr("Node   Status"));
  EXPECT_THAT(out, HasSubstr("\n\nService  Replicas"));
  EXPECT_THAT(out, HasSubstr("web      10/11"));
  EXPECT_THAT(out, HasSubstr("\n\nTask    State"));
  EXPECT_EQ(out.find('\x1b'), std::string::npos);
}

TEST_F(EventsTest, TasksNameTheirNodesAndFitATerminal) {
  Answer("GetNode", Make<pb::GetNodeResponse>(R"(node { description { hostname: "alpha" } })"));
  const auto shown = [this] {
    const std::string task = R"(task { id: "t" slot: 1 node_id: "n1" service_id: "s"
      service_annotations { name: "web" } status { state: )";
    watch_ = std::make_shared<LiveStream>();
    watch_->Tell(pb::WatchMessage());
    watch_->Tell(Make<pb::WatchMessage>(
        "events { action: WATCH_ACTION_UPDATE object { " + task + "RUNNING } } } old_object { " +
        task + "STARTING } } } } events { action: WATCH_ACTION_REMOVE object { " + task +
        "SHUTDOWN } } } }"));
    manager_->watches = {watch_};
    EndAfter(1);
    return Run({"events"}).out;
  };
  EXPECT_THAT(shown(), HasSubstr(" task remove t (name=web.1, node=alpha, nodeid=n1, service=web, "
                                 "serviceid=s, state.new=shutdown)\n"));
  output_columns_ = 80;
  EXPECT_THAT(shown(), HasSubstr("Z task update web.1 (node=alpha, state=starting->running)\n"));
}

}  // namespace
}  // namespace swarm::ctl
