// The leader's service and the nodes' sessions, through the real RPC table, in virtual time.
#include <fakes/world.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cache_service.h"
#include "catalog.h"
#include "fake_store.h"
#include "images/project_copy.h"
#include "lease_collector.h"
#include "model/options.h"
#include "node_session.h"
#include "prefetcher.h"
#include "relay.h"
#include "rpc/loopback.h"
#include "rpc/router.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::image_sharing {
namespace {

using namespace std::chrono_literals;
using registry::DigestOf;
using testing::HasSubstr;

constexpr UnitDescriptor kLeaderUnit = {"component/1", Scope::kLeader, "", "", &CreateCacheService};

struct TestNode {
  explicit TestNode(Runtime& runtime) : context(runtime, Logger()) {
    store.changed = context.OnLoop([this] { session.OnImagesChanged(); });
  }
  ~TestNode() {
    context.loop->Stop();
    context.disk->Stop();
  }
  void Add(const std::string& name, const std::string& content, bool loaded = false) {
    store.Add(InfoOf(name, content, loaded), content);
  }
  void Attach(std::shared_ptr<Channel> to) {
    uplink.Attach({"", nullptr, std::move(to)});
    session.Restart();
  }

  std::shared_ptr<Channel> channel;
  NodeContext context;
  FakeStore store;
  Uplink uplink{context};
  Copies copies{context, store, true};
  NodeSession session{context, store, uplink, copies};
  LeaseCollector leases{context, store, uplink};
};

class SharingTest : public testing::Test {
 protected:
  template <class T>
  using Slot = std::shared_ptr<std::optional<Result<T>>>;

  SharingTest() {
    router_.SetSelf({"m1", "cluster", {"swarm-manager"}});
    world_.context().router_part = &router_;
    world_.context().node_info.node_id = "m1";
  }
  ~SharingTest() override { world_.Stop(); }

  void Lead() {
    PluginDescriptor plugin{};
    plugin.units = &kLeaderUnit;
    world_.Start(plugin);
  }
  // Names that begin with "m" are those of managers.
  TestNode& AddNode(const std::string& id) {
    const bool manager = id.starts_with("m");
    world_.AddNode(id, [&](pb::Node& node) { node.set_role(manager ? pb::MANAGER : pb::WORKER); });
    TestNode& node = *(nodes_[id] = std::make_unique<TestNode>(world_.runtime()));
    node.channel = loopback_.NewChannel(
        {Listener::kRemote, Identity{id, "cluster", {manager ? "swarm-manager" : "swarm-worker"}}});
    node.Attach(node.channel);
    Settle();
    return node;
  }
  // The task and its service have the same id.
  void AddTask(const std::string& id, const std::string& node, const std::string& image) {
    world_.AddService(id, 1, [&](pb::Service& service) {
      auto* container = service.mutable_spec()->mutable_task()->mutable_container();
      container->set_image(image);
      container->mutable_pull_options()->set_registry_auth("login");
    });
    world_.AddTask(id, id, [&](Task& task) { task.node_id = node; });
  }
  // Adds `count` workers, each with a running task of the service "web". Each task has its node's
  // id.
  void RunOnWorkers(std::size_t count) {
    world_.AddService("web", count);
    for (std::size_t i = 1; i <= count; ++i) {
      const std::string id = "w" + std::to_string(i);
      AddNode(id);
      world_.AddTask(id, "web", [&](Task& task) {
        task.node_id = id;
        task.desired_state = task.status.state = pb::RUNNING;
      });
    }
  }
  void UpdateWeb(const std::string& image, const std::string& constraint = "node.id!=none",
                 std::uint64_t parallelism = 1) {
    world_.UpdateService("web", [&](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->set_image(image);
      spec.mutable_task()->mutable_container()->mutable_pull_options()->set_registry_auth("login");
      spec.mutable_task()->mutable_placement()->add_constraints(constraint);
      spec.mutable_update()->set_parallelism(parallelism);
    });
    Settle();
  }
  // Completes the prefetches in progress, and returns their number.
  std::size_t EndPrefetches(const Status& outcome) {
    std::size_t count = 0;
    for (auto& [id, node] : nodes_) {
      count += node->store.prefetches.size();
      for (auto& [request, done] : std::exchange(node->store.prefetches, {})) done(outcome);
    }
    Settle();
    return count;
  }
  void Settle() { world_.sim().RunFor(100ms); }

