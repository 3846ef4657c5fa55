#include "supervisor/supervisor.h"

#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "supervisor/groups.h"
#include "supervisor/network_gate.h"
#include "supervisor/proc_stat.h"
#include "volumes/pause_record.h"

namespace swarm::supervisor {

Supervisor::Supervisor(Plan plan, std::string folder, MakeWorkload make, base::Fd client)
    : plan_(std::move(plan)),
      folder_(std::move(folder)),
      workload_(make(plan_, folder_)),
      log_(folder_ + "/log", static_cast<std::uint64_t>(plan_.output_size),
           static_cast<int>(plan_.output_files)),
      client_(std::move(client)) {}

std::string Supervisor::Start(const std::function<void()>& release_launcher) {
  setsid();
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // Signals meant for the task go to the task's process, so the supervisor ignores them.
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE, SIGUSR1, SIGUSR2, SIGQUIT}) {
    signal(number, SIG_IGN);
  }
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  sigprocmask(SIG_BLOCK, &child, nullptr);
  children_.Reset(signalfd(-1, &child, SFD_CLOEXEC | SFD_NONBLOCK));
  Reserve("/exit");
  for (const std::string& note : plan_.notes) log_.Note(note);
  std::string failure =
      children_ ? Launch(release_launcher) : WithErrno("cannot wait for processes");
  // The task has its secrets by now, so wipe the supervisor's copies.
  for (PlanFile& file : plan_.files) explicit_bzero(file.data.data(), file.data.size());
  if (failure.empty()) {
    std::string().swap(plan_.container.config);
    malloc_trim(0);
    return failure;
  }
  if (command_ > 0) {
    kill(-command_, SIGKILL);
    kill(command_, SIGKILL);
  }
  KillLeftoverProcesses();
  workload_->Destroy();
  RemoveGroups(plan_.control_groups);
  (void)rename((folder_ + "/exit.new").c_str(), (folder_ + "/error.new").c_str());
  WriteAtomically(folder_ + "/error", failure, true);
  return failure;
}

std::string Supervisor::MakePipes(Streams* streams, std::vector<base::Fd>* child_ends) {
  const auto make = [&](base::Fd* ours, bool we_read) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return -1;
    ours->Reset(we_read ? ends[0] : ends[1]);
    child_ends->emplace_back(we_read ? ends[1] : ends[0]);
    if (we_read) fcntl(ours->get(), F_SETFL, O_NONBLOCK);
    return child_ends->back().get();
  };
  if (plan_.open_stdin) {
    streams->input = make(&input_, false);
    if (streams->input < 0) return WithErrno("cannot make a pipe");
  }
  streams->output = make(&output_.end, true);
  streams->errors = make(&errors_.end, true);
  return streams->output < 0 || streams->errors < 0 ? WithErrno("cannot make a pipe") : "";
}

std::string Supervisor::CreateProcess(const std::function<void()>& release_launcher) {
  Workload::Request request;
  std::vector<base::Fd> child_ends;
  if (std::string why = MakePipes(&request.streams, &child_ends); !why.empty()) return why;
  request.errors = errors_.end.get();
  request.release_launcher = release_launcher;
  Workload::Created created;
  if (std::string why = workload_->Create(request, &created); !why.empty()) return why;
  command_ = created.pid;
  if (!created.terminal) return {};
  // Keep a copy of the terminal's master open. Closing it would hang up on a task that has only
  // closed its output.
  input_.Reset(fcntl(created.terminal.get(), F_DUPFD_CLOEXEC, 0));
  output_.end = std::move(created.terminal);
  fcntl(output_.end.get(), F_SETFL, O_NONBLOCK);
  return {};
}

