#include "compose_commands/up_attached.h"

#include <algorithm>
#include <csignal>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <thread>
#include <utility>

#include "compose_commands/container_logs.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "convert/fields.h"
#include "manager/resolve.h"
#include "model/compose_view.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "swarm/times.h"

namespace swarm::ctl {
namespace {

using Keys = std::set<std::string>;

// When each task of the stack was created, by its ID.
Result<std::map<std::string, WallTime>> CreationTimes(Client& client, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(client, stack));
  pb::ListTasksRequest::Filters filters;
  for (const pb::Service& service : stored.services()) filters.add_service_ids(service.id());
  std::map<std::string, WallTime> out;
  if (stored.services().empty()) return out;
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, filters));
  for (const pb::Task& task : tasks) out[task.id()] = ToWallTime(task.meta().created_at());
  return out;
}

class AttachedUp {
 public:
  AttachedUp(Invocation& run, const ProjectStack& files, const UpOptions& options)
      : run_(run),
        files_(files),
        options_(options),
        code_from_(run.flags.String("exit-code-from")) {}

  Status Run() {
    SWARM_RETURN_IF_ERROR(ChooseServices());
    SWARM_ASSIGN_OR_RETURN(const auto before, CreationTimes(run_.client, files_.stack.name));
    const Status up = BringUp(run_, files_.stack, options_);
    if (up.code() == Code::kCancelled) return StopAfterInterrupt();
    SWARM_RETURN_IF_ERROR(up);
    // The cluster's clock may be behind that of this machine.
    WallTime since = run_.now;
    SWARM_ASSIGN_OR_RETURN(const auto after, CreationTimes(run_.client, files_.stack.name));
    for (const auto& [id, created] : after) {
      if (!before.contains(id)) since = std::min(since, created);
    }
    return Follow(since);
  }

 private:
  Status ChooseServices() {
    std::vector<std::string> named = run_.arguments;
    if (named.empty()) named.append_range(files_.stack.services | std::views::keys);
    covered_ = KeysWithNeeds(files_.stack, named, options_.scope.with_dependencies);
    const convert::Fields services = convert::Fields(files_.project.root)["services"];
    // The steps of `pre_start` are no services of the files.
    std::erase_if(covered_, [&](const std::string& key) { return !services[key]; });
    std::vector<std::string> chosen = run_.flags.Strings("attach");
    for (const std::string& key : covered_) {
      const bool is_meant =
          run_.flags.Bool("attach-dependencies") || std::ranges::contains(named, key);
      const bool attaches = is_meant && services[key]["attach"].text() != "false";
      if (chosen.empty() ? attaches : std::ranges::contains(chosen, key)) attached_.insert(key);
    }
    for (const std::string& key : run_.flags.Strings("no-attach")) attached_.erase(key);
    if (!code_from_.empty()) chosen.push_back(code_from_);
    for (const std::string& key : chosen) {
      if (!covered_.contains(key))
        return {Code::kNotFound, "no such service among those that are started: " + Escaped(key)};
    }
    watched_ = attached_;
    watched_.insert_range(run_.arguments);
    watched_.insert_range(chosen);
    if (watched_.empty()) watched_ = covered_;
    return Status::Ok();
  }

  Status Follow(WallTime since) {
    SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run_.client, files_.stack.name));
    ContainerLogs::Options shown{.follow = true,
                                 .attached = true,
                                 .prefix = !run_.flags.Bool("no-log-prefix"),
                                 .colour = !run_.flags.Bool("no-color"),
                                 .timestamps = run_.flags.Bool("timestamps"),
                                 .since = since};
    std::vector<pb::Service> services;
    std::vector<std::string> names;
    for (const pb::Service& service : stored.services()) {
      const std::string key = ServiceKey(service);
      if (!watched_.contains(key)) continue;
      services.push_back(service);
      if (!attached_.contains(key)) {
        shown.silent.insert(service.id());
        continue;
      }
      const std::uint64_t replicas =
          std::max<std::uint64_t>(service.spec().replicated().replicas(), 1);
      for (std::uint64_t i = 1; i <= replicas; ++i) names.push_back(key + "-" + std::to_string(i));
    }
    std::ranges::sort(names);
    run_.out += "Attaching to " + Join(names, ", ") + "\n";
    run_.Flush();
    ContainerLogs logs(run_, std::move(services), std::move(shown));
    while (!logs.ended()) {
      if (!has_stopped_ && !run_.environment.pause(Duration::zero()))
        SWARM_RETURN_IF_ERROR(StopAfterInterrupt());
      SWARM_ASSIGN_OR_RETURN(const std::vector<pb::Task> exited, logs.Step());
      for (const pb::Task& task : exited) SWARM_RETURN_IF_ERROR(OnExit(task));
    }
    if (code_of_service_ && !was_interrupted_) run_.exit_code = *code_of_service_;
    return Status::Ok();
  }

  Status OnExit(const pb::Task& task) {
    int code = task.status().container().exit_code();
    if (code == 0 && task.status().state() > pb::SHUTDOWN) code = 1;
    if (!code_of_service_ && model::KeyInCompose(model::Of(task)) == code_from_)
      code_of_service_ = code;
    const bool on_failure = run_.flags.Bool("abort-on-container-failure");
    const bool aborts =
        on_failure ? code != 0 : run_.flags.Bool("abort-on-container-exit") || !code_from_.empty();
    if (has_stopped_ || !aborts) return Status::Ok();
    run_.exit_code = code;
    run_.err += "Aborting on container exit...\n";
    return Stop();
  }

  Status StopAfterInterrupt() {
    was_interrupted_ = true;
    run_.exit_code = 128 + SIGINT;
    run_.err += "Gracefully stopping... press Ctrl-C again to return without waiting\n";
    return Stop();
  }

  Status Stop() {
    has_stopped_ = true;
    run_.Flush();
    std::vector<std::string> words;
    if (options_.stop_seconds) words = {"-t", std::to_string(*options_.stop_seconds)};
    words.emplace_back("--");
    words.append_range(covered_);
    // The interrupt that has asked for the stop must not end it.
    Environment environment = run_.environment;
    environment.pause = [pause = run_.environment.pause](Duration duration) {
      if (!pause(duration)) std::this_thread::sleep_for(duration);
      return true;
    };
    Invocation stop(run_.client, environment, run_.flags, {});
    const Status stopped = RunAs(stop, {"compose", "stop"}, std::move(words));
    stop.Flush();
    run_.complaints.append_range(std::move(stop.complaints));
    return stopped;
  }

  Invocation& run_;
  const ProjectStack& files_;
  const UpOptions& options_;
  const std::string code_from_;
  Keys covered_;   // the services that the command starts
  Keys attached_;  // their output is shown
  Keys watched_;   // the command ends with them
  std::optional<int> code_of_service_;
  bool has_stopped_ = false;
  bool was_interrupted_ = false;
};

}  // namespace

Status BringUpAndAttach(Invocation& run, const ProjectStack& files, const UpOptions& options) {
  return AttachedUp(run, files, options).Run();
}

}  // namespace swarm::ctl
