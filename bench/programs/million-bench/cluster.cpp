#include "cluster.h"

#include <fcntl.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>
#include <utility>

#include "../../support/process_usage.h"
#include "base/child_process.h"
#include "rpc/network.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::bench {
namespace {

constexpr const char* kManagerAddress = "127.0.0.1:4242";
// The number is limited, because each agent needs four file descriptors.
constexpr std::int64_t kAgentsPerProcess = 2500;

Result<pid_t> StartProcess(const std::vector<std::string>& command, std::vector<int> descriptors) {
  base::SpawnOptions options;
  options.command = command;
  // Point the program at the libraries of its own build folder. A build that was copied elsewhere
  // would otherwise load them from its original folder.
  const std::string libraries = "LD_LIBRARY_PATH=";
  const auto build = std::filesystem::path(command[0]).parent_path().parent_path();
  options.environment.push_back(libraries + (build / "lib").string());
  for (char** variable = environ; *variable != nullptr; ++variable) {
    if (!std::string_view(*variable).starts_with(libraries))
      options.environment.emplace_back(*variable);
  }
  options.descriptors = std::move(descriptors);
  const pid_t pid = base::Spawn(std::move(options)).Release();
  if (pid > 0) return pid;
  return Status(Code::kNotFound, "cannot start " + command[0] + ": " + std::strerror(errno));
}

// Kills the process, and returns the CPU time that it has used.
double KillProcess(pid_t pid) {
  const double used = CpuSeconds(pid);
  kill(pid, SIGKILL);
  base::WaitForChild(pid);
  return used;
}

// Does not reap the process, so that its pid is not reused.
bool HasEnded(pid_t pid) {
  siginfo_t info{};
  return waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

}  // namespace

Status Await(const std::string& what, std::int64_t limit, Duration pause,
             const std::function<Result<bool>()>& done) {
  for (const auto start = Steady::now(); SecondsSince(start) < static_cast<double>(limit);) {
    SWARM_ASSIGN_OR_RETURN(const bool is_done, done());
    if (is_done) return {};
    std::this_thread::sleep_for(pause);
  }
  return {Code::kDeadlineExceeded, "waited " + std::to_string(limit) + " s in vain until " + what};
}

Cluster::Cluster(std::string build, std::string folder, std::int64_t limit)
    : build_(std::move(build)),
      folder_(std::move(folder)),
      timeout_seconds_(limit),
      network_(rpc::MakeNetwork({})) {
  std::filesystem::create_directory(folder_);
  std::ofstream(folder_ + "/swarmd.yaml")
      << "plugins: {executor: [{use: sim, default: true}], network: {use: none}}\n";
}

Cluster::~Cluster() {
  for (const Group& group : groups_) KillProcess(group.pid);
  KillManager();
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

Status Cluster::StartManager() {
  const base::Fd log(open(log_path().c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  SWARM_ASSIGN_OR_RETURN(manager_,
                         StartProcess({build_ + "/bin/swarmd", "-c", folder_ + "/swarmd.yaml", "-d",
                                       folder_ + "/state", "--listen-remote-api", kManagerAddress,
                                       "--listen-control-api", socket()},
                                      {base::kDevNull, log.get(), log.get()}));
  return Await("the manager answers", timeout_seconds_, std::chrono::milliseconds(50),
               [this]() -> Result<bool> {
                 SWARM_RETURN_IF_ERROR(CheckProcesses());
                 // Dial anew each time, because a failed channel backs off before it reconnects.
                 SWARM_ASSIGN_OR_RETURN(control_, network_->Dial("unix://" + socket(), {}));
                 const auto found = Call<pb::ListClustersResponse>(
                     *control_, "Control/ListClusters", pb::ListClustersRequest());
                 if (!found.ok() || found->clusters().empty()) return false;
                 token_ = found->clusters(0).root_ca().join_tokens().worker();
                 roots_pem_ = found->clusters(0).root_ca().ca_cert();
                 return true;
               });
}

void Cluster::KillManager() {
  if (manager_ > 0) killed_manager_seconds_ += KillProcess(std::exchange(manager_, -1));
}

Status Cluster::StartAgents(std::int64_t count, const std::string& group_label) {
  for (; count > 0; count -= kAgentsPerProcess) {
    const base::Fd shared = base::MemoryFile();
    SWARM_ASSIGN_OR_RETURN(const AgentCounters* counters, AgentCounters::Map(shared.get()));
    SWARM_ASSIGN_OR_RETURN(
        const pid_t pid,
        StartProcess(
            {std::filesystem::read_symlink("/proc/self/exe"), "agents", kManagerAddress, token_,
             roots_pem_, group_label, std::to_string(std::min(count, kAgentsPerProcess))},
            {base::kDevNull, STDERR_FILENO, STDERR_FILENO, shared.get()}));
    groups_.push_back({pid, group_label, counters});
  }
  return {};
}

void Cluster::LoseAgents() {
  for (const Group& group : groups_) {
    if (group.group_label == kLost) killed_agent_seconds_ += KillProcess(group.pid);
  }
  std::erase_if(groups_, [](const Group& group) { return group.group_label == kLost; });
}

Result<double> Cluster::Swarmctl(const std::vector<std::string>& arguments) const {
  std::vector<std::string> command = {build_ + "/bin/swarmctl", "--socket", socket()};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const auto start = Steady::now();
  SWARM_ASSIGN_OR_RETURN(const pid_t pid,
                         StartProcess(command, {base::kDevNull, base::kDevNull, STDERR_FILENO}));
  if (base::ChildProcess(pid).Wait(std::chrono::seconds(timeout_seconds_)) == 0)
    return SecondsSince(start);
  return Status(Code::kUnknown, "swarmctl " + arguments[0] + " failed or did not end");
}

Status Cluster::CheckProcesses() const {
  if (HasEnded(manager_)) return {Code::kAborted, "the manager has ended by itself"};
  for (const Group& group : groups_) {
    if (HasEnded(group.pid)) return {Code::kAborted, "a process of agents has ended by itself"};
  }
  return {};
}

double Cluster::ManagerCpuSeconds() const {
  return killed_manager_seconds_ + (manager_ > 0 ? CpuSeconds(manager_) : 0);
}

double Cluster::AgentCpuSeconds() const {
  double sum = killed_agent_seconds_;
  for (const Group& group : groups_) sum += CpuSeconds(group.pid);
  return sum;
}

std::int64_t Cluster::InSession() const {
  std::int64_t sum = 0;
  for (const Group& group : groups_) sum += group.counters->in_session;
  return sum;
}

std::int64_t Cluster::SessionsOpened() const {
  std::int64_t sum = 0;
  for (const Group& group : groups_) sum += group.counters->sessions_opened;
  return sum;
}

std::int64_t Cluster::TasksReceived(std::size_t image) const {
  std::int64_t sum = 0;
  for (const Group& group : groups_) sum += group.counters->tasks_received[image];
  return sum;
}

}  // namespace swarm::bench
