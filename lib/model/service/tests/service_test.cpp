#include "model/service.h"

#include <gtest/gtest.h>

#include "parse.h"

namespace swarm::model {
namespace {

std::string Mounting(const std::string& mount) {
  return fmt::format("task {{ container {{ mounts {{ target: '/d' {} }} }} }}", mount);
}

TEST(ServiceModelTest, ServicesAndTheirTasksAgreeOnKindAndStack) {
  enum Kind : std::uint8_t { kServer, kJob, kScheduledJob, kOneOff };
  const struct {
    const char* mode;
    std::map<std::string, std::string> labels;
    Kind kind;
    bool only_on_schedule;
  } rows[] = {{"replicated {}", {}, kServer, false},
              {"global {}", {{"swarm.schedule", "@daily"}, {"swarm.run-of", "x"}}, kServer, false},
              {"replicated_job {}", {{"swarm.schedule.on-deploy", "false"}}, kJob, false},
              {"global_job {}", {{"swarm.schedule", "@daily"}}, kScheduledJob, true},
              {"replicated_job {}",
               {{"swarm.schedule", "@daily"}, {"swarm.schedule.on-deploy", "true"}},
               kScheduledJob,
               false},
              {"replicated_job {}", {{"swarm.run-of", "web"}}, kOneOff, false}};
  for (const auto& row : rows) {
    auto spec = Web(row.labels, row.mode);
    SetStack("shop", spec.mutable_annotations()->mutable_labels());
    SCOPED_TRACE(spec.ShortDebugString());
    pb::Task message;
    *message.mutable_service_annotations() = spec.annotations();
    if (row.kind != kServer) message.mutable_job_iteration();
    const Task task = TaskFromProto(message);
    for (const Workload& one : {Workload(Of(spec)), Of(message), Of(task)}) {
      EXPECT_EQ(one.IsJob(), row.kind != kServer);
      EXPECT_EQ(one.IsScheduledJob(), row.kind == kScheduledJob);
      EXPECT_EQ(one.IsOneOff(), row.kind == kOneOff);
      EXPECT_EQ(one.RunsOnlyOnSchedule(), row.only_on_schedule);
      EXPECT_EQ(one.stack(), "shop");
      EXPECT_EQ(one.deployed_stack(), row.kind == kOneOff ? "" : "shop");
    }
  }
  EXPECT_EQ(Of(Task()).stack(), "");
}

TEST(ServiceModelTest, TwoTasksMayRunAtOnceOnlyWithoutASecondWriter) {
  const struct {
    const char* mount;
    bool allowed, if_disposable;
  } rows[] = {{"type: TMPFS", true, true},
              {"type: VOLUME source: 'db'", false, true},
              {"type: VOLUME source: 'db' readonly: true", true, true},
              {"type: VOLUME", false, true},
              {"type: BIND source: '/srv/db'", false, true},
              {"type: BIND source: '/var/run/docker.sock' readonly: true", true, true},
              {"type: BIND source: '/dev/mapper/shared'", false, true},
              {"type: BIND source: '/var/lib/docker/volumes/db/_data'", false, true},
              {"type: CLUSTER source: 'db' readonly: true", false, false}};
  for (const auto& row : rows) {
    SCOPED_TRACE(row.mount);
    auto spec = Web({{"swarm.project-node", ""}}, Mounting(row.mount));
    spec.mutable_replicated()->set_replicas(1);
    EXPECT_EQ(Of(spec).DataAllowsTwoTasks(), row.allowed);
    EXPECT_EQ(Of(spec).MovesWithoutGap(), row.allowed);
    EXPECT_FALSE(Of(spec).KeepsLastReplica());
    spec.mutable_replicated()->set_replicas(2);
    EXPECT_FALSE(Of(spec).MovesWithoutGap());
    EXPECT_EQ(Of(spec).KeepsLastReplica(), row.allowed);
    option::kVolumes.Set(spec.mutable_annotations()->mutable_labels(), "disposable");
    EXPECT_EQ(Of(spec).MayOverlap(), row.if_disposable);
    spec.mutable_update();
    EXPECT_FALSE(Of(spec).MayOverlap());
  }
}

TEST(ServiceModelTest, FindsServicesThatWriteTheSameFiles) {
  const std::string bound =
      "type: VOLUME source: 'v' volume_options { driver_config { options { key: 'o' value: 'bind' "
      "} options { key: 'device' value: '/srv/db' } } }";
  const struct {
    std::string a, b;
    bool same;
  } rows[] = {{"type: VOLUME source: 'db'", "type: VOLUME source: 'db'", true},
              {"type: VOLUME source: 'db'", "type: VOLUME source: 'db' readonly: true", false},
              {"type: VOLUME source: 'db'", "type: CLUSTER source: 'db'", false},
              {"type: CLUSTER source: 'db'", "type: CLUSTER source: 'db'", true},
              {"type: VOLUME", "type: VOLUME", false},
              {"type: VOLUME source: 'db'", "type: VOLUME source: 'db2'", false},
              {"type: VOLUME source: 'db'",
               "type: VOLUME source: 'db' volume_options { subpath: 'a' }", true},
              {"type: BIND source: '/srv/db/'", "type: BIND source: '/srv/./db'", true},
              {"type: BIND source: '/srv/db'", bound, true},
              {"type: BIND source: '/run/a.sock'", "type: BIND source: '/run/a.sock'", false}};
  for (const auto& row : rows) {
    const auto a = Web({}, Mounting(row.a));
    const auto b = Web({}, Mounting(row.b));
    EXPECT_EQ(Of(a).WritesSameDataAs(Of(b)), row.same) << row.a << " and " << row.b;
    EXPECT_EQ(Of(b).WritesSameDataAs(Of(a)), row.same) << row.b << " and " << row.a;
  }
}

TEST(ServiceModelTest, FindsThePathsOfTheProject) {
  const auto spec = Web({{"swarm.mount:./db", "n1:/srv/db"}, {"other", "n2:/srv/db"}},
                        Mounting("type: BIND source: '/srv/db'"));
  const auto mount = Of(spec).MountAt("d/");
  ASSERT_TRUE(mount);
  EXPECT_TRUE(Of(spec).IsPathOfProject(*mount));
  EXPECT_TRUE(Of(spec).IsPathOfProject(*mount, "n1"));
  EXPECT_FALSE(Of(spec).IsPathOfProject(*mount, "n2"));
  EXPECT_FALSE(Of(spec).MountAt("/e"));
}

TEST(ServiceModelTest, ListsThePathsOfItsProject) {
  const auto spec = Web({{"swarm.mount:site", "n1:/shop//site/"}, {"swarm.mount:bad", "n1"}});
  const auto paths = Of(spec).ProjectPaths();
  ASSERT_EQ(paths.size(), 1U);
  EXPECT_EQ(paths[0].node_id, "n1");
  EXPECT_EQ(paths[0].path, "/shop/site");
}

TEST(ServiceModelTest, HasADataPolicyOnlyIfItsLabelNamesOne) {
  for (const std::string policy : {"exclusive", "shared", "disposable", "wrong"}) {
    const auto spec = Web({{"swarm.volumes", policy}});
    EXPECT_EQ(Of(spec).IsExclusive(), policy == "exclusive");
    EXPECT_EQ(Of(spec).SharesData(), policy == "shared");
    EXPECT_EQ(Of(spec).IsDisposable(), policy == "disposable");
  }
}

TEST(ServiceModelTest, APauseLastsWholeMillisecondsAndIsNeverZero) {
  for (const auto& [text, milliseconds] :
       {std::pair("30s", 30'000), {"1500us", 2}, {"0s", 1}, {"soon", 10'000}}) {
    const auto spec = Web({{"swarm.backup.max-pause", text}});
    EXPECT_EQ(Of(spec).max_pause().count(), milliseconds) << text;
  }
}

TEST(ServiceModelTest, KnowsItsPlacementAndPorts) {
  const struct {
    const char* fields;
    bool per_node, host_port;
  } rows[] = {{"endpoint { ports { publish_mode: INGRESS } }", false, false},
              {"endpoint { ports {} ports { publish_mode: HOST } }", false, true},
              {"global {}", true, false},
              {"global_job {}", true, false},
              {"task { placement { max_replicas: 1 } }", true, false},
              {"task { placement { preferences {} } }", true, false}};
  for (const auto& row : rows) {
    const auto spec = Web({}, row.fields);
    EXPECT_EQ(Of(spec).IsPerNode(), row.per_node) << row.fields;
    EXPECT_EQ(Of(spec).HasHostPort(), row.host_port) << row.fields;
  }
}

TEST(ServiceModelTest, OnlyTheOptionsThatNodesActOnReplaceTasks) {
  const auto plain = Web({});
  for (const auto& [label, replaces] : {std::pair("swarm.gpus", true),
                                        {"swarm.check-ports", true},
                                        {"swarm.executor", true},
                                        {"swarm.may-complete", false},
                                        {"swarm.domain", false}}) {
    const auto changed = Web({{label, "x"}});
    EXPECT_NE(Of(plain).HasSameOptionsForNodes(Of(changed)), replaces) << label;
  }
}

}  // namespace
}  // namespace swarm::model