  template <class T>
  static Slot<T> NewSlot() {
    return std::make_shared<std::optional<Result<T>>>();
  }
  template <class T>
  Result<T> Await(const Slot<T>& slot) {
    if (world_.Until([&] { return slot->has_value(); }, 5min)) return **slot;
    return Status(Code::kDataLoss, "the call has not ended");
  }
  template <class Request, class Response>
  Result<Response> Call(TestNode& node, UnaryMethod<Request, Response> method, Request request) {
    const auto slot = NewSlot<Response>();
    node.uplink.Call(method, std::move(request), 2min, [slot](const auto& answer) {
      *slot = answer.ok() ? Result<Response>(**answer) : Result<Response>(answer.status());
    });
    return Await(slot);
  }
  Result<images::PeerImage> Resolve(TestNode& node, const std::string& task,
                                    const std::string& image = "") {
    const auto slot = NewSlot<images::PeerImage>();
    node.uplink.Resolve({task, image}, [slot](auto answer) { *slot = std::move(answer); });
    return Await(slot);
  }
  static Slot<std::string> BeginRead(TestNode& node, const std::string& task,
                                     const std::string& content, std::uint64_t offset = 0) {
    auto slot = NewSlot<std::string>();
    node.uplink.Read({task, "secret"}, DigestOf(content), offset,
                     [slot](auto answer) { *slot = std::move(answer); });
    return slot;
  }
  // Returns the data, or the name of the error's code.
  std::string Read(TestNode& node, const std::string& task, const std::string& content,
                   std::uint64_t offset = 0) {
    const auto read = Await(BeginRead(node, task, content, offset));
    return read.ok() ? *read : std::string(CodeName(read.status().code()));
  }
  Result<api::LoadImagesResponse> Load(TestNode& node, const std::string& name,
                                       const std::string& content, WallTime time = {}) {
    images::ImageInfo info = InfoOf(name, content, true);
    info.loaded_here = true;
    info.named_at = time;
    node.store.Add(info, content);
    api::PublishImagesRequest request;
    *request.add_images() = ToImage(info);
    return Call(node, api::ImageCache::kPublishImages, request);
  }
  Status Remove(TestNode& node, const std::string& image, bool force = false) {
    api::RemoveImageRequest request;
    request.set_image(image);
    request.set_force(force);
    return Call(node, api::ImageCache::kRemoveImage, request).status();
  }

  fakes::World world_;
  rpc::RouterImpl router_;
  rpc::Loopback loopback_{world_.runtime(), router_};
  std::map<std::string, std::unique_ptr<TestNode>> nodes_;
};

TEST_F(SharingTest, AWorkerGetsALoadedImageInPieces) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  const std::string content = std::string(kChunkBytes, 'a') + "end";
  ASSERT_TRUE(Load(manager, "app", content).ok());
  AddTask("t1", "w1", "docker.io/library/app:latest");
  const auto image = Resolve(worker, "t1");
  ASSERT_TRUE(image.ok()) << image.status();
  EXPECT_EQ(image->digest, DigestOf(content));
  EXPECT_TRUE(image->loaded);
  EXPECT_EQ(Read(worker, "t1", content).size(), kChunkBytes);
  EXPECT_EQ(Read(worker, "t1", content, kChunkBytes), "end");
  EXPECT_EQ(Read(worker, "t1", content, content.size()), "");
}

