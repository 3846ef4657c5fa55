#include "saved_tasks.h"

#include <gtest/gtest.h>

#include "swarm/simulation.h"

namespace swarm::network_overlay {
namespace {

TEST(SavedTasksTest, RegistryLoginsAreRemovedFromNewAndOldFiles) {
  Simulation simulation(1);
  FileSystem& files = simulation.AddMachine("node").runtime().files();
  pb::Task task;
  task.mutable_spec()->mutable_container()->set_image("IMAGE");
  task.mutable_spec()->mutable_container()->mutable_pull_options()->set_registry_auth("LOGIN");
  SavedTask saved;
  saved.set_task(task.SerializeAsString());
  const auto has = [&files](const char* path, const char* text) {
    return ReadFile(files, path)->contains(text);
  };

  SavedTasks tasks(files, "/network");
  ASSERT_TRUE(tasks.Save("new", saved).ok());
  EXPECT_TRUE(has("/network/task-new", "IMAGE"));
  EXPECT_FALSE(has("/network/task-new", "LOGIN"));

  ASSERT_TRUE(
      WriteFileAtomically(files, "/network/task-old", saved.SerializeAsString(), 0600).ok());
  EXPECT_EQ(tasks.Load().size(), 2U);
  EXPECT_TRUE(has("/network/task-old", "IMAGE"));
  EXPECT_FALSE(has("/network/task-old", "LOGIN"));
}

}  // namespace
}  // namespace swarm::network_overlay
