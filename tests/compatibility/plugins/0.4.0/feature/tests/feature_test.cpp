#include <fakes/router.h>
#include <fakes/world.h>
#include <gtest/gtest.h>
#include <kit/caller.h>

#include "example/expiry.pb.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_feature_template;

namespace swarm {

TEST(Feature, AStackEndsInTimeAlsoUnderTheNextLeader) {
  fakes::MemoryRouter router;
  fakes::World world;
  world.context().router_part = &router;
  world.Start(swarm_plugin_feature_template);
  world.AddService("web", 1, [](pb::Service& service) {
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())[access::kStackLabel] =
        "preview";
  });
  example::SetExpiryRequest request;
  request.set_stack("preview");
  request.mutable_ttl()->set_seconds(3600);
  router.Call(std::make_shared<fakes::MemoryCall>("/example.Expiries/SetExpiry", Identity(),
                                                  Listener::kLocal),
              Payload::Of(request), [](const auto& answer) { EXPECT_TRUE(answer.ok()); });

  const auto is_gone = [&world] { return !world.Service("web"); };
  EXPECT_FALSE(world.Until(is_gone, std::chrono::minutes(59)));
  world.Stop();
  world.Start(swarm_plugin_feature_template);
  EXPECT_TRUE(world.Until(is_gone, std::chrono::minutes(2)));
}

}  // namespace swarm
