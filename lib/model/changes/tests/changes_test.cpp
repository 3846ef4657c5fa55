#include "changes/changes.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace swarm::changes {
namespace {

using Attributes = std::map<std::string, std::string>;

std::optional<Change> Described(const std::string& text) {
  ::docker::swarmkit::v1::WatchMessage::Event event;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &event)) << text;
  return Describe(event);
}

TEST(ChangesTest, DescribeTheChangedAttributesOfAService) {
  const auto change = Described(R"(action: WATCH_ACTION_UPDATE
    object { service { id: "s" spec { annotations { name: "web" } replicated { replicas: 3 } }
                       update_status { state: UPDATING } } }
    old_object { service { id: "s" spec { annotations { name: "web" }
                                          replicated { replicas: 1 } } } })");
  ASSERT_TRUE(change);
  EXPECT_EQ(change->type + " " + change->action + " " + change->id, "service update s");
  EXPECT_EQ(change->attributes, (Attributes{{"name", "web"},
                                            {"replicas.new", "3"},
                                            {"replicas.old", "1"},
                                            {"updatestate.new", "updating"}}));
}

TEST(ChangesTest, ReportTasksOnlyWhenTheirStateChanges) {
  const std::string task =
      "task { id: 't' slot: 2 node_id: 'n' service_id: 's' service_annotations { name: 'web' } "
      "status { state: ";
  const auto change =
      Described("action: WATCH_ACTION_UPDATE object { " + task +
                "FAILED err: 'exit 1' } } } old_object { " + task + "RUNNING } } }");
  ASSERT_TRUE(change);
  EXPECT_EQ(change->attributes, (Attributes{{"name", "web.2"},
                                            {"state.new", "failed"},
                                            {"state.old", "running"},
                                            {"error", "exit 1"},
                                            {"service", "web"},
                                            {"serviceid", "s"},
                                            {"nodeid", "n"}}));
  EXPECT_FALSE(Described("action: WATCH_ACTION_UPDATE object { " + task +
                         "RUNNING } } } old_object { " + task + "RUNNING } } }"));
}

TEST(ChangesTest, OmitChangesOfTheCluster) {
  EXPECT_FALSE(Described("action: WATCH_ACTION_UPDATE object { cluster { id: 'c' } }"));
}

}  // namespace
}  // namespace swarm::changes