TEST_F(SharingTest, AWorkerGetsOnlyTheImagesOfItsOwnTasks) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  ASSERT_TRUE(Load(manager, "app", "public").ok());
  ASSERT_TRUE(Load(manager, "secret", "hidden").ok());
  AddTask("own", "w1", "app");
  AddTask("other", "w2", "secret");
  EXPECT_EQ(Resolve(worker, "other").status().code(), Code::kPermissionDenied);
  EXPECT_EQ(Resolve(worker, "", "secret").status().code(), Code::kPermissionDenied);
  EXPECT_EQ(Read(worker, "other", "hidden"), "PermissionDenied");
  EXPECT_EQ(Read(worker, "own", "hidden"), "NotFound");
  EXPECT_EQ(Call(worker, api::ImageCache::kListImages, api::ListImagesRequest()).status().code(),
            Code::kPermissionDenied);
}

TEST_F(SharingTest, InARollingUpdateNodesThatMayRunTheNextImageGetItAhead) {
  Lead();
  ASSERT_TRUE(Load(AddNode("m1"), "next", "content").ok());
  RunOnWorkers(3);
  UpdateWeb("next", "node.id!=w3");
  const auto& prefetches = nodes_["w1"]->store.prefetches;
  ASSERT_EQ(prefetches.size(), 1U);
  EXPECT_EQ(prefetches[0].first.task_id, "w1");
  EXPECT_EQ(prefetches[0].first.image, "next");
  EXPECT_EQ(prefetches[0].first.registry_auth, "login");
  EXPECT_EQ(Resolve(*nodes_["w1"], "next-w1", "next").value().digest, DigestOf("content"));
  EXPECT_EQ(Resolve(*nodes_["w1"], "next-w1", "other").status().code(), Code::kPermissionDenied);
  EXPECT_EQ(Resolve(*nodes_["w3"], "next-w1", "next").status().code(), Code::kPermissionDenied);
  EXPECT_EQ(Resolve(*nodes_["w3"], "next-w3", "next").status().code(), Code::kPermissionDenied);
  EXPECT_EQ(EndPrefetches({}), 2U);

  UpdateWeb("next");
  EXPECT_EQ(EndPrefetches({}), 0U) << "the image is the same";
  UpdateWeb("later", "node.id!=none", 3);
  EXPECT_EQ(EndPrefetches({}), 0U) << "all tasks are updated at once";
}

TEST_F(SharingTest, FewNodesPrefetchAtOnceAndNoMoreAfterARefusedLogin) {
  Lead();
  RunOnWorkers(Prefetcher::kMaxConcurrent + 2);
  UpdateWeb("next");
  world_.sim().RunFor(1min);
  EXPECT_EQ(EndPrefetches({Code::kResourceExhausted, "no space"}), Prefetcher::kMaxConcurrent);
  EXPECT_EQ(EndPrefetches({}), 2U);
  UpdateWeb("private");
  EXPECT_EQ(EndPrefetches({Code::kUnauthenticated, "who?"}), Prefetcher::kMaxConcurrent);
  EXPECT_EQ(EndPrefetches({}), 0U);
}

TEST_F(SharingTest, OnlyManagersSayWhatATagMeans) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& first = AddNode("w1");
  TestNode& second = AddNode("w2");
  AddTask("t1", "w1", "app");
  AddTask("t2", "w2", "app");
  first.Add("app", "other");
  first.Add("unused", "other too");
  Settle();
  EXPECT_EQ(Resolve(second, "t2").status().code(), Code::kNotFound);
  ASSERT_EQ(manager.store.requests.size(), 1U);
  EXPECT_EQ(manager.store.requests[0].image, "app");
  EXPECT_EQ(manager.store.requests[0].registry_auth, "login");
  manager.Add("app", "real");
  EXPECT_EQ(Load(first, "app", "other").status().code(), Code::kPermissionDenied);
  Settle();
  EXPECT_EQ(Resolve(second, "t2").value().digest, DigestOf("real"));
}

