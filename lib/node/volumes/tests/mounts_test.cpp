#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "model/service.h"
#include "volumes/task_mounts.h"
#include "volumes/writers.h"

namespace swarm::volumes {
namespace {

pb::Task TaskWithMount(const std::string& mount) {
  pb::Task task;
  task.set_node_id("here");
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
      mount, task.mutable_spec()->mutable_container()->add_mounts()));
  return task;
}

// The keys are stored in the records of lenient writers, so they must not change.
TEST(MountsTest, WrittenDataHasTheKeyOfItsFiles) {
  const struct {
    const char* mount;
    const char* key;  // empty if the mount does not count
    const char* name;
  } rows[] = {{"type: VOLUME source: 'db'", "db", "db"},
              {"type: VOLUME source: 'db' volume_options { subpath: 'a/' }", "db/a", "db"},
              {"type: VOLUME source: 'db' volume_options { driver_config {"
               " options { key: 'o' value: 'bind' } options { key: 'device' value: '/srv/' } } }",
               "/srv", "db"},
              {"type: BIND source: '/srv//db/'", "/srv/db", "/srv/db"},
              {"type: VOLUME source: 'db' readonly: true", "", ""},
              {"type: VOLUME", "", ""},
              {"type: CLUSTER source: 'db'", "", ""},
              {"type: BIND source: '/var/run/docker.sock'", "", ""}};
  for (const auto& row : rows) {
    SCOPED_TRACE(row.mount);
    const auto written = WrittenDataOf(TaskWithMount(row.mount).spec().container());
    EXPECT_EQ(written.empty() ? "" : written.begin()->first, row.key);
    EXPECT_EQ(written.empty() ? "" : written.begin()->second.name, row.name);
  }
}

TEST(MountsTest, AFolderCountsIfItIsOfTheProjectOrIfTheNodeCreatesIt) {
  const struct {
    const char* mount;
    const char* node_of_project;
    bool counts;
  } rows[] = {{"source: '/srv'", "here", true},
              {"source: '/srv'", "other", false},
              {"source: '/srv' readonly: true", "here", false},
              {"source: '/srv' bind_options { createmountpoint: true }", "other", true},
              {"source: '/run/a' bind_options { createmountpoint: true }", "other", false}};
  for (const auto& row : rows) {
    pb::Task task = TaskWithMount(std::string("type: BIND ") + row.mount);
    option::kProjectPath.Set(task.mutable_service_annotations()->mutable_labels(),
                             model::ProjectPathValue(row.node_of_project, "/srv"), "data");
    EXPECT_EQ(!BindFoldersOf(task).empty(), row.counts) << row.mount << " " << row.node_of_project;
  }
}

}  // namespace
}  // namespace swarm::volumes
