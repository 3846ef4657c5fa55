// Tests of the service Watch, with which clients follow the changes of the store.
// "Pinned by SwarmKit" marks behaviour that SwarmKit's own tests require.
#include <gmock/gmock.h>

#include "conformance/control_suite.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::conformance {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class ControlWatchSuite : public ControlFixture {
 protected:
  // Returns a request for all creations, updates and removals of one kind of object.
  static pb::WatchRequest All(const std::string& kind) {
    pb::WatchRequest request;
    auto* entry = request.add_entries();
    entry->set_kind(kind);
    entry->set_action(static_cast<pb::WatchActionKind>(7));
    return request;
  }
  std::unique_ptr<fakes::Received<pb::WatchMessage>> Watch(const pb::WatchRequest& request) {
    return Open<pb::WatchMessage>("Watch/Watch", request);
  }
};

// Pinned by SwarmKit.
TEST_F(ControlWatchSuite, BeginsWithAnEmptyMessageAndTellsEachTransactionAsOne) {
  const auto service = [](const std::string& id) {
    auto out = std::make_shared<pb::Service>();
    out->set_id(id);
    *out->mutable_spec() = ASpec(id);
    return out;
  };
  Put(*service("before"));
  const auto client = Watch(All("service"));
  ASSERT_THAT(client->messages, SizeIs(1));
  EXPECT_EQ(client->messages[0]->ByteSizeLong(), 0U);
  Write([&service](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(tx.Create(service("a")));
    SWARM_RETURN_IF_ERROR(tx.Create(service("b")));
    return tx.Remove<pb::Service>("before");
  });
  ASSERT_THAT(client->messages, SizeIs(2));
  using Event = std::pair<pb::WatchActionKind, std::string>;
  std::vector<Event> events;
  for (const auto& event : client->messages[1]->events()) {
    events.emplace_back(event.action(), event.object().service().id());
  }
  EXPECT_THAT(events,
              ElementsAre(Event(pb::WATCH_ACTION_CREATE, "a"), Event(pb::WATCH_ACTION_CREATE, "b"),
                          Event(pb::WATCH_ACTION_REMOVE, "before")));
  EXPECT_EQ(client->messages[1]->version().index(), store.Read()->index().value());
}

// A watch entry must name a kind of object.
TEST_F(ControlWatchSuite, RefusesWhatMakesNoSense) {
  const auto client = Watch(All(""));
  EXPECT_THAT(client->messages, IsEmpty());
  EXPECT_EQ(client->end, Status(Code::kInvalidArgument, "no kind of object specified"));
}

// A watch hides secrets, as every other answer does.
TEST_F(ControlWatchSuite, ShowsNoSecrets) {
  pb::WatchRequest request = All("secret");
  *request.add_entries() = All("cluster").entries(0);
  const auto client = Watch(request);
  pb::Secret secret;
  secret.set_id("s");
  secret.mutable_spec()->mutable_annotations()->set_name("password");
  secret.mutable_spec()->set_data("hunter2");
  Put(secret);
  pb::Cluster cluster;
  cluster.set_id("c");
  cluster.mutable_spec()->mutable_annotations()->set_name("default");
  cluster.mutable_root_ca()->set_ca_key("hunter2");
  Put(cluster);
  ASSERT_THAT(client->messages, SizeIs(3));
  EXPECT_EQ(client->messages[1]->events(0).object().secret().spec().annotations().name(),
            "password");
  EXPECT_EQ(client->messages[2]->events(0).object().cluster().id(), "c");
  for (const auto& message : client->messages) {
    EXPECT_EQ(message->SerializeAsString().find("hunter2"), std::string::npos);
  }
}

}  // namespace
}  // namespace swarm::conformance