TEST_F(SharingTest, PullsCausedByChangingReportsAreRateLimited) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  AddTask("t1", "w1", "app");
  for (int i = 0; i < 20; ++i) {
    worker.Add("app", std::to_string(i));
    Settle();
  }
  EXPECT_EQ(manager.store.requests.size(), 1U);
  world_.sim().RunFor(5min);
  EXPECT_EQ(manager.store.requests.size(), 2U);
}

TEST_F(SharingTest, AManagerPullsAgainWhileTheRegistryIsAway) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& late = AddNode("m2");
  TestNode& full = AddNode("m3");
  manager.store.failure = late.store.failure = {Code::kUnavailable, "connection refused"};
  full.store.failure = {Code::kResourceExhausted, "no space left on the disk of /state",
                        Cause::kDiskFull};
  AddTask("t1", "w1", "app");
  AddNode("w1").Add("app", "content");
  world_.sim().RunFor(1min);
  EXPECT_EQ(manager.store.requests.size(), 3U) << "at once, after 10 s and after 30 s";
  manager.store.failure = {};
  manager.Add("app", "content");
  world_.sim().RunFor(8h);
  EXPECT_EQ(manager.store.requests.size(), 4U);
  EXPECT_TRUE(manager.store.leases.empty());
  EXPECT_EQ(late.store.requests.size(), 12U);
  EXPECT_EQ(full.store.requests.size(), 1U);
}

TEST_F(SharingTest, AnImageWithADigestComesFromAnyNodeThatAnswers) {
  Lead();
  TestNode& stuck = AddNode("w1");
  stuck.Add("app", "content");
  stuck.context.disk->Stop();
  AddNode("w2").Add("app", "content");
  TestNode& worker = AddNode("w3");
  AddTask("t1", "w3", "app@" + DigestOf("content"));
  EXPECT_EQ(Resolve(worker, "t1").value().digest, DigestOf("content"));
  const SteadyTime before = world_.sim().Now();
  EXPECT_EQ(Read(worker, "t1", "content"), "content");
  EXPECT_GE(world_.sim().Now() - before, kSessionTimeout) << "the stuck node must be asked first";
}

TEST_F(SharingTest, TheLeaderHoldsFewPiecesAtATime) {
  Lead();
  world_.AddNode("holder");
  const auto channel =
      loopback_.NewChannel({Listener::kRemote, Identity{"holder", "cluster", {"swarm-worker"}}});
  const auto session = channel->Open(api::ImageCache::kSession.path, {});
  api::ImageReport report;
  *report.mutable_inventory()->add_images() = ToImage(InfoOf("app", "content"));
  session->Send(Payload::Of(report), [](bool) {});
  std::size_t reads = 0;
  Function<void()> listen = [&] {
    session->Read([&](const Result<std::optional<Payload>>& message) {
      if (!message.ok() || !*message) return;
      reads += (*message)->As<api::ImageOrder>().value()->has_read() ? 1 : 0;
      listen();
    });
  };
  listen();
  for (std::size_t i = 1; i <= 12; ++i) {
    const std::string id = "w" + std::to_string(i);
    TestNode& worker = AddNode(id);
    AddTask(id, id, "app");
    for (int k = 0; k < 10; ++k) BeginRead(worker, id, "content");
    Settle();
    EXPECT_EQ(reads, std::min(i * kMaxTransfersPerNode, kMaxTransfers));
  }
  session->Cancel();
  Settle();
}

TEST_F(SharingTest, LoadedNamesAndPendingReadsSurviveALeaderChange) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  ASSERT_TRUE(Load(manager, "app", "content").ok());
  AddTask("t1", "w1", "app");
  const auto read = BeginRead(worker, "t1", "content");
  world_.Stop();
  world_.sim().RunFor(8s);
  EXPECT_FALSE(read->has_value());
  Lead();
  EXPECT_EQ(Resolve(worker, "t1").value().digest, DigestOf("content"));
  EXPECT_EQ(Await(read).value(), "content");
}

