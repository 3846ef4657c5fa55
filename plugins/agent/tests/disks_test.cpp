// Disks that are low on space, full or failing, and the conditions that they raise.
#include <gtest/gtest.h>

#include "disk_space.h"
#include "node_conditions.h"
#include "swarm/simulation.h"
#include "task_writer.h"

namespace swarm::agent {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kMiB = std::uint64_t{1} << 20;

std::string ConditionsOfDisk(const DiskSample& disk, const conditions::Messages& before = {}) {
  std::string out;
  for (const auto& [name, text] : JudgeDisks({disk}, {5, 2048 * kMiB}, {1, 32 * kMiB}, before))
    out += name;
  return out;
}

DiskSample DiskInMiB(std::uint64_t size, std::uint64_t left) {
  return {"/state", size * kMiB, left * kMiB, left * kMiB, 0, 0};
}

TEST(DiskSpaceTest, TheThresholdsSuitSmallAndLargeDisks) {
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(256, 14)), "");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(256, 12)), "low-disk-space");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(256, 2)), "disk-full");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(4'000'000, 2100)), "");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(4'000'000, 40)), "low-disk-space");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(4'000'000, 30)), "disk-full");
  EXPECT_EQ(ConditionsOfDisk({"/state", 9000 * kMiB, 0, 400 * kMiB, 0, 0}), "low-disk-space")
      << "root can still write to its reserved blocks";
  EXPECT_EQ(ConditionsOfDisk({"/state", kMiB, kMiB, kMiB, 65536, 3000}), "low-inodes");
  EXPECT_EQ(ConditionsOfDisk({"/state", kMiB, kMiB, kMiB, 65536, 600}), "disk-full");
  EXPECT_TRUE(JudgeDisks({DiskInMiB(256, 0)}, {5, 0}, {0, kMiB}, {}).empty());
}

TEST(DiskSpaceTest, AShortageEndsAtTheFreeSpaceInItsMessage) {
  const auto held = JudgeDisks({DiskInMiB(256, 12)}, {5, 2048 * kMiB}, {}, {});
  EXPECT_EQ(held.at("low-disk-space"),
            "the disk of /state is short of space: remove files until 16 MiB are free");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(256, 15), held), "low-disk-space");
  EXPECT_EQ(ConditionsOfDisk(DiskInMiB(256, 16), held), "");
}

TEST(NodeConditionsTest, AConditionHoldsUntilItsLastSourceClearsIt) {
  Simulation sim(1);
  NodeConditions node(sim.AddMachine("node").runtime().clock());
  const conditions::Condition first(&node, conditions::kDiskSlow);
  const conditions::Condition second(&node, conditions::kDiskSlow);
  first.Raise("one");
  first.Raise("changed");
  second.Raise("two");
  EXPECT_EQ(node.Read().at("disk-slow"), "one");
  first.Clear();
  EXPECT_EQ(node.Read().at("disk-slow"), "two");
  second.Clear();
  conditions::Condition(&node, conditions::kHelperHung).Raise("replaced");
  sim.RunFor(59s);
  EXPECT_EQ(node.Read(), (conditions::Messages{{"helper-hung", "replaced"}}));
  sim.RunFor(2s);
  EXPECT_TRUE(node.Read().empty());
}

TEST(TaskWriterTest, FailedWritesAreRepeatedInOrder) {
  Simulation sim(1);
  Machine& machine = sim.AddMachine("node");
  const std::shared_ptr<Loop> loop = machine.runtime().NewLoop("agent", LoopKind::kShared);
  auto writer = std::make_shared<TaskWriter>(
      TaskWriter::Parts{*loop, loop, machine.runtime(), Logger(), "/worker", 1s});
  writer->Open([](const Result<StoredTasks>& tasks) { EXPECT_TRUE(tasks.ok()); });
  writer->Append({TaskRecord::Kind::kTask, "gone", "task"});
  sim.RunFor(1s);
  machine.disk().SetCapacity(1);
  writer->Append({TaskRecord::Kind::kTask, "kept", "task"});
  writer->Append({TaskRecord::Kind::kStatus, "kept", "old"});
  writer->Append({TaskRecord::Kind::kForgotten, "gone", ""});
  sim.RunFor(30s);
  EXPECT_EQ(writer->Stall(), "") << "a full disk is a condition of its own";
  machine.disk().SetCapacity(kMiB);
  machine.disk().FailSyncs(40);
  writer->Append({TaskRecord::Kind::kStatus, "kept", "new"});
  sim.RunFor(30s);
  EXPECT_NE(writer->Stall(), "");
  EXPECT_FALSE(writer->written());
  sim.RunFor(30s);
  EXPECT_EQ(writer->Stall(), "");
  EXPECT_TRUE(writer->written());
  loop->Stop();
  writer.reset();
  machine.Crash();
  const StoredTasks tasks = TaskLog(machine.runtime().files(), "/worker").Open().value();
  ASSERT_EQ(tasks.size(), 1U);
  EXPECT_EQ(tasks.at("kept").status, "new");
}

}  // namespace
}  // namespace swarm::agent
