// Tests our gossip member in the gossip cluster of a stock Docker Engine: each accepts the other as
// a peer.
#include <gmock/gmock.h>

#include <condition_variable>
#include <future>
#include <map>
#include <mutex>
#include <sstream>

#include "gossip/participant.h"
#include "runtime/production.h"
#include "support/docker_engine.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

const std::string kPeers = "overlay_peer_table";
const std::string kEndpoints = "endpoint_table";

// Engines write their keys to the log: "Keys:[[1 2 ...] [...]]".
std::vector<std::string> KeysIn(const std::string& log) {
  std::vector<std::string> keys;
  const std::size_t begin = log.find("Keys:[[");
  if (begin == std::string::npos) return keys;
  std::string text = log.substr(begin + 7, log.find("]]", begin) - begin - 7);
  for (std::size_t at = text.find("] ["); !text.empty(); at = text.find("] [")) {
    std::istringstream numbers(text.substr(0, at));
    std::string& key = keys.emplace_back();
    for (int number = 0; numbers >> number;) key.push_back(static_cast<char>(number));
    text = at == std::string::npos ? "" : text.substr(at + 3);
  }
  return keys;
}

// Serialises a short string field of a protobuf message.
std::string Field(int number, const std::string& value) {
  return std::string(1, static_cast<char>(number << 3 | 2)) +
         std::string(1, static_cast<char>(value.size())) + value;
}

class Member final : public gossip::ParticipantEvents {
 public:
  explicit Member(std::string address)
      : runtime_(MakeRuntime()),
        loop_(runtime_->NewLoop("gossip", LoopKind::kShared)),
        address_(std::move(address)) {}
  ~Member() override {
    Stop();
    loop_->Stop();
  }
  Status Start(const std::vector<std::string>& keys, const std::string& engine) {
    Status status;
    OnLoop([&] {
      gossip::ParticipantOptions options;
      options.name = "ours";
      options.address = address_;
      auto made = gossip::Participant::Make(
          {*loop_, runtime_->clock(), runtime_->NewRandom(),
           gossip::MakeSocketTransport(*runtime_, *loop_, {address_}), Logger()},
          options, *this);
      status = made.status();
      if (!made.ok()) return;
      participant_ = *std::move(made);
      participant_->SetKeys(keys);
      participant_->Meet({engine});
    });
    return status;
  }
  // Stops without leaving the cluster, as a crash does.
  void Stop() {
    OnLoop([&] { participant_.reset(); });
    const std::lock_guard lock(mutex_);
    records_.clear();
  }
  void Leave() {
    std::promise<void> left;
    OnLoop([&] { participant_->Leave([&] { left.set_value(); }); });
    left.get_future().wait();
  }
  template <class Fn>
  void OnLoop(Fn fn) {
    std::promise<void> done;
    loop_->Post([&] {
      fn();
      done.set_value();
    });
    done.get_future().wait();
  }
  gossip::Participant& operator*() { return *participant_; }
  gossip::Participant* operator->() { return participant_.get(); }

  // Returns whether a record whose value contains the text arrives in time.
  bool AwaitRecord(const std::string& table, const std::string& text) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, 20s, [&] {
      for (const auto& [key, record] : records_) {
        if (record.table == table && record.value.contains(text)) return true;
      }
      return false;
    });
  }
  void OnRecord(const gossip::Record& record) override {
    const std::lock_guard lock(mutex_);
    records_[record.table + record.key] = record;
    changed_.notify_all();
  }
  void OnRecordGone(const gossip::Record& record) override {
    const std::lock_guard lock(mutex_);
    records_.erase(record.table + record.key);
    changed_.notify_all();
  }
  void OnMember(const gossip::KnownMember&) override {}

 private:
  const std::unique_ptr<Runtime> runtime_;
  const std::unique_ptr<Loop> loop_;
  const std::string address_;
  std::unique_ptr<gossip::Participant> participant_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, gossip::Record> records_;
};

