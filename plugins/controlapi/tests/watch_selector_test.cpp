// Which changes fit the entries and filters of a request.
#include "watch_selector.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

namespace swarm::controlapi {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

template <class M>
M Parsed(const std::string& text) {
  M out;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &out)) << text;
  return out;
}

Result<WatchSelector> Select(const std::string& request) {
  return WatchSelector::From(Parsed<pb::WatchRequest>(request));
}

// Returns a request entry that selects all actions on `kind`, with these filters.
std::string Entry(const std::string& kind, const std::string& filters) {
  return "entries { kind: '" + kind + "' action: 7 " + filters + " }";
}

template <class M>
Event Created(const std::string& text) {
  Event event;
  event.table = TableOf<M>::value;
  event.object = std::make_shared<const M>(Parsed<M>(text));
  return event;
}
Event CreatedTask(const std::string& text) {
  Event event;
  event.table = Table::kTask;
  event.task = std::make_shared<const Task>(TaskFromProto(Parsed<pb::Task>(text)));
  return event;
}

void ExpectFit(const std::string& request, const Event& event, bool fits) {
  const auto selector = Select(request);
  ASSERT_TRUE(selector.ok()) << selector.status() << "\n" << request;
  EXPECT_EQ(selector->Fits(event), fits) << request;
}

void ExpectRefusal(const std::string& request, const std::string& text) {
  EXPECT_EQ(Select(request).status(), Status(Code::kInvalidArgument, text)) << request;
}

// SwarmKit behaves the same way.
TEST(WatchSelectorTest, RefusesIncompleteEntriesAndConflictingFilters) {
  ExpectRefusal("entries { action: 1 }", "no kind of object specified");
  ExpectRefusal("entries { kind: 'node' }", "unrecognized action");
  ExpectRefusal("entries { kind: 'node' action: 8 }", "unrecognized action");
  const std::string conflict = "conflicting filters specified";
  ExpectRefusal(Entry("node", "filters { id: 'a' } filters { id_prefix: 'b' }"), conflict);
  ExpectRefusal(Entry("node", "filters { name: 'a' } filters { name_prefix: 'b' }"), conflict);
  ExpectRefusal(Entry("node", "filters { role: MANAGER } filters { role: WORKER }"), conflict);
  ExpectRefusal(Entry("task", "filters { service_id: 'a' } filters { slot { slot: 1 } }"),
                conflict);
  ExpectRefusal(Entry("node", "filters { custom {} } filters { custom_prefix {} }"), conflict);
  ExpectRefusal(Entry("dogs", "filters { kind: 'dogs' }"), conflict);
}

TEST(WatchSelectorTest, WatchesTheTablesOfItsEntries) {
  const auto selector = Select(Entry("task", "") + Entry("node", "") + Entry("task", ""));
  ASSERT_TRUE(selector.ok());
  EXPECT_THAT(selector->tables(), ElementsAre(Table::kTask, Table::kNode));
  EXPECT_THAT(Select("")->tables(), IsEmpty());
}

TEST(WatchSelectorTest, OneEntryWithAllItsFiltersMustFit) {
  const Event node = Created<pb::Node>("id: 'n1' role: MANAGER description { hostname: 'Box' }");
  ExpectFit(Entry("node", "filters { name_prefix: 'Bo' } filters { role: MANAGER }"), node, true);
  ExpectFit(Entry("node", "filters { name_prefix: 'Bo' } filters { role: WORKER }"), node, false);
  ExpectFit(Entry("node", "filters { id: 'x' }") + Entry("node", "filters { id: 'n1' }"), node,
            true);
  ExpectFit(Entry("service", ""), node, false);
  ExpectFit("", node, false);
}

TEST(WatchSelectorTest, ActionsAreAMask) {
  Event node = Created<pb::Node>("id: 'n1'");
  ExpectFit("entries { kind: 'node' action: 5 }", node, true);
  node.change = Change::kUpdate;
  ExpectFit("entries { kind: 'node' action: 5 }", node, false);
  node.change = Change::kRemove;
  ExpectFit("entries { kind: 'node' action: 5 }", node, true);
}

