// Clients that watch a manager's store.
#include <gmock/gmock.h>

#include <string>
#include <utility>

#include "support/manager_rig.h"
#include "swarmkit/v1/raft.pb.h"
#include "swarmkit/v1/watch.pb.h"
#include "watch_api.h"

namespace swarm::controlapi {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;
using Client = test::Received<pb::WatchMessage>;

// A log that may have lost its beginning.
class ShortLog final : public Consensus {
 public:
  explicit ShortLog(Consensus& whole) : whole_(whole) {}
  void Attach(ReplicatedState&) noexcept override {}
  Result<ProposalEpoch> OpenEpoch(LeaderEpoch) noexcept override { return ProposalEpoch(1); }
  void Propose(ProposalEpoch, Sequence, std::string) noexcept override {}
  LeaderInfo Leader() const noexcept override { return whole_.Leader(); }
  std::vector<Member> Members() const noexcept override { return whole_.Members(); }
  Index CommitIndex() const noexcept override { return whole_.CommitIndex(); }
  Status TransferLeadership() noexcept override { return whole_.TransferLeadership(); }
  void ReadLog(Index from, Index to,
               Function<void(Result<std::vector<CommittedEntry>>)> done) noexcept override {
    if (from >= first) return whole_.ReadLog(from, to, std::move(done));
    done(Status(Code::kOutOfRange, "requested index is unavailable due to compaction"));
  }
  Index first;

 private:
  Consensus& whole_;
};

// A WatchApi with limits that a test can reach.
struct SmallWatchApi {
  explicit SmallWatchApi(InstanceContext& context)
      : api(context.router(), **context.Require<Store>(kStoreRole),
            static_cast<Consensus*>(context.Find(kConsensusRole)), context.runtime(),
            {.waiting = 16 << 10, .clients = 3}) {}
  void Start(Function<void(Status)> done) { api.Start(std::move(done)); }
  void Stop(Function<void()> done) { api.Stop(std::move(done)); }
  WatchApi api;
};

class WatchTest : public testing::Test {
 protected:
  WatchTest() : rig_(5, {}, {}), log_(rig_.store.consensus()) {
    rig_.context.Provide<Consensus>(kConsensusRole, log_);
    rig_.Start();
  }

  static pb::WatchRequest All(const std::string& kind) {
    pb::WatchRequest request;
    auto* entry = request.add_entries();
    entry->set_kind(kind);
    entry->set_action(static_cast<pb::WatchActionKind>(7));
    return request;
  }
  std::unique_ptr<Client> Watch(const pb::WatchRequest& request, bool reads = true) {
    return rig_.Open<pb::WatchMessage>(rig_.As("client", ""), "Watch/Watch", request, reads);
  }
  std::unique_ptr<Client> WatchFrom(std::uint64_t version, const std::string& kind) {
    pb::WatchRequest request = All(kind);
    request.mutable_resume_from()->set_index(version);
    return Watch(request);
  }
  void PutService(const std::string& id, std::size_t bytes = 0) {
    pb::Service service;
    service.set_id(id);
    service.mutable_spec()->mutable_annotations()->set_name(id);
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())["x"].assign(bytes, 'x');
    rig_.Put(service);
  }
  void Rename(const std::string& id, const std::string& name) {
    rig_.Edit<pb::Service>(
        id, [&](pb::Service& s) { s.mutable_spec()->mutable_annotations()->set_name(name); });
  }
  std::uint64_t VersionOf(const std::string& id) {
    return rig_.store.Read()->Get<pb::Service>(id)->meta().version().index();
  }
  std::uint64_t Now() { return rig_.store.Read()->index().value(); }

  // Returns the events of each message as texts such as "create a".
  static std::vector<std::vector<std::string>> EventsReceivedBy(const Client& client) {
    std::vector<std::vector<std::string>> out;
    for (const auto& message : client.messages) {
      auto& events = out.emplace_back();
      for (const auto& event : message->events()) {
        const std::string action = event.action() == pb::WATCH_ACTION_CREATE   ? "create "
                                   : event.action() == pb::WATCH_ACTION_UPDATE ? "update "
                                                                               : "remove ";
        const pb::Object& object = event.object();
        events.push_back(action + (object.has_task() ? object.task().id() : object.service().id()));
      }
    }
    return out;
  }
  using Line = std::vector<std::string>;

