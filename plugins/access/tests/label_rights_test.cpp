#include "label_rights.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "conditions/internal_labels.h"

namespace swarm::access {
namespace {

// Returns a letter each for a service, a container, a secret or config, a network and a volume:
// F is free, E needs the permission `exec`, L needs `label:NAME`, and - is never allowed.
std::string LettersOfLabel(std::string_view label) {
  using enum LabelledObject;
  std::string letters;
  for (const LabelledObject object : {kService, kContainer, kPayload, kNetwork, kVolume}) {
    const auto needs = NeedsOfLabel(label, object);
    letters += needs ? "FEL"[std::to_underlying(*needs)] : '-';
  }
  return letters;
}

TEST(LabelRightsTest, FollowFromTheDeclarations) {
  const std::pair<const char*, const char*> rows[] = {
      {"FFFFF", "team swarm swarmd.x com.docker.stack.image"},
      {"FF---",
       "swarm.executor swarm.privileged swarm.devices swarm.gpus swarm.docker-socket "
       "swarm.publish-address swarm.network-mode swarm.may-complete swarm.may-start-unhealthy "
       "swarm.run-once swarm.await-ports swarm.stop-first-with-data "
       "swarm.check-ports swarm.domain swarm.domain.password swarm.domain.header.x-a "
       "swarm.domain.misspelt swarm.volumes swarm.volumes.near swarm.machine swarm.project-node "
       "swarm.backup swarm.backup.schedule swarm.backup.keep swarm.backup.max-pause "
       "swarm.backup.dump-path swarm.backup.check swarm.backup.check-timeout swarm.schedule "
       "swarm.schedule.zone swarm.schedule.overlap swarm.schedule.missed swarm.schedule.on-deploy "
       "swarm.rebalance swarm.autoscale.min swarm.autoscale.max swarm.autoscale.cpu "
       "swarm.autoscale.memory swarm.autoscale.target swarm.autoscale.cooldown "
       "swarm.image-updates com.docker.swarm.constraints com.docker.swarm.affinities "
       "com.docker.swarm.whitelists"},
      // swarmctl writes these, or sends them back, with the deployer's rights.
      {"FF---",
       "swarm.run-of swarm.pre-start swarm.mount:data swarm.executor.migrated "
       "swarm.image-updates.tried"},
      {"EF---", "swarm.backup.dump"},
      {"LL---", "swarm.autoscale.query swarm.of-a-plugin swarm.backup.misspelt swarm.domains"},
      {"--F--", "swarm.certificate swarm.project-file swarm.version-of swarm.version-deployed"},
      {"---F-", "swarm.network-of"},
      {"-----",
       "swarm.engine-network "
       "swarm.engine-host swarm.drain swarm.replace-machine swarm.encrypt swarm.silence-timeout "
       "swarm.allow.privileged swarm.allow.anything swarm.expects:data swarm.slot.service "
       "com.docker.swarm.service.name com.docker.swarm.constraints.x"},
  };
  for (const auto& [letters, labels] : rows) {
    for (const std::string& label : base::Split(labels, ' '))
      EXPECT_EQ(LettersOfLabel(label), letters) << label;
  }
}

TEST(LabelRightsTest, NoPermissionAllowsAnInternalLabel) {
  for (const conditions::InternalLabel& label : conditions::InternalLabels())
    EXPECT_EQ(LettersOfLabel(label.key), "-----") << label.key;
}

}  // namespace
}  // namespace swarm::access
