// Task queries must find the same as a full scan, whether they are answered from per-task flag bits
// or from an index, and whether the table was built from changes or from a snapshot.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "table.h"

namespace swarm::store {
namespace {

class TaskQueriesTest : public testing::Test {
 protected:
  std::uint64_t Below(std::uint64_t bound) { return random_() % bound; }
  // Includes numbers that are not valid states, but map to the same flag bit as a valid state.
  pb::TaskState AnyState() { return static_cast<pb::TaskState>(Below(40) * 32); }

  TaskPtr AnyTask() {
    auto spec = std::make_shared<pb::TaskSpec>();
    const std::uint64_t runtime = Below(10);
    if (runtime == 1) spec->mutable_attachment();
    if (runtime == 2) spec->mutable_generic()->set_kind("Container");
    if (runtime > 2) spec->mutable_container();
    for (std::uint64_t count = Below(3); count > 0; --count) {
      spec->add_networks()->set_target("net" + std::to_string(Below(3)));
    }
    auto task = std::make_shared<Task>();
    task->id = "t" + std::to_string(Below(3000));
    task->spec = std::move(spec);
    task->service_annotations = annotations_;
    task->service_id = "s" + std::to_string(Below(3));
    task->slot = Below(3);
    task->node_id = Below(50) == 0 ? "" : "n" + std::to_string(Below(3));
    task->status.state = AnyState();
    task->desired_state = AnyState();
    return task;
  }

  void Expect(const TableData& table, const By& by, const std::function<bool(const Task&)>& is) {
    std::vector<TaskPtr> expected;
    for (const auto& [id, task] : model_) {
      if (is(*task)) expected.push_back(task);
    }
    std::vector<TaskPtr> found;
    const Status status = table.Find(by, [&found](const ObjectPtr& object) {
      found.push_back(ToTask(object));
      return true;
    });
    ASSERT_EQ(status, Status::Ok());
    EXPECT_EQ(found, expected) << static_cast<int>(by.kind) << " " << by.text << " " << by.number;
  }

  void ExpectAll(const TableData& table) {
    for (int number = 0; number < 40 * 32; number += 32) {
      const auto state = static_cast<pb::TaskState>(number);
      Expect(table, By::TaskState(state), [&](const Task& t) { return t.status.state == state; });
      Expect(table, By::DesiredState(state),
             [&](const Task& t) { return t.desired_state == state; });
    }
    for (const char* runtime : {"container", "attachment", "other"}) {
      Expect(table, By::Runtime(runtime),
             [&](const Task& t) { return RuntimeName(*t.spec) == runtime; });
    }
    for (const char* node : {"", "n1"}) {
      Expect(table, By::Node(node), [&](const Task& t) { return t.node_id == node; });
    }
    Expect(table, By::Runtime(""), [](const Task&) { return false; });
    Expect(table, By::Service("s1"), [](const Task& t) { return t.service_id == "s1"; });
    Expect(table, By::ReferencedNetwork("net1"), [](const Task& t) {
      return std::ranges::count(t.spec->networks(), "net1", &pb::NetworkAttachmentConfig::target) >
             0;
    });
    Expect(table, By::Slot("s2", 1),
           [](const Task& t) { return t.service_id == "s2" && t.slot == 1; });
    Expect(table, By::NamePrefix(".n2."),
           [](const Task& t) { return t.slot == 0 && t.node_id == "n2"; });
  }

  std::mt19937_64 random_{3};  // NOLINT(cert-msc51-cpp): seeded, so that a failure repeats
  const std::shared_ptr<const pb::Annotations> annotations_ = std::make_shared<pb::Annotations>();
  std::map<std::string, TaskPtr> model_;
};

TEST_F(TaskQueriesTest, AfterRandomChanges) {
  TableData table(Table::kTask);
  for (std::uint64_t run = 1; run <= 12; ++run) {
    for (int i = 0; i < 1000; ++i) {
      const TaskPtr task = AnyTask();
      // The table grows first, and then shrinks.
      if (Below(12) < run) {
        table.Erase(task->id, run);
        model_.erase(task->id);
      } else {
        table.Put(ToObject(task), run);
        model_[task->id] = task;
      }
    }
    ExpectAll(table);
  }
}

TEST_F(TaskQueriesTest, AfterASnapshotInAnyOrder) {
  for (int i = 0; i < 2000; ++i) {
    const TaskPtr task = AnyTask();
    model_[task->id] = task;
  }
  std::vector<ObjectPtr> objects;
  objects.reserve(model_.size());
  for (const auto& [id, task] : model_) objects.push_back(ToObject(task));
  TableData in_order(Table::kTask);
  in_order.Load(objects, 1);
  ExpectAll(in_order);
  // Erase also checks that each index has the task under the expected key.
  for (const auto& [id, task] : model_) in_order.Erase(id, 2);
  EXPECT_EQ(in_order.size(), 0U);

  for (int i = 0; i < 500; ++i) {
    const TaskPtr task = AnyTask();
    model_[task->id] = task;
    objects.push_back(ToObject(task));
  }
  TableData with_repeats(Table::kTask);
  with_repeats.Load(objects, 2);
  ExpectAll(with_repeats);
}

}  // namespace
}  // namespace swarm::store