  test::ManagerRig<SmallWatchApi> rig_;
  ShortLog log_;
};

TEST_F(WatchTest, SendsTheOldObjectOnlyOnRequest) {
  PutService("a");
  pb::WatchRequest request = All("service");
  const auto brief = Watch(request);
  request.set_include_old_object(true);
  const auto whole = Watch(request);
  Rename("a", "new");
  ASSERT_THAT(brief->messages, SizeIs(2));
  ASSERT_THAT(whole->messages, SizeIs(2));
  EXPECT_EQ(brief->messages[1]->events(0).object().service().spec().annotations().name(), "new");
  EXPECT_FALSE(brief->messages[1]->events(0).has_old_object());
  EXPECT_EQ(whole->messages[1]->events(0).old_object().service().spec().annotations().name(), "a");
}

TEST_F(WatchTest, FiltersEventsBeforeSendingThem) {
  pb::WatchRequest request = All("task");
  request.mutable_entries(0)->add_filters()->set_service_id("web");
  const auto client = Watch(request);
  for (const auto& [id, service] : {std::pair("t1", "web"), {"t2", "api"}, {"t3", "web"}}) {
    Task task;
    task.id = id;
    task.service_id = service;
    rig_.PutTask(std::move(task));
  }
  EXPECT_THAT(EventsReceivedBy(*client), ElementsAre(Line{}, Line{"create t1"}, Line{"create t3"}));
  EXPECT_EQ(client->messages[1]->events(0).object().task().service_id(), "web");
}

// As in SwarmKit, an object's version is older than the change that wrote it.
TEST_F(WatchTest, ResumesWithTheChangeThatWroteAnObject) {
  PutService("a");
  PutService("b");
  Rename("b", "new");
  const std::uint64_t renamed = Now();
  PutService("c");
  const auto client = WatchFrom(VersionOf("b"), "service");
  PutService("d");
  EXPECT_THAT(EventsReceivedBy(*client),
              ElementsAre(Line{}, Line{"update b"}, Line{"create c"}, Line{"create d"}));
  EXPECT_EQ(client->messages[1]->version().index(), renamed);
  const auto next = WatchFrom(renamed, "service");
  EXPECT_THAT(EventsReceivedBy(*next), ElementsAre(Line{}, Line{"create c"}, Line{"create d"}));
}

TEST_F(WatchTest, ResumesOverMoreThanOneReadOfTheLog) {
  for (int i = 0; i < 600; ++i) PutService("s" + std::to_string(i));
  pb::WatchRequest request = All("service");
  request.mutable_entries(0)->add_filters()->set_id_prefix("s5");
  request.mutable_resume_from()->set_index(0);
  const auto client = Watch(request);
  EXPECT_THAT(client->messages, SizeIs(1 + 1 + 10 + 100)) << "s5, s50 to s59, s500 to s599";
  PutService("s5x");
  ASSERT_THAT(client->messages, SizeIs(113));
  EXPECT_EQ(EventsReceivedBy(*client).back(), Line{"create s5x"});
}

TEST_F(WatchTest, BeginsWithAllThatTheLogHas) {
  for (const char* id : {"a", "b", "c", "d"}) PutService(id);
  log_.first = Index(Now() - 2);
  CallOptions options;
  options.metadata.emplace("swarm-resume", "oldest");
  const auto client = rig_.Open<pb::WatchMessage>(rig_.As("client", ""), "Watch/Watch",
                                                  All("service"), true, options);
  PutService("e");
  EXPECT_THAT(EventsReceivedBy(*client),
              ElementsAre(Line{"create c"}, Line{"create d"}, Line{}, Line{"create e"}));
}