// SwarmKit behaves the same way, also regarding upper and lower case in names.
TEST(WatchSelectorTest, ANodeWithoutAHostnameHasNoName) {
  const Event node = Created<pb::Node>("id: 'n1' spec { annotations { name: 'Box' } }");
  ExpectFit(Entry("node", "filters { name: '' }"), node, false);
  ExpectFit(Entry("node", "filters { name_prefix: '' }"), node, false);
  const Event named = Created<pb::Node>("id: 'n1' description { hostname: 'Box' }");
  ExpectFit(Entry("node", "filters { name: 'Box' }"), named, true);
  ExpectFit(Entry("node", "filters { name: 'box' }"), named, false);
}

TEST(WatchSelectorTest, FindsObjectsByTheirOwnIndices) {
  const Event service = Created<pb::Service>(
      "id: 's' spec { annotations { name: 'web' indices { key: 'tier' val: 'front' } } }");
  const auto custom = [](const std::string& by, const std::string& index,
                         const std::string& value) {
    return Entry("service",
                 "filters { " + by + " { index: '" + index + "' value: '" + value + "' } }");
  };
  ExpectFit(custom("custom", "tier", "front"), service, true);
  ExpectFit(custom("custom", "tier", "fro"), service, false);
  ExpectFit(custom("custom_prefix", "tier", "fro"), service, true);
  ExpectFit(custom("custom_prefix", "rank", "fro"), service, false);
}

TEST(WatchSelectorTest, FindsTasksByTheirPlaceAndState) {
  const Event task =
      CreatedTask("id: 't1' service_id: 's' slot: 3 node_id: 'n' desired_state: RUNNING");
  for (const auto& [filter, fits] : std::initializer_list<std::pair<const char*, bool>>{
           {"id_prefix: 't'", true},
           {"id_prefix: 'u'", false},
           {"service_id: 's'", true},
           {"service_id: 'x'", false},
           {"node_id: 'n'", true},
           {"node_id: ''", false},
           {"slot { service_id: 's' slot: 3 }", true},
           {"slot { service_id: 's' slot: 4 }", false},
           {"slot { service_id: 'x' slot: 3 }", false},
           {"desired_state: RUNNING", true},
           {"desired_state: SHUTDOWN", false},
           {"role: MANAGER", true},  // ignored for tasks
       }) {
    ExpectFit(Entry("task", "filters { " + std::string(filter) + " }"), task, fits);
  }
}

TEST(WatchSelectorTest, FiltersByReferencedNetworkSecretOrConfig) {
  const std::string spec =
      "networks { target: 'net' } container { secrets { secret_id: 'sec' } "
      "configs { config_id: 'con' } }";
  const Event service = Created<pb::Service>("id: 's' spec { task { " + spec + " } }");
  const Event task = CreatedTask("id: 't' spec { " + spec + " }");
  for (const auto& [kind, event] : {std::pair("service", service), std::pair("task", task)}) {
    ExpectFit(Entry(kind, "filters { referenced_network_id: 'net' }"), event, true);
    ExpectFit(Entry(kind, "filters { referenced_network_id: 'sec' }"), event, false);
    ExpectFit(Entry(kind, "filters { referenced_secret_id: 'sec' }"), event, true);
    ExpectFit(Entry(kind, "filters { referenced_secret_id: 'con' }"), event, false);
    ExpectFit(Entry(kind, "filters { referenced_config_id: 'con' }"), event, true);
    ExpectFit(Entry(kind, "filters { referenced_config_id: 'net' }"), event, false);
  }
  const Event old = Created<pb::Service>("id: 's' spec { networks { target: 'net' } }");
  ExpectFit(Entry("service", "filters { referenced_network_id: 'net' }"), old, true);
}

// Every word that names no table is a kind of resources.
TEST(WatchSelectorTest, ResourcesAreWatchedByTheirKind) {
  const Event dog = Created<pb::Resource>("id: 'r' kind: 'dog' annotations { name: 'rex' }");
  ExpectFit(Entry("dog", "filters { name: 'rex' }"), dog, true);
  ExpectFit(Entry("cat", ""), dog, false);
  ExpectFit(Entry("resource", ""), dog, false);
}

}  // namespace
}  // namespace swarm::controlapi