TEST_F(SharingTest, ALoadWaitsForASecondManagerAndWinsDespiteASlowClock) {
  Lead();
  TestNode& first = AddNode("m1");
  TestNode& second = AddNode("m2");
  const auto alone = Load(first, "app", "old", WallTime(1000s));
  EXPECT_EQ(alone.value().warnings_size(), 1);
  EXPECT_GT(second.store.requests.size(), 1U) << "the second manager must retry its fetch";
  first.Add("app", "new", true);
  EXPECT_EQ(Load(second, "app", "new", WallTime(500s)).value().warnings_size(), 0);
  const auto image = Resolve(first, "", "app");
  EXPECT_EQ(image.value().digest, DigestOf("new"));
  EXPECT_GT(image.value().named_at, WallTime(1000s));
  Settle();
  EXPECT_EQ(first.store.leases.size(), 1U);
  EXPECT_EQ(second.store.leases, first.store.leases);
}

TEST_F(SharingTest, ARemovedNameAlsoLeavesNodesThatWereAway) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& away = AddNode("m2");
  TestNode& worker = AddNode("w1");
  ASSERT_TRUE(Load(away, "app", "content").ok());
  manager.Add("app", "content", true);
  worker.Add("app", "content", true);
  AddTask("web", "w1", "app");
  away.Attach(nullptr);
  worker.Attach(nullptr);
  Settle();
  EXPECT_THAT(Remove(manager, "app").message(), HasSubstr("used by service web"));
  EXPECT_EQ(Remove(manager, "other").code(), Code::kNotFound);
  EXPECT_TRUE(Remove(manager, DigestOf("content").substr(7, 12), true).ok());
  EXPECT_TRUE(manager.store.all.empty());
  for (TestNode* node : {&away, &worker}) {
    EXPECT_EQ(node->store.all.size(), 1U);
    node->Attach(node->channel);
    Settle();
    EXPECT_TRUE(node->store.all.empty());
    EXPECT_TRUE(node->store.leases.empty());
  }
}

TEST_F(SharingTest, ImagesFromAfterTheBackupStayUntilTheyAreRemoved) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& away = AddNode("m2");
  TestNode& worker = AddNode("w1");
  away.Add("app", "content", true);
  away.store.all[0].loaded_here = true;
  ASSERT_TRUE(Load(manager, "app", "content").ok());
  ASSERT_TRUE(Load(manager, "moved", "old").ok());
  world_.Stop();
  away.Attach(nullptr);
  images::ImageInfo moved = InfoOf("moved", "new", true);
  moved.named_at += 1s;
  manager.store.Add(moved, "new");
  for (int i = 0; i < 210; ++i) manager.Add("many:" + std::to_string(i), "content", true);
  worker.Add("only", "its manager is lost", true);
  world_.Write([](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(RemoveFromCatalog(tx, {images::FullName("app").value()}, std::nullopt));
    auto record = std::make_shared<pb::Resource>();
    record->set_id(backup::kRestoreId);
    record->mutable_annotations()->set_name(backup::kRestoreKind);
    record->set_kind(kImageKind);
    return tx.Create(std::move(record));
  });
  Lead();
  world_.sim().RunFor(30s);
  EXPECT_EQ(manager.store.leases.size(), 212U);
  EXPECT_EQ(Resolve(manager, "", "app").value().digest, DigestOf("content"));
  EXPECT_EQ(Resolve(manager, "", "moved").value().digest, DigestOf("new"));
  EXPECT_EQ(worker.store.all.size(), 1U);
  EXPECT_FALSE(Resolve(manager, "", "only").ok()) << "only managers say what a tag means";

  ASSERT_TRUE(Remove(manager, "app").ok());
  away.Attach(away.channel);
  Settle();
  EXPECT_TRUE(away.store.all.empty());
  EXPECT_FALSE(Resolve(manager, "", "app").ok());
}

