// Pulls from registries and from other nodes.
#include <atomic>
#include <condition_variable>
#include <cstdlib>
#include <fstream>
#include <set>

#include "base/encoding.h"
#include "kit/http.h"
#include "registry/login.h"
#include "registry/reference.h"
#include "store_rig.h"

namespace swarm::images::test {
namespace {

using Request = RegistryServer::Request;

std::string LoginOf(const std::string& name, const std::string& password) {
  return base::EncodeBase64(R"({"username":")" + name + R"(","password":")" + password + "\"}");
}

std::string Answer(int status, const std::string& headers = "", const std::string& body = "") {
  return "HTTP/1.1 " + std::to_string(status) + " X\r\nConnection: close\r\n" + headers +
         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

std::ptrdiff_t Count(const RegistryServer& server, const std::string& part) {
  const auto requests = server.requests();
  return std::count_if(requests.begin(), requests.end(),
                       [&](const std::string& line) { return line.contains(part); });
}

// Holds a registry's requests back until the gate is opened.
class Gate {
 public:
  void Pass() {
    std::unique_lock lock(mutex_);
    opened_.wait_for(lock, std::chrono::minutes(1), [this] { return open_; });
  }
  void Open() {
    const std::lock_guard lock(mutex_);
    open_ = true;
    opened_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable opened_;
  bool open_ = false;
};

// Answers from another store, in small pieces.
class OtherNode final : public Peers {
 public:
  void Resolve(Request request, Function<void(Result<PeerImage>)> done) noexcept override {
    if (silent) return;
    const auto info = node.store->Find(request.image);
    if (!info.ok()) return done(info.status());
    done(PeerImage{info->digest, info->loaded, info->named_at});
  }
  void Read(Request, std::string digest, std::uint64_t offset,
            Function<void(Result<std::string>)> done) noexcept override {
    auto piece = node.store->ReadBlob(digest, offset, 100);
    if (lying && piece.ok() && !piece->empty()) (*piece)[0] ^= 1;
    done(std::move(piece));
  }

  Node node;
  std::atomic<bool> lying = false;
  std::atomic<bool> silent = false;
};

class PullTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_EQ(node_.Open(), Status::Ok());
    Push(server_, "team/app:v1", image_);
  }
  void TearDown() override { gate_.Open(); }
  void JoinOther() {
    ASSERT_EQ(other_.node.Open(), Status::Ok());
    ASSERT_EQ(node_.Open([this](StoreOptions& options) { options.peers = &other_; }), Status::Ok());
  }
  bool IsLayer(const Request& request) const {
    return request.path.ends_with(image_.layers[0]) || request.path.ends_with(image_.layers[1]);
  }

  const BuiltImage image_ =
      BuildImage({.layers = {Tar({{"base", Noise(300'000, 1)}}), Tar({{"top", "2"}})}});
  Gate gate_;
  std::atomic<int> count_ = 0;
  RegistryServer server_;
  const std::string name_ = server_.host() + "/team/app:v1";
  OtherNode other_;
  Node node_;
};

TEST_F(PullTest, UnpacksEveryKindOfImageAndReadsItsConfiguration) {
  SKIP_UNLESS_ROOT();
  for (const Compression compression :
       {Compression::kNone, Compression::kGzip, Compression::kZstd}) {
    const std::string task = std::to_string(static_cast<int>(compression));
    const BuiltImage image = BuildImage(
        {.layers = {Tar({{"a", task}}), Tar({{"b", "2"}})},
         .config =
             R"({"Entrypoint":["/e"],"cmd":"c","ENV":["A=1"],"User":"me","WorkingDir":"/w","StopSignal":"SIGQUIT",
          "Volumes":{"/z":{},"/a":{}},"Labels":{"k":"v"},"Healthcheck":{"Test":["CMD","x"],"Interval":1500000000,"Retries":2}})",
         .compression = compression,
         .docker_types = compression == Compression::kGzip});
    Push(server_, "team/app:v1", image);
    const auto got = node_.Unpack(task, name_);
    ASSERT_THAT(got, Succeeds());
    EXPECT_EQ(got->id, image.id);
    ASSERT_EQ(got->layers.size(), 2U);
    EXPECT_EQ(ReadText(got->layers[0] + "/a") + ReadText(got->layers[1] + "/b"), task + "2");
    const ImageConfig& config = got->config;
    EXPECT_THAT(config.entrypoint, ElementsAre("/e"));
    EXPECT_THAT(config.cmd, ElementsAre("c"));
    EXPECT_THAT(config.env, ElementsAre("A=1"));
    EXPECT_THAT(config.volumes, ElementsAre("/a", "/z"));
    EXPECT_EQ(config.user + config.working_dir + config.stop_signal + config.labels.at("k"),
              "me/wSIGQUITv");
    ASSERT_TRUE(config.healthcheck);
    EXPECT_EQ(config.healthcheck->ShortDebugString(),
              R"(test: "CMD" test: "x" interval { seconds: 1 nanos: 500000000 } retries: 2)");
  }
}

TEST_F(PullTest, ChoosesThePlatformAndKnowsTheImageByItsIndex) {
  const BuiltImage foreign = BuildImage({.layers = {Tar({{"a", "1"}})}, .architecture = "s390x"});
  const BuiltImage index = BuildIndex("", {foreign, image_});
  Push(server_, "team/app:v1", index);
  const auto got = node_.Fetch("a", name_);
  ASSERT_THAT(got, Succeeds());
  EXPECT_EQ(got->id, image_.id);
  EXPECT_EQ(Count(server_, foreign.digest), 0);
  EXPECT_EQ(node_.store->Find(name_)->digest, index.digest);
  EXPECT_THAT(*node_.store->BlobsOf(name_), ElementsAre(index.digest, image_.digest, image_.id,
                                                        image_.layers[0], image_.layers[1]));

  Push(server_, "team/app:v1", BuildIndex("", {foreign}));
  EXPECT_THAT(node_.Fetch("b", name_),
              FailsWith(Code::kFailedPrecondition, "only for linux/s390x"));
  Push(server_, "team/app:v1", foreign);
  // An image without an index is accepted, because its architecture is often only mislabeled.
  if (geteuid() == 0) {
    EXPECT_THAT(node_.Unpack("b", name_), Succeeds());
  }
  Push(server_, "team/app:v1", index);
  ASSERT_THAT(node_.Fetch("d", name_), Succeeds());

  ASSERT_EQ(node_.Open(), Status::Ok());
  const std::size_t asked = server_.requests().size();
  EXPECT_THAT(node_.Fetch("c", name_ + "@" + index.digest), Succeeds());
  EXPECT_EQ(server_.requests().size(), asked);
}

TEST_F(PullTest, FiveHundredTasksShareOnePullWithParallelLayers) {
  ASSERT_EQ(
      node_.Open([](StoreOptions& options) { options.reuse_answer_for = std::chrono::hours(1); }),
      Status::Ok());
  server_.Intercept([this](const Request& request) {
    if (IsLayer(request)) gate_.Pass();
    return "";
  });
  std::vector<Node::Pending> tasks(500);
  for (std::size_t i = 0; i < tasks.size(); ++i)
    tasks[i] = node_.Begin({"t" + std::to_string(i), name_, ""}, geteuid() == 0);
  EXPECT_TRUE(Eventually([&] { return Count(server_, "/blobs/") == 3; }));
  EXPECT_TRUE(Eventually([&] { return node_.progress() == "pulling the image: 0.0 MB of 0.3 MB"; }))
      << node_.progress();
  gate_.Open();
  for (Node::Pending& task : tasks) ASSERT_THAT(task.result.get(), Succeeds());
  EXPECT_THAT(node_.Fetch("late", name_), Succeeds());
  EXPECT_EQ(server_.requests().size(), 5U);
  EXPECT_EQ(node_.store->Leases().size(), 501U);
}

TEST_F(PullTest, ImagesThatShareALayerFetchItOnce) {
  Push(server_, "team/other:v1", BuildImage({.layers = {Tar({{"base", Noise(300'000, 1)}})}}));
  server_.Intercept([this](const Request& request) {
    if (IsLayer(request)) gate_.Pass();
    return "";
  });
  Node::Pending first = node_.Begin({"a", name_, ""}, false);
  Node::Pending second = node_.Begin({"b", server_.host() + "/team/other:v1", ""}, false);
  EXPECT_TRUE(Eventually([&] { return Count(server_, "/blobs/") >= 4; }));
  gate_.Open();
  EXPECT_THAT(first.result.get(), Succeeds());
  EXPECT_THAT(second.result.get(), Succeeds());
  EXPECT_EQ(Count(server_, image_.layers[0]), 1);
}

TEST_F(PullTest, FollowsItsPolicyAndKeepsLeasesOverARestart) {
  ASSERT_THAT(node_.Fetch("old", name_), Succeeds());
  const BuiltImage newer = ImageWith("", "newer");
  Push(server_, "team/app:v1", newer);
  ASSERT_EQ(node_.Open([](StoreOptions& options) { options.pull = PullPolicy::kMissing; }),
            Status::Ok());
  EXPECT_EQ(node_.Fetch("a", name_)->id, image_.id);
  ASSERT_EQ(node_.Open([](StoreOptions& options) { options.pull = PullPolicy::kNever; }),
            Status::Ok());
  EXPECT_THAT(node_.Fetch("b", name_ + "x"), FailsWith(Code::kNotFound, "never"));
  node_.store->Release("a");
  ASSERT_EQ(node_.Open(), Status::Ok());
  EXPECT_THAT(node_.store->Leases(), ElementsAre("old"));
  EXPECT_EQ(node_.Fetch("new", name_)->id, newer.id);
  EXPECT_EQ(node_.Fetch("old", name_)->id, image_.id);
  EXPECT_THAT(node_.Names(), ElementsAre("", name_));
  for (const int status : {401, 404, 429, 503}) {
    server_.Fail(status);
    EXPECT_EQ(node_.Fetch("t" + std::to_string(status), name_)->id, newer.id);
  }
  EXPECT_THAT(node_.Fetch("../t", name_), FailsWith(Code::kInvalidArgument, "not a task ID"));
}

TEST_F(PullTest, UsesTheClustersImageIfOnlyTheNewerManifestIsRefused) {
  JoinOther();
  ASSERT_THAT(other_.node.Fetch("a", name_), Succeeds());
  Push(server_, "team/app:v1", ImageWith("", "newer"));
  server_.Intercept([](const Request& request) {
    return request.method == "GET" ? Answer(429, "Retry-After: 3600\r\n") : "";
  });
  for (Node* node : {&other_.node, &node_}) EXPECT_EQ(node->Fetch("b", name_)->id, image_.id);
}

TEST_F(PullTest, LogsInOverTlsWithAPrivateCa) {
  RegistryServer closed({.tls = true, .login = "me:secret", .tokens = true});
  Push(closed, "app:v1", image_);
  const std::string name = closed.host() + "/app:v1";
  EXPECT_THAT(node_.Fetch("a", name, LoginOf("me", "secret")),
              FailsWith(Code::kUnavailable, "certificate"));
  WriteText(node_.scratch / "ca.pem", closed.certificate_pem());
  ASSERT_EQ(node_.Open([this](StoreOptions& options) {
    options.authorities = {node_.scratch / "ca.pem"};
  }),
            Status::Ok());
  EXPECT_THAT(node_.Fetch("a", name), FailsWith(Code::kUnauthenticated, "requires a login"));
  EXPECT_THAT(node_.Fetch("a", name, LoginOf("me", "wrong")),
              FailsWith(Code::kUnauthenticated, "refused"));
  EXPECT_THAT(node_.Fetch("a", name, LoginOf("me", "secret")), Succeeds());
  EXPECT_EQ(Count(closed, "/token"), 3);
}

TEST_F(PullTest, ShowsTheLoginToNoOtherServer) {
  std::atomic<bool> leaked = false;
  server_.Intercept([&](const Request& request) {
    // The server may be shown the anonymous token that it has issued itself, and nothing else.
    if (request.head.contains("Authorization: Bearer own")) return std::string();
    if (request.head.contains("Authorization")) leaked = true;
    if (count_ > 0 && request.path.starts_with("/token"))
      return Answer(200, "", R"({"token":"own"})");
    const std::string challenge =
        "WWW-Authenticate: Bearer realm=\"http://" + server_.host() + "/token\"\r\n";
    return Answer(401, challenge);
  });
  RegistryServer closed({.login = "me:secret"});
  Push(closed, "app:v1", image_);
  closed.Intercept([this](const Request& request) {
    return IsLayer(request)
               ? Answer(307, "Location: http://" + server_.host() + request.path + "\r\n", "moved")
               : "";
  });
  const std::string name = closed.host() + "/app:v1";
  EXPECT_THAT(node_.Fetch("a", name, LoginOf("me", "secret")),
              FailsWith(Code::kPermissionDenied, "redirects"));
  count_ = 1;
  EXPECT_THAT(node_.Fetch("a", name, LoginOf("me", "secret")), Succeeds());
  EXPECT_FALSE(leaked);
  node_.store.reset();
  server_.Intercept(nullptr);
}

TEST_F(PullTest, ElfHeadersDecideWhetherAnImageIsForeign) {
  SKIP_UNLESS_ROOT();
  std::string own(20, '\0');
  std::ifstream("/proc/self/exe").read(own.data(), 20);
  const std::string lower = Tar({{"bin/sh", own.substr(0, 18) + "??", TarEntry::kFile, 0755},
                                 {"link", "/bin/sh", TarEntry::kSymbolicLink}});
  const BuiltImage foreign = BuildImage({.layers = {lower}, .architecture = "s390x"});
  Push(server_, "team/app:v1", foreign);
  for (const char* task : {"a", "b"}) {
    EXPECT_THAT(node_.Unpack(task, name_),
                FailsWith(Code::kFailedPrecondition, "it is for linux/s390x"));
  }
  EXPECT_EQ(Count(server_, foreign.layers[0]), 1);
  Push(server_, "team/app:v1",
       BuildImage({.layers = {lower, Tar({{"app", own, TarEntry::kFile, 0755}})},
                   .architecture = "s390x"}));
  EXPECT_THAT(node_.Unpack("c", name_), Succeeds());
}

TEST_F(PullTest, AsksMirrorsFirstAndFallsBackOnWrongBytes) {
  RegistryServer mirror;
  Push(mirror, "team/app:v1", image_);
  mirror.Intercept([this](const Request& request) {
    return request.path.contains(image_.layers[1]) ? Answer(200, "", "lie") : "";
  });
  ASSERT_EQ(
      node_.Open([&](StoreOptions& options) { options.mirrors[server_.host()] = {mirror.host()}; }),
      Status::Ok());
  EXPECT_THAT(node_.Fetch("a", name_), Succeeds());
  EXPECT_THAT(server_.requests(), ElementsAre("GET /v2/team/app/blobs/" + image_.layers[1]));
}

TEST_F(PullTest, GoesThroughTheProxyOfTheEnvironment) {
  server_.Intercept([this](Request request) {
    constexpr std::string_view kOrigin = "http://registry.invalid";
    if (!request.path.starts_with(kOrigin)) return Answer(500);
    request.path.erase(0, kOrigin.size());
    return server_.Answer(request);
  });
  ASSERT_EQ(node_.Open([](StoreOptions& options) { options.plain_http = {"registry.invalid"}; }),
            Status::Ok());
  const char* present = std::getenv("http_proxy");
  const std::string before = present ? present : "";
  setenv("http_proxy", ("http://" + server_.host()).c_str(), 1);
  EXPECT_THAT(node_.Fetch("a", "registry.invalid/team/app:v1"), Succeeds());
  setenv("http_proxy", before.c_str(), 1);
}

TEST_F(PullTest, ObeysRetryAfter) {
  server_.Intercept(
      [this](const Request&) { return count_++ == 0 ? Answer(429, "Retry-After: 1\r\n") : ""; });
  EXPECT_THAT(node_.Fetch("a", name_), Succeeds());
  server_.Intercept([](const Request&) { return Answer(429, "Retry-After: 3600\r\n"); });
  for (int i = 0; i < 2; ++i)
    EXPECT_THAT(node_.Fetch("b", name_ + "x"),
                FailsWith(Code::kResourceExhausted, "limits the rate"));
  EXPECT_EQ(Count(server_, "v1x"), 1);
}

TEST_F(PullTest, RefusesBytesThatHaveAnotherDigest) {
  for (const std::string& digest : {image_.digest, image_.id, image_.layers[0]}) {
    for (const std::string& wrong : {std::string("{}"), image_.blobs.at(digest) + " "}) {
      server_.Intercept([digest, wrong](const Request& request) {
        return request.path.ends_with(digest) ? Answer(200, "", wrong) : "";
      });
      EXPECT_THAT(node_.Fetch("a", name_), FailsWith(Code::kDataLoss, "arrived"));
      EXPECT_THAT(node_.store->ReadBlob(digest, 0, 1), FailsWith(Code::kNotFound, digest));
    }
  }
  EXPECT_THAT(node_.Names(), IsEmpty());
  server_.Intercept(nullptr);
  EXPECT_THAT(node_.Fetch("a", name_), Succeeds());
}

TEST_F(PullTest, ContinuesWhereAKilledNodeStopped) {
  const std::string& layer = image_.layers[0];
  server_.Intercept([this, layer](const Request& request) -> std::string {
    if (!request.path.ends_with(layer)) return "";
    if (++count_ == 2) gate_.Pass();
    if (count_ > 1) {
      EXPECT_THAT(request.head, HasSubstr("Range: bytes=100000-"));
      return "";
    }
    const std::string whole = server_.Answer(request);
    return whole.substr(0, whole.find("\r\n\r\n") + 4 + 100'000);
  });
  const Node::Pending pending = node_.Begin({"a", name_, ""}, false);
  ASSERT_TRUE(Eventually(
      [&] { return count_ == 2 && node_.store->ReadBlob(image_.layers[1], 0, 1).ok(); }));
  // A copy of the folder has the state that a kill at this moment would leave.
  Node restarted;
  std::filesystem::copy(node_.folder, restarted.folder, std::filesystem::copy_options::recursive);
  std::filesystem::create_directories(restarted.folder + "/l/half-unpacked/bin");
  ASSERT_EQ(restarted.Open(), Status::Ok());
  EXPECT_THAT(restarted.Names(), IsEmpty());
  EXPECT_THAT(NamesIn(restarted.folder + "/l"), IsEmpty());
  EXPECT_THAT(restarted.Fetch("a", name_), Succeeds());
  EXPECT_EQ(Count(server_, layer), 3);
  EXPECT_EQ(Count(server_, image_.layers[1]), 1);
}

TEST_F(PullTest, CopesWithIgnoredRangesAndDamagedPartialFiles) {
  const std::string& blob = image_.blobs.at(image_.layers[0]);
  WriteText(node_.folder + "/partial/" + image_.layers[0].substr(7), blob.substr(0, 1000));
  WriteText(node_.folder + "/partial/" + image_.layers[1].substr(7), "junk");
  server_.Intercept([this, blob](const Request& request) {
    return request.path.ends_with(image_.layers[0]) ? Answer(200, "", blob) : "";
  });
  EXPECT_THAT(node_.Fetch("a", name_), Succeeds());
  EXPECT_EQ(Count(server_, image_.layers[0]), 1);
}

TEST_F(PullTest, UnpacksLayersWhileTheyAndThoseBelowAreStillDownloaded) {
  SKIP_UNLESS_ROOT();
  // Each layer is larger than the pieces in which it is decompressed.
  const BuiltImage large = BuildImage(
      {.layers = {Tar({{"base", Noise(300'000, 1)}}), Tar({{"top", Noise(300'000, 2)}})}});
  Push(server_, "team/app:v1", large);
  server_.Intercept([this, base = large.layers[0]](const Request& request) -> std::string {
    if (!request.path.ends_with(base)) return "";
    const std::string whole = server_.Answer(request);
    if (++count_ == 1) return whole.substr(0, whole.size() - 10'000);
    gate_.Pass();
    return "";
  });
  Node::Pending pending = node_.Begin({"a", name_, ""}, true);
  ASSERT_TRUE(Eventually([this] {
    std::set<std::string> files;
    for (const std::string& layer : NamesIn(node_.folder + "/l")) {
      for (const std::string& name : NamesIn(node_.folder + "/l/" + layer)) files.insert(name);
    }
    return files == std::set<std::string>{"base", "top"};
  }));
  EXPECT_THAT(NamesIn(node_.folder + "/layers"), IsEmpty());
  gate_.Open();
  const auto image = pending.result.get();
  ASSERT_THAT(image, Succeeds());
  EXPECT_EQ(ReadText(image->layers[0] + "/base"), Noise(300'000, 1));
}

TEST_F(PullTest, KeepsNothingThatWasUnpackedFromWrongBytes) {
  SKIP_UNLESS_ROOT();
  const std::string forged = Compress(Tar({{"forged", Noise(280'000, 2)}}), Compression::kGzip);
  WriteText(node_.folder + "/partial/" + image_.layers[0].substr(7), forged);
  server_.Intercept([this](const Request& request) {
    if (request.path.ends_with(image_.layers[0])) gate_.Pass();
    return std::string();
  });
  Node::Pending pending = node_.Begin({"a", name_, ""}, true);
  ASSERT_TRUE(Eventually([this] {
    return std::ranges::any_of(NamesIn(node_.folder + "/l"), [this](const std::string& layer) {
      return std::filesystem::exists(node_.folder + "/l/" + layer + "/forged");
    });
  }));
  gate_.Open();
  const auto image = pending.result.get();
  ASSERT_THAT(image, Succeeds());
  EXPECT_THAT(NamesIn(image->layers[0]), ElementsAre("base"));
  EXPECT_EQ(NamesIn(node_.folder + "/l").size(), 2U);
}

TEST_F(PullTest, PrefetchesOnlyForATaskThatRunsAnUnpackedImage) {
  SKIP_UNLESS_ROOT();
  const BuiltImage next = ImageWith("", "next");
  Push(server_, "team/app:v2", next);
  const std::string next_name = server_.host() + "/team/app:v2";
  const auto prefetch = [&](const std::string& task) {
    return Await<Status>(
        [&](const auto& done) { node_.store->Prefetch({task, next_name, ""}, done); });
  };
  ASSERT_THAT(node_.Fetch("a", name_), Succeeds());
  EXPECT_EQ(prefetch("a"), Status::Ok());
  EXPECT_EQ(prefetch("unknown"), Status::Ok());
  EXPECT_EQ(Count(server_, "v2/team/app/manifests/v2"), 0);

  ASSERT_THAT(node_.Unpack("a", name_), Succeeds());
  EXPECT_EQ(prefetch("a"), Status::Ok());
  EXPECT_THAT(node_.store->Leases(), ElementsAre("a"));
  EXPECT_EQ(NamesIn(node_.folder + "/layers").size(), 3U);
  EXPECT_THAT(node_.Unpack("b", next_name), Succeeds());
  EXPECT_EQ(Count(server_, next.layers[0]), 1);
}

TEST_F(PullTest, FetchesDamagedBlobsAgain) {
  SKIP_UNLESS_ROOT();
  ASSERT_THAT(node_.Fetch("a", name_), Succeeds());
  WriteText(node_.folder + "/blobs/" + image_.layers[1].substr(7), "junk");
  EXPECT_THAT(node_.Unpack("a", name_), FailsWith(Code::kDataLoss, "damaged on the disk"));
  EXPECT_THAT(node_.Unpack("a", name_), Succeeds());
  WriteText(node_.folder + "/blobs/" + image_.id.substr(7), "junk");
  ASSERT_EQ(node_.Open(), Status::Ok());
  EXPECT_THAT(node_.Names(), IsEmpty());
  EXPECT_THAT(node_.Unpack("a", name_), Succeeds());
}

TEST_F(PullTest, ACancelledTaskGetsNoLeaseAndThePullContinues) {
  server_.Intercept([this](const Request& request) {
    if (IsLayer(request)) gate_.Pass();
    return "";
  });
  Node::Pending cancelled = node_.Begin({"a", name_, ""}, false);
  Node::Pending released = node_.Begin({"b", name_, ""}, false);
  Node::Pending staying = node_.Begin({"c", name_, ""}, false);
  ASSERT_TRUE(Eventually([&] { return Count(server_, "/blobs/") == 3; }));
  cancelled.handle.reset();
  node_.store->Release("b");
  EXPECT_THAT(released.result.get(), FailsWith(Code::kCancelled, "released"));
  // What a pull has fetched so far is not collected.
  EXPECT_EQ(node_.Prune(true)->bytes, 0U);
  gate_.Open();
  EXPECT_THAT(staying.result.get(), Succeeds());
  EXPECT_THAT(node_.store->Leases(), ElementsAre("c"));
}

TEST_F(PullTest, TakesALoadedImageFromAnotherNodeAndAsksNoRegistry) {
  JoinOther();
  for (const char* version : {"1", "2"}) {
    const BuiltImage image = ImageWith(name_, version);
    ASSERT_THAT(other_.node.Load(OciArchive({image})), Succeeds());
    const auto got = node_.Fetch(version, name_);
    ASSERT_THAT(got, Succeeds());
    EXPECT_EQ(got->id, image.id);
  }
  EXPECT_THAT(server_.requests(), IsEmpty());
  const ImageInfo info = *node_.store->Find(name_);
  EXPECT_TRUE(info.loaded && !info.loaded_here);
  EXPECT_EQ(info.named_at, other_.node.store->Find(name_)->named_at);
  ASSERT_THAT(other_.node.Load(OciArchive({ImageWith(name_, "3")})), Succeeds());
  other_.lying = true;
  EXPECT_THAT(node_.Fetch("3", name_), FailsWith(Code::kDataLoss, "another digest"));
  other_.silent = true;
  EXPECT_EQ(node_.Fetch("3", name_)->id, info.id);
}

TEST_F(PullTest, UsesANewlyLoadedImageAfterARegistryTimeout) {
  JoinOther();
  ASSERT_THAT(node_.Fetch("a", name_), Succeeds());
  ASSERT_EQ(node_.Open([this](StoreOptions& options) {
    options.peers = &other_;
    options.plain_http = {server_.host()};
    options.timeout = std::chrono::seconds(1);
  }),
            Status::Ok());
  server_.Intercept([this](const Request&) {
    gate_.Pass();
    return "";
  });
  EXPECT_EQ(node_.Fetch("b", name_)->id, image_.id);
  const BuiltImage loaded = ImageWith(name_, "loaded");
  ASSERT_THAT(other_.node.Load(OciArchive({loaded})), Succeeds());
  EXPECT_EQ(node_.Fetch("c", name_)->id, loaded.id);
}

TEST_F(PullTest, TakesAPulledImageFromAnotherNodeWhenTheRegistryFails) {
  JoinOther();
  ASSERT_THAT(other_.node.Fetch("a", name_), Succeeds());
  for (const int status : {401, 429, 503}) {
    for (const std::string& name : {name_, name_ + "@" + image_.digest}) {
      server_.Fail(status);
      const std::size_t asked = server_.requests().size();
      EXPECT_THAT(node_.Fetch("a", name), Succeeds()) << status;
      EXPECT_EQ(server_.requests().size(), asked + 1);
      node_.store->Release("a");
      EXPECT_THAT(node_.Prune(false)->ids, ElementsAre(image_.id));
    }
  }
}

TEST_F(PullTest, PullsFromDebiansRegistryWithALogin) {
  SKIP_UNLESS_ROOT();
  if (::access("/usr/bin/docker-registry", X_OK) != 0 || ::access("/usr/bin/htpasswd", X_OK) != 0) {
    GTEST_SKIP() << "docker-registry or htpasswd is missing; run tools/setup --tests";
  }
  const TemporaryFolder folder;
  WriteText(folder / "users", swarm::test::Execute({"htpasswd", "-Bbn", "me", "secret"}).out);
  WriteText(folder / "config.yml",
            "version: 0.1\nhttp: {addr: '127.0.0.1:0'}\nstorage: {filesystem: {rootdirectory: " +
                folder / "data" + "}}\nauth: {htpasswd: {realm: test, path: " + folder / "users" +
                "}}\n");
  const swarm::test::Process registry({"/usr/bin/docker-registry", "serve", folder / "config.yml"},
                                      folder / "log");
  std::string host;
  ASSERT_TRUE(Eventually([&] {
    const std::string log = ReadText(folder / "log");
    const std::size_t at = log.find("listening on 127");
    if (at != std::string::npos) host = log.substr(at + 13, log.find('"', at) - at - 13);
    return !host.empty();
  })) << ReadText(folder / "log");

  const auto transport = http::MakeTransport(node_.runtime(), {});
  const auto send = [&](const std::string& method, const std::string& url, const std::string& type,
                        const std::string& body) {
    const http::Request request{
        method,
        url,
        {{"Authorization", "Basic " + base::EncodeBase64("me:secret")}, {"Content-Type", type}},
        body,
        "",
        nullptr,
        true};
    return *Await<Result<http::Reply>>([&](const auto& done) { transport->Send(request, done); });
  };
  const std::string base = "http://" + host + "/v2/team/app/";
  for (const auto& [digest, blob] : image_.blobs) {
    std::string url =
        send("POST", base + "blobs/uploads/", "text/plain", "").headers.at("location");
    ASSERT_EQ(
        send("PUT", url.append("&digest=").append(digest), "application/octet-stream", blob).status,
        201);
  }
  ASSERT_EQ(send("PUT", base + "manifests/" + image_.digest,
                 "application/vnd.oci.image.manifest.v1+json", image_.manifest)
                .status,
            201);
  ASSERT_EQ(send("PUT", base + "manifests/v1", "application/vnd.oci.image.index.v1+json",
                 BuildIndex("", {image_}).manifest)
                .status,
            201);

  const std::string name = host + "/team/app:v1";
  EXPECT_THAT(node_.Unpack("a", name), FailsWith(Code::kUnauthenticated, "requires a login"));
  EXPECT_THAT(node_.Unpack("a", name + "x", LoginOf("me", "secret")),
              FailsWith(Code::kNotFound, "no such image"));
  WriteText(node_.folder + "/partial/" + image_.layers[0].substr(7),
            image_.blobs.at(image_.layers[0]).substr(0, 1000));
  const auto got = node_.Unpack("a", name, LoginOf("me", "secret"));
  ASSERT_THAT(got, Succeeds());
  EXPECT_TRUE(ReadText(got->layers[0] + "/base") == Noise(300'000, 1));
  EXPECT_TRUE(
      Eventually([&] { return ReadText(folder / "log").find("\" 206 ") != std::string::npos; }));
}

}  // namespace
}  // namespace swarm::images::test
