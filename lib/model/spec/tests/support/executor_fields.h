// Checks that an executor applies, refuses or reports each field of a task, unless the test lists
// the field as left out.
#pragma once

#include <google/protobuf/text_format.h>

#include <functional>
#include <map>
#include <string>

#include "spec_fields.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::test {

// Returns everything that an executor derives from a task as one text, or "refused: " and the
// reason.
using ExecutorOutcome = std::function<std::string(const docker::swarmkit::v1::Task&)>;

// A field is handled if changing it changes the outcome for one of the samples. The samples have
// every parent message of a field, so that the change adds no message.
inline FieldPaths FieldsHandledBy(const ExecutorOutcome& outcome) {
  constexpr const char* kMounts[] = {"type: BIND source: '/s' bind_options {}",
                                     "type: VOLUME source: 'v' volume_options {driver_config {}}",
                                     "type: TMPFS tmpfs_options {}"};
  const auto outcome_of = [&outcome](const docker::swarmkit::v1::ServiceSpec& spec) {
    docker::swarmkit::v1::Task task;
    task.set_id("t1");
    *task.mutable_spec() = spec.task();
    return outcome(task);
  };
  FieldPaths handled;
  for (const std::string mount : kMounts) {
    docker::swarmkit::v1::ServiceSpec sample;
    const std::string text = R"(task {
      resources {limits {memory_bytes: 67108864}} log_driver {name: 'json-file'}
      container {
        image: 'app' command: 'run' dir: '/d' healthcheck {test: ['CMD', 'check']} dns_config {}
        privileges {selinux_context {} seccomp {} apparmor {}}
        ulimits {name: 'nofile' soft: 1 hard: 5}
        secrets {secret_id: 's' file {name: 's'}} configs {config_id: 'c' file {name: 'c'}}
        mounts {target: '/t' )" +
                             mount + "}}}";
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &sample));
    const std::string before = outcome_of(sample);
    EXPECT_FALSE(before.starts_with("refused")) << before;
    for (const std::string& path : AllSpecFields()) {
      auto changed = sample;
      ChangeField(path, &changed);
      // ChangeField adds the entry "x", which is not valid in these two lists. Use a valid entry.
      if (path == "task.container.env")
        changed.mutable_task()->mutable_container()->set_env(0, "x=1");
      if (path == "task.container.hosts")
        changed.mutable_task()->mutable_container()->set_hosts(0, "10.0.0.1 x");
      if (outcome_of(changed) != before) handled.insert(path);
    }
  }
  return handled;
}

// `left_out` names the fields that this executor ignores. The function adds those that all
// executors ignore.
inline testing::AssertionResult ExecutorCoversEveryField(
    const ExecutorOutcome& outcome, std::map<std::string, std::string> left_out) {
  for (const char* path : {"annotations", "replicated", "global", "replicated_job", "global_job",
                           "update", "rollback", "networks", "endpoint", "task.restart",
                           "task.placement", "task.force_update", "task.resources.reservations"}) {
    left_out[path] = "managers act on it";
  }
  left_out["task.networks"] = "the allocator makes the task's own list of networks from it";
  left_out["task.resource_references"] =
      "the dispatcher sends the secrets and configs of this list";
  left_out["task.resources.limits.generic"] = "generic resources can only be reserved";
  left_out["task.container.secrets.secret_name"] = "managers check that it fits the ID";
  left_out["task.container.configs.config_name"] = "managers check that it fits the ID";
  left_out["task.container.mounts.consistency"] = "it means nothing on Linux";
  left_out["task.container.pull_options"] = "it belongs to the pull, if the executor has images";
  return CoversEveryField(FieldsHandledBy(outcome), left_out);
}

}  // namespace swarm::test