TEST_F(SharingTest, TheLeadersAfterAForcedStartKeepLaterImagesToo) {
  for (const std::string name : {"m1", "m2"}) {
    world_.sim().RunFor(1min);
    images::ImageInfo image = InfoOf(name, name, true);
    image.named_at = world_.runtime().clock().Now() - 1s;
    TestNode& away = AddNode(name);
    away.Attach(nullptr);
    away.store.Add(image, name);
    for (const bool forced : {true, false}) {
      world_.Stop();
      world_.context().node_info.force_new_cluster = forced;
      Lead();
    }
    away.Attach(away.channel);
    world_.sim().RunFor(30s);
    EXPECT_TRUE(ReadCatalog(*world_.view()).contains(images::FullName(name).value()));
    EXPECT_EQ(Resolve(away, "", name).value().digest, DigestOf(name));
  }
}

TEST_F(SharingTest, PruneKeepsTheImagesOfServicesOnManagers) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  ASSERT_TRUE(Load(manager, "loaded", "1").ok());
  ASSERT_TRUE(Load(manager, "loaded-in-use", "2").ok());
  manager.Add("pulled", "3");
  manager.Add("pulled-in-use", "4");
  AddTask("t1", "w1", "loaded-in-use");
  AddTask("t2", "w1", "pulled-in-use");
  api::PruneImagesRequest request;
  EXPECT_THAT(Call(manager, api::ImageCache::kPruneImages, request).value().names(),
              testing::ElementsAre("docker.io/library/pulled:latest"));
  request.set_all(true);
  EXPECT_THAT(Call(manager, api::ImageCache::kPruneImages, request).value().names(),
              testing::ElementsAre("docker.io/library/loaded:latest"));
  EXPECT_EQ(worker.store.prunes, 2);
  EXPECT_EQ(Resolve(manager, "", "loaded").status().code(), Code::kNotFound);
}

TEST_F(SharingTest, PruneKeepsAWorkersOnlyCopyOfAServicesImage) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  for (const char* name : {"named", "unused"}) {
    images::ImageInfo info = InfoOf(name, name, true);
    info.loaded_here = true;
    worker.store.Add(info, name);
  }
  AddTask("t1", "w2", "named");
  Settle();
  api::PruneImagesRequest request;
  request.set_all(true);
  EXPECT_THAT(Call(manager, api::ImageCache::kPruneImages, request).value().names(),
              testing::ElementsAre("docker.io/library/unused:latest"));
  EXPECT_EQ(worker.store.prunes, 0);
}

TEST_F(SharingTest, ACopyOfAProjectsFilesLastsWhileAServiceNeedsIt) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  for (const char* name : {"used", "earlier", "unused"}) {
    images::ImageInfo info = InfoOf(name, name, true);
    info.files_digest = "files";
    info.loaded_here = true;
    manager.store.Add(info, name);
    api::PublishImagesRequest request;
    *request.add_images() = ToImage(info);
    ASSERT_TRUE(Call(manager, api::ImageCache::kPublishImages, request).ok());
  }
  const std::string used = "used@" + DigestOf("used");
  world_.AddService("web", 1, [&](pb::Service& service) {
    auto* container = service.mutable_spec()->mutable_task()->mutable_container();
    container->set_image("app");
    option::kCopy.Set(container->mutable_labels(), used, "/www");
    container = service.mutable_previous_spec()->mutable_task()->mutable_container();
    option::kCopy.Set(container->mutable_labels(), "earlier@" + DigestOf("earlier"), "/www");
  });
  world_.AddTask("t1", "web", [](Task& task) { task.node_id = "w1"; });
  const std::string lease = images::LeaseOfCopy("t1", 0);
  EXPECT_TRUE(Resolve(worker, lease, used).ok());
  EXPECT_FALSE(Resolve(worker, lease, "unused@" + DigestOf("unused")).ok());
  EXPECT_EQ(Remove(manager, "earlier").code(), Code::kFailedPrecondition);
  api::PruneImagesRequest prune;
  prune.set_all(true);
  EXPECT_TRUE(Call(manager, api::ImageCache::kPruneImages, prune).ok());
  world_.sim().RunFor(29min);
  EXPECT_TRUE(Resolve(manager, "", "unused").ok());
  world_.sim().RunFor(33min);
  EXPECT_EQ(Resolve(manager, "", "unused").status().code(), Code::kNotFound);
  EXPECT_TRUE(Resolve(worker, lease, used).ok());
}

