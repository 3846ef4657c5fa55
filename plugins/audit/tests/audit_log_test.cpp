// Tests the audit log on a virtual disk, behind a real RPC table.
#include "audit_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "recording_filter.h"
#include "rpc/loopback.h"
#include "rpc/router.h"
#include "swarm/rpc_typed.h"
#include "swarm/simulation.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmd/v1/task_streams.pb.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::audit {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMaxBytes = std::uint64_t{4} << 20;

class AuditLogTest : public testing::Test {
 protected:
  AuditLogTest() { Restart(); }
  ~AuditLogTest() override { loop_->Stop(); }

  void Restart() {
    log_.reset();
    log_ = std::make_shared<AuditLog>(machine_.runtime(), Logger(), NoMetrics(),
                                      AuditLog::Options{"/audit", kMaxBytes, "n1"});
  }
  void Add(const std::string& name, const char* outcome = kOk, const char* user = "") {
    api::AuditRecord record;
    record.set_user(user);
    record.set_name(name);
    record.set_outcome(outcome);
    record.set_message(std::string(400, 'x'));
    log_->Add(std::move(record));
  }
  // Returns the matching records, newest first.
  std::vector<api::AuditRecord> Find(const std::string& object = "", bool refused = false) {
    api::ListRecordsRequest request;
    request.set_object(object);
    request.set_refused(refused);
    request.set_limit(1200);
    std::vector<api::AuditRecord> out;
    log_->Search(request, [&out](Result<std::vector<api::AuditRecord>> found) {
      out = std::move(found).value();
    });
    sim_.Settle();
    return out;
  }

  Simulation sim_{1};
  Machine& machine_ = sim_.AddMachine("n1");
  std::shared_ptr<Loop> loop_ = machine_.runtime().NewLoop("filter", LoopKind::kShared);
  std::shared_ptr<AuditLog> log_;
};

TEST_F(AuditLogTest, TheFilesStayWithinTheirSizeAndKeepTheNewest) {
  constexpr int kCount = 9000;
  for (int i = 0; i < kCount; ++i) {
    Add("s" + std::to_string(i));
    if (i % 4000 == 0) Restart();
  }
  const auto newest = Find();
  ASSERT_EQ(newest.size(), 1200U);
  for (std::size_t i = 0; i < newest.size(); ++i) {
    ASSERT_EQ(newest[i].name(), "s" + std::to_string(kCount - 1 - i));
  }
  EXPECT_TRUE(Find("s0").empty());
  std::uint64_t total = 0;
  const auto names = machine_.disk().List("/audit").value();
  for (const std::string& name : names) {
    total += machine_.disk().Open("/audit/" + name, {}).value()->Size().value();
  }
  EXPECT_LE(total, kMaxBytes / 4 * 3);
  EXPECT_GT(total, kMaxBytes / 2);
}

TEST_F(AuditLogTest, AFloodOfRefusalsIsCountedAndPushesOutNoChange) {
  Add("precious");
  for (int second = 0; second < 30; ++second) {
    for (int i = 0; i < 1100; ++i) Add("flood", kRefused);
    sim_.RunFor(1s);
  }
  EXPECT_EQ(Find("precious").size(), 1U);
  const auto refusals = Find("", true);
  ASSERT_FALSE(refusals.empty());
  EXPECT_EQ(refusals[0].method(), "RecordsLost");
  EXPECT_THAT(refusals[0].message(), testing::StartsWith("1000 records of refusals are missing"));
}

TEST_F(AuditLogTest, ACallerPushesOutOnlyItsOwnRecords) {
  for (int round = 0; round < 20; ++round) {
    Add("payroll", kOk, "admin");
    Add("early" + std::to_string(round), kOk, "shop");
    for (int i = 0; i < 700; ++i) Add("flood", kOk, "shop");
    if (round % 7 == 0) Restart();
    sim_.RunFor(1s);
  }
  EXPECT_EQ(Find("payroll").size(), 20U);
  EXPECT_TRUE(Find("early0").empty());
  EXPECT_EQ(Find("early15").size(), 1U);
  std::uint64_t total = 0;
  const auto names = machine_.disk().List("/audit").value();
  for (const std::string& name : names) {
    total += machine_.disk().Open("/audit/" + name, {}).value()->Size().value();
  }
  EXPECT_LE(total, kMaxBytes / 4 * 3);
}