TEST_F(WatchTest, SaysWhenItCannotResume) {
  PutService("a");
  PutService("b");
  const auto early = WatchFrom(Now() + 5, "service");
  EXPECT_EQ(early->end, Status(Code::kUnknown, "versions are out of order"));
  log_.first = Index(Now());
  const auto late = WatchFrom(Now() - 1, "service");
  EXPECT_EQ(late->end, Status(Code::kUnknown, "requested index is unavailable due to compaction"));
  EXPECT_THAT(late->messages, IsEmpty());
}

// A follower's changes come from the leader's log, and have the same versions.
TEST_F(WatchTest, AManagerThatFollowsServesToo) {
  const auto client = Watch(All("service"));
  rig_.store.consensus().Follow();
  rig_.sim.Settle();
  pb::InternalRaftRequest entry;
  auto* action = entry.add_action();
  action->set_action(pb::STORE_ACTION_CREATE);
  action->mutable_service()->set_id("a");
  action->mutable_service()->mutable_spec()->mutable_annotations()->set_name("a");
  rig_.store.consensus().CommitForeign(entry.SerializeAsString());
  rig_.sim.Settle();
  EXPECT_THAT(EventsReceivedBy(*client), ElementsAre(Line{}, Line{"create a"}));
  EXPECT_EQ(client->messages[1]->version().index(), Now());
  EXPECT_FALSE(client->end);
}

TEST_F(WatchTest, SendsARestoredSnapshotInSeveralMessages) {
  fakes::ReferenceStore other(rig_.runtime);
  rig_.sim.Settle();
  ASSERT_TRUE(other
                  .ApplyNow(Index(9),
                            [](Transaction& tx) {
                              for (int i = 0; i < 450; ++i) {
                                auto service = std::make_shared<pb::Service>();
                                service->set_id("s" + std::to_string(i));
                                service->mutable_spec()->mutable_annotations()->set_name(
                                    service->id());
                                SWARM_RETURN_IF_ERROR(tx.Create(std::move(service)));
                              }
                              return Status::Ok();
                            })
                  .ok());
  const auto client = Watch(All("service"));
  rig_.store.consensus().Restore(other.Image());
  rig_.sim.Settle();
  ASSERT_THAT(client->messages, SizeIs(4)) << (client->end ? client->end->ToString() : "");
  EXPECT_EQ(client->messages[1]->events_size(), 200);
  EXPECT_EQ(client->messages[3]->events_size(), 50);
  EXPECT_FALSE(client->messages[3]->has_version());
  other.consensus().Stop();
}

TEST_F(WatchTest, ASlowClientIsDisconnectedWithoutAffectingOthers) {
  const auto slow = Watch(All("service"), false);
  const auto quick = Watch(All("service"));
  for (int i = 0; i < 30; ++i) PutService("s" + std::to_string(i), 1000);
  EXPECT_THAT(quick->messages, SizeIs(31));
  EXPECT_FALSE(quick->end);
  slow->ReadAll();
  rig_.sim.Settle();
  ASSERT_TRUE(slow->end);
  EXPECT_EQ(slow->end->code(), Code::kResourceExhausted);
  EXPECT_THAT(slow->end->message(), HasSubstr("reads too slowly"));
}

TEST_F(WatchTest, LimitsTheNumberOfClients) {
  std::vector<std::unique_ptr<Client>> clients;
  clients.reserve(3);
  for (int i = 0; i < 3; ++i) clients.push_back(Watch(All("service")));
  const auto late = Watch(All("service"));
  ASSERT_TRUE(late->end);
  EXPECT_EQ(late->end->code(), Code::kResourceExhausted);
  clients.pop_back();
  rig_.sim.Settle();
  EXPECT_FALSE(Watch(All("service"))->end) << "a client has left, so there is room";
}

TEST_F(WatchTest, EndsWithTheManager) {
  const auto client = Watch(All("service"));
  rig_.Stop();
  ASSERT_TRUE(client->end);
  EXPECT_EQ(client->end->code(), Code::kCancelled);
  EXPECT_THAT(client->end->message(), HasSubstr("context canceled\n"));
}

}  // namespace
}  // namespace swarm::controlapi