// The pid file is durable before the command is executed. So no crash can cause a task to start
// twice.
std::string Supervisor::Launch(const std::function<void()>& release_launcher) {
  // Kill any process that an aborted start has left waiting in the cgroups.
  KillGroups(plan_.control_groups);
  std::vector<std::string> notes;
  if (std::string why = MakeGroups(plan_.control_groups, &notes); !why.empty()) return why;
  for (const std::string& note : notes) log_.Note(note);
  // Make the OOM killer choose the task's processes before their supervisor.
  WriteFile("/proc/self/oom_score_adj", "-999");
  NetworkGate gate(folder_);
  if (plan_.own_network) {
    if (std::string why = gate.Close(); !why.empty()) return why;
  }
  if (std::string why = CreateProcess(release_launcher); !why.empty()) return why;
  access_ = ListenForAccess(folder_);
  if (!access_) return WithErrno("cannot listen in " + folder_);
  if (!WriteRecord()) return WithErrno("cannot write to " + folder_);
  if (plan_.own_network) {
    release_launcher();
    if (std::string why = gate.Await(children_.get(), command_); !why.empty()) return why;
  }
  if (std::string why = Begin(); !why.empty()) return why;
  if (!plan_.health.command.empty()) {
    health_.emplace(plan_.health, SteadyNanos());
    PublishHealth("");
  }
  if (plan_.own_network) gate.Remove();
  return {};
}

// Lets the command begin. The client of a one-off task takes over the command's streams, so they
// are not logged.
std::string Supervisor::Begin() {
  if (!client_) return workload_->Begin();
  const auto request = DecodeAccessRequest(ReceiveMessage(client_.get(), nullptr).value_or(""));
  pollfd hangup{client_.get(), POLLIN, 0};
  if (!request || poll(&hangup, 1, 0) != 0) return "the client of `swarmctl run` has disconnected";
  if (request->terminal) SetTerminalSize(output_.end, *request);
  if (std::string why = workload_->Begin(); !why.empty()) return why;
  if (!input_) input_.Reset(open("/dev/null", O_WRONLY | O_CLOEXEC));
  fcntl(input_.get(), F_SETFL, O_NONBLOCK);
  std::vector<int> ends = {input_.get(), output_.end.get()};
  if (!request->terminal) ends.push_back(errors_.end.get());
  if (!SendMessage(client_.get(), kAccessStarted, ends))
    return WithErrno("cannot reach the client");
  output_.end.Reset();
  errors_.end.Reset();
  return {};
}

void Supervisor::ReadClient() {
  if (ReceiveMessage(client_.get(), nullptr) == kAccessEnd) return input_.Reset();
  client_.Reset();
  kill(-command_, SIGKILL);
  kill(command_, SIGKILL);
}

bool Supervisor::WriteRecord() {
  const pid_t self = getpid();
  const std::string record = BootId() + " " + std::to_string(self) + " " +
                             std::to_string(StartTimeOf(self)) + " " + std::to_string(command_) +
                             " " + std::to_string(StartTimeOf(command_)) + "\n";
  return WriteAtomically(folder_ + "/pid", record, true);
}