TEST_F(AuditLogTest, CallersAboveTheirShareKeepTheirNewestLines) {
  const std::vector<BytesByCaller> files = {{{"a", 500}, {"small", 10}}, {{"b", 90}}, {{"b", 90}}};
  EXPECT_EQ(PlanRemoval(files, 210), (std::vector<BytesByCaller>{{{"a", 400}}, {{"b", 90}}, {}}));
  EXPECT_EQ(PlanRemoval(files, 690), std::vector<BytesByCaller>(3));
}

TEST_F(AuditLogTest, AFloodOfRefusalsHidesNoRefusalOfAnotherCaller) {
  for (int i = 0; i < 1100; ++i) Add("flood", kRefused, "shop");
  Add("payroll", kRefused, "blog");
  EXPECT_EQ(Find("payroll", true).size(), 1U);
}

TEST_F(AuditLogTest, ARefusedStreamIsRecordedWithOrWithoutItsFirstRequest) {
  struct Refusing final : StreamHandler {
    void Open(ServerStreamPtr stream) noexcept override {
      stream->Finish({Code::kPermissionDenied, "no"});
    }
  };
  constexpr char kExec[] = "/swarmd.v1.TaskStreams/Exec";
  rpc::RouterImpl router;
  router.SetSelf({"n1", "cluster", {"swarm-manager"}});
  const auto filter =
      router.AddFilter(MakeRecordingFilter(log_, std::make_shared<ManagerLink>(), loop_));
  rpc::Loopback loopback(machine_.runtime(), router);
  const auto exec =
      router.Register(kExec, std::shared_ptr<StreamHandler>(std::make_shared<Refusing>()));
  const auto channel = loopback.NewChannel({});
  const auto silent = channel->Open(kExec, {});
  const auto asking = channel->Open(kExec, {});
  api::TaskStreamRequest request;
  request.set_task_id("task1");
  asking->Send(Payload::Of(request), [](bool) {});
  sim_.RunFor(2s);
  EXPECT_EQ(Find("task1", true).size(), 1U);
  EXPECT_EQ(Find("", true).size(), 2U);
}

TEST_F(AuditLogTest, AFullDiskLosesRecordsAndSaysHowMany) {
  Add("before");
  sim_.RunFor(1s);
  machine_.disk().SetCapacity(600);
  for (int i = 0; i < 3; ++i) {
    Add("lost");
    sim_.RunFor(5s);
  }
  ASSERT_EQ(Find().size(), 2U) << "the loss is reported while the disk is still full";
  EXPECT_THAT(Find()[0].message(), testing::StartsWith("3 records of changes are missing"));
  machine_.disk().SetCapacity(kMaxBytes);
  sim_.RunFor(5s);
  const auto records = Find();
  ASSERT_EQ(records.size(), 2U);
  EXPECT_THAT(records[0].message(), testing::StartsWith("3 records of changes are missing"));
  EXPECT_EQ(records[1].name(), "before");
}

TEST_F(AuditLogTest, TheOldestFileIsRemovedIfTheDiskIsTooFullToRewriteIt) {
  machine_.disk().SetCapacity(kMaxBytes / 4 * 3);
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 60; ++i) Add("payroll", kOk, "admin");
    for (int i = 0; i < 250; ++i) Add("flood", kOk, "shop");
    Add("round" + std::to_string(round), kOk, "rare");
    sim_.RunFor(1s);
  }
  EXPECT_EQ(Find("round29").size(), 1U);
  EXPECT_EQ(Find("round20").size(), 1U);
  EXPECT_TRUE(Find("round0").empty());
}

