#include <fakes/cluster.h>
#include <gtest/gtest.h>
#include <kit/caller.h>

#include "example/expiry.calls.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_feature_template;

namespace swarm {

TEST(Feature, AStackEndsInTimeAlsoUnderTheNextLeader) {
  fakes::FakeCluster cluster(swarm_plugin_feature_template);
  cluster.StartLeader();
  const auto add_service = [&cluster] {
    cluster.AddService("web", 1, [](pb::Service& service) {
      (*service.mutable_spec()->mutable_annotations()->mutable_labels())[access::kStackLabel] =
          "preview";
    });
  };
  add_service();
  example::SetExpiryRequest request;
  request.set_stack("preview");
  request.mutable_ttl()->set_seconds(3600);
  ASSERT_TRUE(cluster.Call(example::Expiries::kSetExpiry, request).ok());

  const auto is_gone = [&cluster] { return !cluster.Service("web"); };
  EXPECT_FALSE(cluster.Until(is_gone, std::chrono::minutes(59)));
  cluster.StartLeader();
  EXPECT_TRUE(cluster.Until(is_gone, std::chrono::minutes(2)));

  // The expiry was removed with its stack, so a later stack of the same name stays.
  cluster.sim().RunFor(std::chrono::seconds(5));
  add_service();
  cluster.StartLeader();
  EXPECT_FALSE(cluster.Until(is_gone, std::chrono::hours(2)));
}

}  // namespace swarm