TEST(GossipTest, AnEngineAcceptsOurMemberAsAPeer) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  DockerEngine engine;
  ASSERT_TRUE(engine.Start()) << engine.log();
  const auto docker = [&](const std::vector<std::string>& arguments) {
    const Finished done = engine.Docker(arguments);
    EXPECT_EQ(done.code, 0) << done.err;
    return done.out.substr(0, done.out.find('\n'));
  };
  docker({"swarm", "init", "--advertise-addr", engine.ip()});
  docker({"network", "create", "--driver", "overlay", "--attachable", "--subnet", "10.99.1.0/24",
          "back"});
  // Retry, because a busy engine gives up soon.
  ASSERT_TRUE(Eventually(
      [&] {
        engine.Docker({"rm", "--force", "theirs"});
        return engine
                   .Docker({"run", "--detach", "--name", "theirs", "--network", "back",
                            "busybox:latest", "serve"})
                   .code == 0;
      },
      120s))
      << engine.log();
  const std::string network = docker({"network", "inspect", "--format", "{{.Id}}", "back"});
  const auto keys = KeysIn(engine.log());
  ASSERT_EQ(keys.size(), 3U) << engine.log();

  const auto resolves = [&](const std::string& name, const std::string& address) {
    return Eventually(
        [&] {
          const std::string found =
              engine.Docker({"exec", "theirs", "nslookup", name, "127.0.0.11"}).out;
          return address.empty() ? !found.contains("10.99.1.") : found.contains(address);
        },
        20s);
  };
  const auto attach = [&](Member& member) {
    member->Attach(network);
    // Publish the records that a task has: its name and address, and the host behind that address.
    member->Put(
        {network, kEndpoints, std::string(64, 'a'), Field(1, "ours") + Field(5, "10.99.1.77"), ""});
    member->Put(
        {network, kPeers, std::string(64, 'a'),
         Field(1, "10.99.1.77/24") + Field(2, "02:42:0a:63:01:4d") + Field(3, engine.outside_ip()),
         ""});
  };

  Member member(engine.outside_ip());
  const Status started = member.Start(keys, engine.ip());
  ASSERT_TRUE(started.ok()) << started;
  member.OnLoop([&] { attach(member); });
  EXPECT_TRUE(member.AwaitRecord(kEndpoints, "theirs")) << engine.log();
  EXPECT_TRUE(member.AwaitRecord(kPeers, engine.ip()));
  member.OnLoop([&] {
    EXPECT_EQ(member->members().size(), 1U);
    EXPECT_EQ(member->MembersOf(network).size(), 1U);
  });
  EXPECT_TRUE(resolves("ours", "10.99.1.77")) << engine.log();

  // Our member restarts under the same name before the engine has noticed its absence.
  member.Stop();
  ASSERT_TRUE(member.Start(keys, engine.ip()).ok());
  member.OnLoop([&] { attach(member); });
  EXPECT_TRUE(member.AwaitRecord(kEndpoints, "theirs"));
  member.OnLoop([&] {
    member->Put(
        {network, kEndpoints, std::string(64, 'b'), Field(1, "more") + Field(5, "10.99.1.78"), ""});
    member->Remove(network, kEndpoints, std::string(64, 'a'));
  });
  EXPECT_TRUE(resolves("more", "10.99.1.78")) << engine.log();
  EXPECT_TRUE(resolves("ours", ""));
  EXPECT_THAT(engine.log(), Not(HasSubstr("NodeFailed")));
  EXPECT_THAT(engine.log(), Not(HasSubstr("timed out")));

  member.Leave();
  EXPECT_TRUE(Eventually([&] { return engine.log().contains("NodeActive --> NodeLeft"); }, 10s))
      << engine.log();
  EXPECT_TRUE(resolves("more", ""));
}

}  // namespace
}  // namespace swarm::test