TEST_F(SharingTest, LeasesOfTasksThatAreGoneEnd) {
  Lead();
  TestNode& worker = AddNode("w1");
  AddTask("own", "w1", "app");
  worker.store.leases = {"own", "gone"};
  worker.leases.Schedule();
  world_.sim().RunFor(kLeaseCheckInterval + 1s);
  EXPECT_EQ(worker.store.leases.size(), 2U);
  world_.sim().RunFor(kLeaseCheckInterval);
  EXPECT_THAT(worker.store.leases, testing::ElementsAre("own"));
}

TEST_F(SharingTest, ALeaderWithoutTheServiceDelaysNoTask) {
  TestNode& worker = AddNode("w1");
  AddTask("t1", "w1", "app@" + DigestOf("content"));
  const SteadyTime before = world_.sim().Now();
  const Status refused = Resolve(worker, "t1").status();
  EXPECT_EQ(refused.code(), Code::kNotFound);
  EXPECT_THAT(refused.message(), HasSubstr("Docker Engine"));
  EXPECT_EQ(world_.sim().Now(), before);
  Lead();
  worker.Add("app", "content");
  world_.sim().RunFor(30s);
  EXPECT_TRUE(Resolve(worker, "t1").ok());
}

TEST(ImageFormTest, MalformedReportsAreRefused) {
  const api::Image good = ToImage(InfoOf("app", "content"));
  EXPECT_TRUE(IsWellFormed(good));
  api::Image bad = good;
  bad.set_name("app\n");
  EXPECT_FALSE(IsWellFormed(bad));
  bad = good;
  bad.set_digest("../other");
  EXPECT_FALSE(IsWellFormed(bad));
  bad = good;
  bad.mutable_named_at()->set_seconds(std::int64_t{1} << 60);
  EXPECT_FALSE(IsWellFormed(bad));
}

TEST_F(SharingTest, AWorkerGetsThePinnedImageOfItsTaskAndNoDigestThatItNamesItself) {
  Lead();
  TestNode& manager = AddNode("m1");
  TestNode& worker = AddNode("w1");
  ASSERT_TRUE(Load(manager, "app", "old").ok());
  ASSERT_TRUE(Load(manager, "secret", "private").ok());
  AddTask("t1", "w1", "app");
  AddTask("t2", "w1", "unknown");
  api::PinImageRequest question;
  question.set_task_id("t1");
  EXPECT_EQ(Call(worker, api::ImageCache::kPinImage, question)->digest(), DigestOf("old"));
  question.set_task_id("t2");
  question.set_digest(DigestOf("private"));
  EXPECT_TRUE(Call(worker, api::ImageCache::kPinImage, question).ok());
  EXPECT_FALSE(Resolve(worker, "t2", "unknown:latest@" + DigestOf("private")).ok());

  // The earlier image stays without a name, as in the real store.
  manager.store.all.front().name.clear();
  ASSERT_TRUE(Load(manager, "app", "new").ok());
  const std::string pinned = "app:latest@" + DigestOf("old");
  EXPECT_EQ(Resolve(worker, "t1", pinned)->digest, DigestOf("old"));
  EXPECT_TRUE(Resolve(worker, "t1", pinned)->loaded) << "it counts as loaded, so needs no registry";
  EXPECT_TRUE(manager.store.leases.contains(CopyLease(*images::FullName(pinned), DigestOf("old"))));
  EXPECT_THAT(Remove(manager, DigestOf("old")).message(), HasSubstr("is used by service t1"));
}

}  // namespace
}  // namespace swarm::image_sharing
