#include "compose_commands/up_attached.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <functional>
#include <list>
#include <optional>
#include <ranges>
#include <set>
#include <thread>
#include <utility>

#include "cli/interrupt_count.h"
#include "compose_commands/container_logs.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "convert/fields.h"
#include "model/compose_view.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "swarm/times.h"

namespace swarm::ctl {
namespace {

using Keys = std::set<std::string>;

constexpr Duration kSearchInterval = std::chrono::milliseconds(200);

Result<std::vector<pb::Task>> TasksOfStack(Client& client, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(client, stack));
  if (stored.services().empty()) return std::vector<pb::Task>();
  return TasksOfServices(client, {stored.services().begin(), stored.services().end()});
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
    SWARM_ASSIGN_OR_RETURN(const auto before, TasksOfStack(run_.client, files_.stack.name));
    for (const pb::Task& task : before) earlier_tasks_.insert(task.id());
    const Status up = BringUpAndShowLogs();
    if (up.code() == Code::kCancelled) {
      SWARM_RETURN_IF_ERROR(StopAfterInterrupt());
    } else if (up.ok()) {
      SWARM_RETURN_IF_ERROR(FindReplacedTasks());
      SWARM_RETURN_IF_ERROR(Attach(/*to_all=*/true));
    } else {
      // The last lines of a failed migration tell why it has failed.
      if (Attach(/*to_all=*/false).ok()) (void)ShowLogs(ContainerLogs::kLongestStep);
      return up;
    }
    return Follow();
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

  // A service's logs begin with its first new task, while its dependants may still wait.
  Status BringUpAndShowLogs() {
    Environment environment = run_.environment;
    // Lines that are drawn again in place would overwrite the logs.
    environment.columns = [] { return 0; };
    environment.pause = [this, own_timeout = run_.client.timeout()](Duration duration) {
      // The streams must outlast the time limit of the release.
      const std::optional<Duration> left = run_.client.TimeLeft();
      run_.client.SetTimeout(own_timeout);
      const SteadyTime now = run_.environment.steady();
      // The release tolerates an election, so no error ends it here.
      if (now - searched_at_ >= kSearchInterval) {
        searched_at_ = now;
        (void)Attach(/*to_all=*/false);
      }
      if (!ShowLogs(Duration::zero()).ok()) Detach();
      run_.client.SetTimeout(left);
      return run_.environment.pause(duration);
    };
    run_.Flush();
    Invocation up(run_.client, environment, run_.flags, run_.arguments);
    Status status = BringUp(up, files_.stack, options_);
    run_.err.AppendRaw(up.err.Take());
    run_.complaints.append_range(std::move(up.complaints));
    run_.show_usage = up.show_usage;
    return status;
  }

  Status FindReplacedTasks() {
    SWARM_ASSIGN_OR_RETURN(const auto tasks, TasksOfStack(run_.client, files_.stack.name));
    replaced_tasks_ = earlier_tasks_;
    for (const pb::Task& task : tasks) {
      if (task.desired_state() <= pb::COMPLETE) replaced_tasks_.erase(task.id());
    }
    return Status::Ok();
  }

  std::vector<std::string> AttachedNames() const {
    std::vector<std::string> names;
    for (const auto& [key, service] : files_.stack.services) {
      if (!attached_.contains(key)) continue;
      const auto scaled = options_.scope.replicas.find(key);
      const std::uint64_t replicas = scaled != options_.scope.replicas.end()
                                         ? scaled->second
                                         : service.spec.replicated().replicas();
      for (std::uint64_t i = 1; i <= std::max<std::uint64_t>(replicas, 1); ++i)
        names.push_back(key + "-" + std::to_string(i));
    }
    std::ranges::sort(names);
    return names;
  }