// Reserves disk space, so that the file can be written even when the disk is full.
void Supervisor::Reserve(const char* name) {
  const base::Fd file(
      open((folder_ + name + ".new").c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  if (file) (void)base::WriteAll(file.get(), std::string(64, ' '));
}

void Supervisor::Run() {
  if (!plan_.log_shipping.empty()) shipping_.emplace(plan_.log_shipping, log_);
  while (!ended_) {
    if (shipping_) shipping_->Advance();
    WaitForEvents();
    Reap();
    OnClock();
  }
  access_.Reset();
  if (probe_) KillProbe();
  // Finish shipping first, because KillLeftoverProcesses also kills swarm-logs. No logs are missed
  // by this order, because all processes of a container end with its first process.
  if (shipping_) {
    ReadLastOutput();
    shipping_->Finish();
  }
  KillLeftoverProcesses();
  ReadLastOutput();
  RecordExit();
}

void Supervisor::ReadLastOutput() {
  for (Pipe* pipe : {&output_, &errors_}) {
    ReadPipe(*pipe);
    log_.End(pipe->stream);
  }
}

int Supervisor::Timeout() const {
  if (!health_) return -1;
  std::int64_t due = probe_ ? probe_->begun + plan_.health.timeout : health_->next();
  const bool killed = probe_ && probe_->timed_out;
  if (killed && unwritten_health_.empty()) return -1;
  if (!unwritten_health_.empty()) due = killed ? health_retry_ : std::min(due, health_retry_);
  const std::int64_t left = (due - SteadyNanos() + 999'999) / 1'000'000;
  return static_cast<int>(std::clamp<std::int64_t>(left, 0, 1'000'000'000));
}

void Supervisor::WaitForEvents() {
  pollfd descriptors[] = {
      {children_.get(), POLLIN, 0},   {output_.end.get(), POLLIN, 0},
      {errors_.end.get(), POLLIN, 0}, {probe_ ? probe_->output.get() : -1, POLLIN, 0},
      {access_.get(), POLLIN, 0},     {shipping_ ? shipping_->socket() : -1, POLLIN, 0},
      {client_.get(), POLLIN, 0}};
  int timeout = Timeout();
  if (shipping_ && shipping_->socket() < 0 && (timeout < 0 || timeout > 1000)) timeout = 1000;
  if (poll(descriptors, 7, timeout) <= 0) return;
  if (descriptors[0].revents != 0) {
    signalfd_siginfo info{};
    while (read(children_.get(), &info, sizeof info) > 0) {
    }
  }
  if (descriptors[1].revents != 0) ReadPipe(output_);
  if (descriptors[2].revents != 0) ReadPipe(errors_);
  if (descriptors[4].revents != 0) AcceptAccess();
  if (descriptors[6].revents != 0) ReadClient();
  if (descriptors[3].revents == 0) return;
  char buffer[4096];
  const ssize_t size = read(probe_->output.get(), buffer, sizeof buffer);
  if (size > 0) {
    probe_->text.append(buffer, static_cast<std::size_t>(size));
    // Keep as much output as a Docker Engine does, and discard the rest.
    probe_->text.resize(std::min<std::size_t>(probe_->text.size(), 4096));
  } else if (size == 0 || errno != EAGAIN) {
    probe_->output.Reset();
  }
}

void Supervisor::ReadPipe(Pipe& pipe) {
  // Limit the reads, so that a flood on one stream does not starve the other work.
  for (int round = 0; pipe.end && (ended_ || round < 4); ++round) {
    char buffer[16384];
    const ssize_t size = read(pipe.end.get(), buffer, sizeof buffer);
    if (size > 0) {
      if (plan_.keep_output) log_.Add(pipe.stream, {buffer, static_cast<std::size_t>(size)});
    } else if (size == 0 || (errno != EAGAIN && errno != EINTR)) {
      pipe.end.Reset();
    } else {
      return;
    }
  }
}

// A process of its own serves each connection, so that no command delays the task's output.
void Supervisor::AcceptAccess() {
  const base::Fd connection(accept4(access_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (!connection) return;
  const pid_t server = fork();
  if (server < 0)
    SendMessage(connection.get(), std::string(kAccessError) + WithErrno("cannot fork"));
  if (server != 0) return;
  for (base::Fd* inherited : {&access_, &client_, &input_, &output_.end, &errors_.end})
    inherited->Reset();
  if (probe_) probe_->output.Reset();
  ServeAccess(connection.get(), plan_, *workload_, copy_program_);
}

void Supervisor::Reap() {
  // Kill the command's process group before reaping, while the zombie still reserves the pid.
  siginfo_t info{};
  if (waitid(P_PID, static_cast<id_t>(command_), &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
      info.si_pid == command_) {
    kill(-command_, SIGKILL);
  }
  int status = 0;
  for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
    if (ended == command_) {
      status_ = status;
      ended_ = true;
    } else if (probe_ && ended == probe_->pid) {
      EndProbe(status);
    }
  }
}

void Supervisor::OnClock() {
  if (!health_ || ended_) return;
  const std::int64_t now = SteadyNanos();
  if (!unwritten_health_.empty() && now >= health_retry_) WriteHealth();
  if (!probe_ && now >= health_->next()) return BeginProbe();
  if (probe_ && !probe_->timed_out && now >= probe_->begun + plan_.health.timeout) {
    probe_->timed_out = true;
    KillProbe();
  }
}

void Supervisor::KillProbe() {
  workload_->KillProbe();
  kill(-probe_->pid, SIGKILL);
  kill(probe_->pid, SIGKILL);
}

void Supervisor::BeginProbe() {
  Probe probe;
  probe.begun = SteadyNanos();
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) == 0) {
    probe.output.Reset(ends[0]);
    fcntl(ends[0], F_SETFL, O_NONBLOCK);
    const base::Fd write_end(ends[1]);
    probe.pid = fork();
    if (probe.pid == 0) workload_->RunProbe(ends[1]);
  }
  probe_ = std::move(probe);
  if (probe_->pid > 0) return;
  probe_->text = WithErrno("cannot run the health check");
  probe_->output.Reset();
  EndProbe(1 << 8);
}

void Supervisor::EndProbe(int status) {
  Probe probe = std::move(*probe_);
  probe_.reset();
  if (probe.output && probe.text.size() < 4096) {
    char buffer[4096];
    const ssize_t size = read(probe.output.get(), buffer, sizeof buffer - probe.text.size());
    if (size > 0) probe.text.append(buffer, static_cast<std::size_t>(size));
  }
  const bool good = !probe.timed_out && WIFEXITED(status) && WEXITSTATUS(status) == 0;
  const volumes::PauseTime begun{std::chrono::nanoseconds(probe.begun)};
  if (!good && volumes::WasPausedSince(command_, begun)) return health_->Skip(SteadyNanos());
  const bool changed = health_->OnResult(good, probe.begun, SteadyNanos());
  if (!changed) return;
  std::string text =
      "exit code " +
      std::to_string(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status)) + ": " +
      probe.text;
  if (probe.timed_out) {
    text = "no answer within " + std::to_string(plan_.health.timeout / 1'000'000) +
           " ms: " + probe.text;
  }
  PublishHealth(good ? probe.text : text);
}

void Supervisor::PublishHealth(const std::string& text) {
  unwritten_health_ = std::string(NameOf(health_->state())) + "\n" + text;
  WriteHealth();
}

void Supervisor::WriteHealth() {
  // The file need not be durable, because health is irrelevant after a crash of the machine.
  if (WriteAtomically(folder_ + "/health", unwritten_health_, false)) {
    unwritten_health_.clear();
    Reserve("/health");
  }
  health_retry_ = SteadyNanos() + 1'000'000'000;
}

// Kills the processes that the command left behind, as happens when a container's first process
// exits.
void Supervisor::KillLeftoverProcesses() {
  KillGroups(plan_.control_groups);
  for (;;) {
    const std::string children =
        ReadProcFile("/proc/self/task/" + std::to_string(getpid()) + "/children");
    const char* at = children.c_str();
    for (char* end = nullptr;; at = end) {
      const long pid = strtol(at, &end, 10);
      if (end == at || pid <= 0) break;
      kill(static_cast<pid_t>(pid), SIGKILL);
    }
    if (waitpid(-1, nullptr, 0) < 0 && errno == ECHILD) return;
  }
}

void Supervisor::RecordExit() {
  const int code = WIFSIGNALED(status_) ? 128 + WTERMSIG(status_) : WEXITSTATUS(status_);
  if (client_) SendMessage(client_.get(), std::string(kAccessExit) + std::to_string(code));
  std::string outcome = WIFSIGNALED(status_) ? "signal " + std::to_string(WTERMSIG(status_))
                                             : "exit " + std::to_string(WEXITSTATUS(status_));
  if (CountOomKills(plan_.oom_events) > 0) outcome += " oom";
  workload_->Destroy();
  RemoveGroups(plan_.control_groups);
  // Retry on a full disk, because no other process knows the exit status.
  while (!WriteAtomically(folder_ + "/exit", outcome + "\n", true)) {
    // Give up on a read-only disk. It will not recover, and the task must not look alive meanwhile.
    if (errno == EROFS || ::access(folder_.c_str(), F_OK) != 0) return;
    sleep(1);
  }
}

}  // namespace swarm::supervisor