TEST_F(AuditLogTest, DamagedOrRemovedFilesSpoilNoLaterRecord) {
  Add("first");
  Restart();
  const std::string path = "/audit/changes-00000001.jsonl";
  const std::string whole = ReadFile(machine_.disk(), path).value();
  const std::string damage = std::string(300'000, '\0') + "\n" + whole.substr(0, 50);
  ASSERT_TRUE(WriteFileAtomically(machine_.disk(), path, whole + damage, 0600).ok());
  Add("second");
  EXPECT_EQ(Find().size(), 2U);
  ASSERT_TRUE(machine_.disk().RemoveAll("/audit").ok());
  Add("third");
  EXPECT_EQ(Find().size(), 1U);
}

TEST_F(AuditLogTest, TheFilterRecordsOpenStreamsRefusalsAndTokenReads) {
  rpc::RouterImpl router;
  router.SetSelf({"n1", "cluster", {"swarm-manager"}});
  const auto filter =
      router.AddFilter(MakeRecordingFilter(log_, std::make_shared<ManagerLink>(), loop_));
  rpc::Loopback loopback(machine_.runtime(), router);
  ServerStreamPtr open;
  const auto exec = router.Register(
      "/swarmd.v1.TaskStreams/Exec",
      MakeServerStreamHandler<api::TaskStreamRequest>([&open](ServerStreamPtr stream, const auto&) {
        stream->Send({}, [](bool) {});
        open = std::move(stream);
      }));
  constexpr char kList[] = "/docker.swarmkit.v1.Control/ListClusters";
  const auto list = router.Register(
      kList,
      MakeUnaryHandler<pb::ListClustersRequest>([](const auto&, const auto&, UnaryReply reply) {
        pb::ListClustersResponse response;
        response.add_clusters()->mutable_root_ca()->mutable_join_tokens()->set_worker("SWMTKN-1");
        reply(Payload::Of(std::move(response)));
      }));

  const auto local = loopback.NewChannel({});
  api::TaskStreamRequest request;
  request.set_task_id("task1");
  request.mutable_exec()->add_command("sh");
  const auto stream = local->Open("/swarmd.v1.TaskStreams/Exec", {});
  stream->Send(Payload::Of(request), [](bool) {});
  sim_.Settle();
  ASSERT_EQ(Find("task1").size(), 1U);
  EXPECT_EQ(Find("task1")[0].message(), "program sh");
  open.reset();

  const auto worker = loopback.NewChannel(
      {Listener::kRemote, Identity{"w1", "cluster", {"swarm-worker"}}, "10.0.0.9:1"});
  for (const auto& channel : {local, local, worker}) {
    channel->Call(kList, {}, {}, [](const Result<Payload>&) {});
  }
  sim_.Settle();
  EXPECT_EQ(Find().size(), 3U) << "the exec, one of the two reads, and the refusal";
  ASSERT_EQ(Find("", true).size(), 1U);
  EXPECT_EQ(Find("", true)[0].user(), "w1");
}

TEST_F(AuditLogTest, ATransferIsRecordedWithItsOutcomeAndNotWithItsProgress) {
  rpc::RouterImpl router;
  router.SetSelf({"self", "cluster", {"swarm-manager"}});
  const auto filter =
      router.AddFilter(MakeRecordingFilter(log_, std::make_shared<ManagerLink>(), loop_));
  rpc::Loopback loopback(machine_.runtime(), router);
  const auto channel = loopback.NewChannel({});
  // Returns the new records. An empty name among `answers` stands for progress.
  const auto transfer = [&](const std::string& verb, const std::vector<std::string>& answers,
                            const Status& end) {
    const std::size_t earlier = Find().size();
    const std::string method = "/swarmd.v1.LocalVolumes/" + verb + "LocalVolume";
    ServerStreamPtr served;
    const auto handler = router.Register(
        method,
        MakeServerStreamHandler<api::LocalVolumeRequest>(
            [&served](ServerStreamPtr stream, const auto&) { served = std::move(stream); }));
    api::LocalVolumeRequest request;
    request.set_name("db");
    const auto call = channel->Open(method, {});
    call->Send(Payload::FromBytes(request.SerializeAsString()), [](bool) {});
    for (const std::string& name : answers) {
      sim_.RunFor(1s);
      api::VolumeTransfer answer;
      if (!name.empty()) answer.mutable_volume()->mutable_volume()->set_name(name);
      served->Send(Payload::Of(answer), [](bool) {});
      call->Read([](const auto&) {});
    }
    sim_.RunFor(1s);
    served->Finish(end);
    auto records = Find();
    std::ranges::sort(records, std::greater(),
                      [](const auto& one) { return one.time().seconds(); });
    records.resize(records.size() - earlier);
    std::string out;
    for (const auto& record : records)
      out.insert(0, record.name() + " " + record.outcome() + " " + record.message() + ";");
    return out;
  };
  const Status full(Code::kResourceExhausted, "full");
  EXPECT_EQ(transfer("Import", {"", ""}, full), "db failed full;");
  EXPECT_EQ(transfer("Export", {"", "", "db"}, {}), "db ok begun;db ok ;");
  EXPECT_EQ(transfer("Move", {"", "db"}, {}), "db ok ;");
  EXPECT_EQ(transfer("Move", {""}, full), "db failed full;");
}

}  // namespace
}  // namespace swarm::audit