  // Begins to follow further services: all that are watched, or only those with a new task.
  Status Attach(bool to_all) {
    SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run_.client, files_.stack.name));
    std::vector<pb::Service> services;
    for (const pb::Service& service : stored.services()) {
      if (watched_.contains(ServiceKey(service)) && !followed_.contains(service.id()))
        services.push_back(service);
    }
    if (services.empty()) return Status::Ok();
    SWARM_ASSIGN_OR_RETURN(auto tasks, TasksOfServices(run_.client, services));
    std::erase_if(tasks, [this](const pb::Task& one) { return earlier_tasks_.contains(one.id()); });
    std::erase_if(services, [&](const pb::Service& one) {
      return !to_all && !std::ranges::contains(tasks, one.id(), &pb::Task::service_id);
    });
    if (services.empty()) return Status::Ok();
    ContainerLogs::Options shown{.follow = true,
                                 .attached = true,
                                 .prefix = !run_.flags.Bool("no-log-prefix"),
                                 .colour = !run_.flags.Bool("no-color"),
                                 .timestamps = run_.flags.Bool("timestamps"),
                                 .since = run_.now,
                                 .neighbours = AttachedNames()};
    // The cluster's clock may be behind that of this machine.
    for (const pb::Task& task : tasks)
      shown.since = std::min(*shown.since, ToWallTime(task.meta().created_at()));
    if (!std::exchange(has_attached_, true))
      run_.out += "Attaching to " + Escaped(Join(shown.neighbours, ", ")) + "\n";
    run_.Flush();
    for (const pb::Service& service : services) {
      followed_.insert(service.id());
      if (!attached_.contains(ServiceKey(service))) shown.silent.insert(service.id());
    }
    logs_.emplace_back(run_, std::move(services), std::move(shown));
    return Status::Ok();
  }

  // The next call of Attach begins anew, which may repeat lines but loses none.
  void Detach() {
    logs_.clear();
    followed_.clear();
    exited_.clear();
  }

  Status ShowLogs(Duration patience) {
    for (ContainerLogs& logs : logs_) {
      SWARM_ASSIGN_OR_RETURN(auto exited, logs.Step(patience / std::ssize(logs_)));
      exited_.append_range(std::move(exited));
    }
    logs_.remove_if(std::mem_fn(&ContainerLogs::ended));
    return Status::Ok();
  }

  Status Follow() {
    while (!logs_.empty() || !exited_.empty()) {
      if (!has_stopped_ && !run_.environment.pause(Duration::zero()))
        SWARM_RETURN_IF_ERROR(StopAfterInterrupt());
      SWARM_RETURN_IF_ERROR(ShowLogs(ContainerLogs::kLongestStep));
      for (const pb::Task& task : std::exchange(exited_, {})) SWARM_RETURN_IF_ERROR(OnExit(task));
    }
    if (code_of_service_ && !was_interrupted_) run_.exit_code = *code_of_service_;
    return Status::Ok();
  }

  Status OnExit(const pb::Task& task) {
    // The exit of a predecessor says nothing about the containers that the command has started.
    if (replaced_tasks_.contains(task.id())) return Status::Ok();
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
    run_.err += "Gracefully stopping... press Ctrl-C again to kill\n";
    return Stop();
  }

  Status Stop() {
    has_stopped_ = true;
    std::vector<std::string> flags;
    if (options_.stop_seconds) flags = {"-t", std::to_string(*options_.stop_seconds)};
    Status stopped = RunUntilInterrupt("stop", std::move(flags));
    return stopped.code() == Code::kCancelled ? RunUntilInterrupt("kill", {}) : stopped;
  }

  // Runs a verb on the covered services. Only a further Ctrl-C ends it, not an earlier one.
  Status RunUntilInterrupt(const std::string& verb, std::vector<std::string> words) {
    const InterruptCount interrupts;
    run_.Flush();
    words.emplace_back("--");
    words.append_range(covered_);
    Environment environment = run_.environment;
    environment.pause = [this, &interrupts](Duration duration) {
      if (!ShowLogs(Duration::zero()).ok()) logs_.clear();
      if (!run_.environment.pause(duration)) std::this_thread::sleep_for(duration);
      return interrupts.Value() == 0;
    };
    Invocation inner(run_.client, environment, run_.flags, {});
    Status status = RunAs(inner, {"compose", verb}, std::move(words));
    inner.Flush();
    run_.complaints.append_range(std::move(inner.complaints));
    return status;
  }

  Invocation& run_;
  const ProjectStack& files_;
  const UpOptions& options_;
  const std::string code_from_;
  Keys covered_;                          // the services that the command starts
  Keys attached_;                         // their output is shown
  Keys watched_;                          // the command ends with them
  std::set<std::string> earlier_tasks_;   // IDs
  std::set<std::string> replaced_tasks_;  // IDs
  std::set<std::string> followed_;        // the IDs of services
  std::list<ContainerLogs> logs_;         // one for each call of Attach, until it has ended
  std::vector<pb::Task> exited_;          // not yet passed to OnExit
  SteadyTime searched_at_;
  bool has_attached_ = false;
  std::optional<int> code_of_service_;
  bool has_stopped_ = false;
  bool was_interrupted_ = false;
};

}  // namespace

Status BringUpAndAttach(Invocation& run, const ProjectStack& files, const UpOptions& options) {
  return AttachedUp(run, files, options).Run();
}

}  // namespace swarm::ctl
