// A simulated cluster whose leader runs the plugin `schedules`, in virtual time.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "fakes/world.h"
#include "record.h"
#include "schedule.h"
#include "swarm/times.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_schedules;

namespace swarm::schedules {

using namespace std::chrono_literals;

class SchedulesWorld : public fakes::World {
 public:
  using Texts = fakes::SettingReader::Texts;

  void Lead(const Texts& settings = {}) {
    Start(swarm_plugin_schedules, settings);
    sim().RunFor(10s);
  }
  // Leaves the cluster without a leader for `pause`, then starts the next leader.
  void ChangeLeader(Duration pause = 2s) {
    Stop();
    sim().RunFor(pause);
    Lead();
  }

  WallTime Now() { return runtime().clock().Now(); }
  // Returns a daily cron expression, such as "0 15 * * *", for the minute that is `delay` from now.
  std::string DailyIn(Duration delay) {
    const auto time = std::chrono::floor<std::chrono::minutes>(Now() + delay);
    const auto of_day = time - std::chrono::floor<std::chrono::days>(time);
    return std::to_string(of_day.count() % 60) + " " + std::to_string(of_day.count() / 60) +
           " * * *";
  }

  using Labels = std::vector<std::pair<std::string, std::string>>;
  static void Label(pb::ServiceSpec& spec, const Labels& labels) {
    auto& out = *spec.mutable_annotations()->mutable_labels();
    for (const auto& [name, value] : labels) out["swarm.schedule" + name] = value;
  }
  void AddRestarted(const std::string& id, const Labels& labels) {
    AddService(id, 2, [&](pb::Service& service) { Label(*service.mutable_spec(), labels); });
  }
  void AddJob(const std::string& id, const Labels& labels, std::uint64_t completions = 1) {
    AddService(id, 0, [&](pb::Service& service) {
      auto& job = *service.mutable_spec()->mutable_replicated_job();
      job.set_max_concurrent(1);
      job.set_total_completions(completions);
      SetTimestamp(Now(), service.mutable_job_status()->mutable_last_execution());
      Label(*service.mutable_spec(), labels);
    });
  }
  // A task of the job's present iteration.
  void AddJobTask(const std::string& id, const std::string& service_id, pb::TaskState state) {
    AddTask(id, service_id, [&](Task& task) {
      auto extras = std::make_shared<TaskExtras>();
      extras->has_job_iteration = true;
      extras->job_iteration = Iteration(service_id);
      task.extras = std::move(extras);
      task.desired_state = pb::COMPLETE;
      task.status.state = state;
      task.status.timestamp = ToTaskTime(Now());
    });
  }
  void SetUpdate(const std::string& id, pb::UpdateStatus::UpdateState state) {
    Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>(id));
      service->mutable_update_status()->set_state(state);
      return tx.Update(std::move(service));
    });
  }

  std::uint64_t Restarts(const std::string& id) {
    return Service(id)->spec().task().force_update();
  }
  std::uint64_t Iteration(const std::string& id) {
    return Service(id)->job_status().job_iteration().index();
  }
};

}  // namespace swarm::schedules
