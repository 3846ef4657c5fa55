#include "run.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <fstream>
#include <functional>
#include <iostream>
#include <mutex>
#include <optional>
#include <thread>

#include "base/journal.h"
#include "base/log.h"
#include "base/log_levels.h"
#include "base/oom_score.h"
#include "config/token_file.h"
#include "containment/crash_report.h"
#include "containment/private_pages.h"
#include "generic/parse.h"
#include "machine.h"
#include "monitoring.h"
#include "node/kept_sockets.h"
#include "node/node.h"
#include "rpc/network.h"
#include "runtime/production.h"
#include "service_manager.h"
#include "standard/standard_set.h"
#include "swarm/check.h"
#include "watchdog.h"

namespace swarm::daemon {
namespace {

// SIGINT, SIGTERM and SIGHUP: the first asks the node to stop, a second ends the process at once.
// SIGQUIT does the same, but the node removes its tasks first.
// SIGPWR says that the machine shuts down, so the node stops its tasks first.
// The handlers pass the signal's number through a pipe to a thread. They are handlers, not a mask
// and ignored signals, because programs that plugins start would inherit those and could not be
// stopped in order.
class Signals {
 public:
  Signals() {
    SWARM_CHECK(pipe2(pipe_, O_CLOEXEC) == 0, "the pipe for signals must exist");
    Handle(SIGPIPE, [](int) {});
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPWR}) {
      struct sigaction present{};
      // Ignored from the start, as nohup does: it stays so.
      if (sigaction(number, nullptr, &present) == 0 && present.sa_handler == SIG_IGN) continue;
      Handle(number, Pass);
    }
  }

  // `stop` asks the node to.
  void Start(std::function<Status(node::StopMode)> stop, const Logger& logger) {
    thread_ = std::thread([stop = std::move(stop), logger] {
      bool stopping = false;
      for (unsigned char number = Next(); number != kEnd; number = Next()) {
        if (stopping) _exit(128 + number);
        stopping = true;
        logger.Info("stopping; a second signal exits immediately",
                    {{"signal", "SIG" + std::string(sigabbrev_np(number))}});
        const auto mode = number == SIGQUIT  ? node::StopMode::kLeave
                          : number == SIGPWR ? node::StopMode::kWithMachine
                                             : node::StopMode::kAsConfigured;
        if (const Status status = stop(mode); !status.ok()) logger.Warn(status.message());
      }
    });
  }

  void Join() {
    if (!thread_.joinable()) return;
    Pass(kEnd);
    thread_.join();
  }

 private:
  static constexpr unsigned char kEnd = 0;  // no signal has this number

  static void Handle(int number, void (*handler)(int)) {
    struct sigaction action{};
    action.sa_handler = handler;
    action.sa_flags = SA_RESTART;
    sigaction(number, &action, nullptr);
  }
  static void Pass(int number) {
    const int before = errno;
    const auto byte = static_cast<unsigned char>(number);
    // A full pipe holds more signals than anybody sends.
    [[maybe_unused]] const auto written = write(pipe_[1], &byte, 1);
    errno = before;
  }
  static unsigned char Next() {
    unsigned char number = kEnd;
    while (read(pipe_[0], &number, 1) < 0 && errno == EINTR) continue;
    return number;
  }

  static inline int pipe_[2] = {-1, -1};  // a handler has no other way to it
  std::thread thread_;
};

// What the node proves at the moment.
class Present {
 public:
  std::shared_ptr<const Credentials> Get() const {
    const std::lock_guard lock(mutex_);
    return credentials_;
  }
  void Set(std::shared_ptr<const Credentials> credentials) {
    const std::lock_guard lock(mutex_);
    credentials_ = std::move(credentials);
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const Credentials> credentials_;
};

void WarnOfLocalAddress(const std::string& address, const Logger& logger) {
  const std::string host = address.substr(0, address.rfind(':'));
  if (host != "localhost" && host.rfind("127.", 0) != 0 && host != "[::1]") return;
  logger.Warn(
      "other machines cannot reach this node: listen.remote (--listen-remote-api) is a local "
      "address",
      {{"address", address}});
}

// A node that still waits for its managers after that time has started too: whoever started the
// service need not wait with it.
constexpr std::chrono::seconds kLongestStart(5);
// For the node's own stop, after its tasks have ended.
constexpr std::chrono::seconds kLongestStop(60);

constexpr int kFailed = 1;
constexpr int kFatal = 3;

// Both the log and errors go to standard error, where one line is enough: a person's, or one that a
// program can read.
int Fail(const Logger& logger, LogFormat format, const Status& status, int code = kFailed) {
  if (format == LogFormat::kJson) {
    logger.Error(status.message());
  } else {
    std::cerr << ErrorLines(status.message());
  }
  return code;
}

Status ReadUnlockKey(config::NodeConfig::Node& node, const Logger& logger) {
  if (!node.unlock_key.empty() || node.unlock_key_file.empty()) return {};
  // A file in memory is gone after a reboot.
  if (access(node.unlock_key_file.c_str(), F_OK) != 0 && errno == ENOENT) {
    logger.Warn("node.unlock_key_file: " + node.unlock_key_file +
                " is missing; if this manager is locked, run `swarmctl unlock`");
    return {};
  }
  // It may be a pipe.
  std::ifstream in(node.unlock_key_file, std::ios::binary);
  std::string bytes(config::kMaxTokenFileBytes + 1, '\0');
  in.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  if (in.gcount() == 0)
    return Status(Code::kNotFound, "node.unlock_key_file: " + node.unlock_key_file +
                                       " cannot be read or is empty; it holds SWMKEY-1-...");
  bytes.resize(static_cast<std::size_t>(in.gcount()));
  const auto keys = config::FindTokens(bytes, node.unlock_key_file, "SWMKEY-");
  if (!keys.ok()) return keys.status().WithContext("node.unlock_key_file");
  node.unlock_key = keys->front();
  return {};
}

}  // namespace

int RunNode(config::NodeConfig config, PluginFinder& plugins, const DefaultExecutor& executor) {
  base::ProtectFromOomKiller();
  // Secrets and keys are in this memory: a crash must not put it on a disk.
  prctl(PR_SET_DUMPABLE, 0);
  const ServiceManager service_manager;
  Signals signals;
  const auto level = ParseLogLevel(config.log.level);
  const LogFormat format = config.log.format == "json" ? LogFormat::kJson : LogFormat::kText;
  if (!level.ok()) return Fail(Logger(), LogFormat::kText, level.status());
  const auto levels = std::make_shared<LogLevels>();
  const Logger logger = MakeLogger({*level, format, levels});
  RouteProtobufLog(logger);
  for (const std::string& warning : plugins.Warnings(config.plugin_path)) logger.Warn(warning);
  const auto fail = [&logger, format](const Status& status, int code = kFailed) {
    return Fail(logger, format, status, code);
  };
  auto generic_resources = generic::Parse(config.node.generic_resources);
  if (!generic_resources.ok()) return fail(generic_resources.status());
  if (const Status read = ReadUnlockKey(config.node, logger); !read.ok()) return fail(read);
  WarnOfLocalAddress(config.listen.remote, logger);

  for (host::ConfiguredPlugin& plugin : config.plugins) {
    plugin.users_file = plugins.UsersFile(plugin.descriptor->name);
    if (!plugin.users_file.empty()) containment::MakePagesPrivate(plugin.users_file);
  }
  containment::ReportCrashes(config.plugins, config.node.state_dir, format == LogFormat::kJson);

  auto runtime = MakeRuntime({});
  Watchdog watchdog(*runtime, logger, service_manager, kFatal);
  if (const Status saved = executor.Remember(config.node.state_dir, runtime->files(), logger);
      !saved.ok())
    return fail(saved);
  Monitoring monitoring(config.listen, *runtime, logger.ForModule("monitoring"), *levels);
  rpc::NetworkOptions network_options;
  network_options.logger = logger;
  auto credentials = std::make_shared<Present>();
  network_options.credentials = [credentials] { return credentials->Get(); };
  auto network = rpc::MakeNetwork(std::move(network_options));

  // A node that has left its cluster is made again, to wait or to enter another one.
  const auto kept_sockets = std::make_shared<node::KeptSockets>();
  // There may be a thousand, with little to do each.
  const auto guest_runtime = MakeRuntime({.threads = 8, .blocking_together = true});
  std::mutex mutex;
  std::condition_variable changed;
  std::unique_ptr<node::Node> node;  // guarded by mutex
  bool stopping = false;             // guarded by mutex
  std::atomic<bool> fatal = false;
  std::atomic<bool> ready = false;
  signals.Start(
      [&](node::StopMode mode) {
        service_manager.Tell("STOPPING=1\nSTATUS=stopping");
        watchdog.OnStopping();
        if (service_manager.IsSystemStopping()) mode = node::StopMode::kWithMachine;
        const std::lock_guard lock(mutex);
        stopping = true;
        return node ? node->Stop(mode) : Status::Ok();
      },
      logger);
  Status end;
  for (bool again = true; again;) {
    again = false;
    std::optional<Status> closed;
    node::NodeSetup setup;
    setup.config = config;
    setup.runtime = runtime.get();
    setup.network = network.get();
    setup.listeners = node::MakeListeners(*runtime, logger);
    setup.logger = logger;
    setup.generic_resources = *generic_resources;
    setup.on_credentials = [credentials](auto now) { credentials->Set(std::move(now)); };
    setup.on_ready = [&] {
      ready = true;
      service_manager.Tell("READY=1\nSTATUS=the node is ready");
    };
    setup.on_waiting = [&](const std::string& what_for) {
      ready = true;
      service_manager.Tell("READY=1\nSTATUS=" + what_for);
    };
    setup.on_stopping_tasks = [&](Duration longest) {
      service_manager.Tell("STATUS=stopping the tasks\nEXTEND_TIMEOUT_USEC=" +
                           std::to_string((longest + kLongestStop) / std::chrono::microseconds(1)));
    };
    setup.on_fatal = [&] { fatal = true; };
    setup.on_left = [&] {
      const std::lock_guard lock(mutex);
      again = !stopping;
    };
    setup.check_machine = [&config](std::int64_t clock) {
      return QuickMachineCheck(config, clock);
    };
    setup.kept_sockets = kept_sockets;
    setup.guest_standard = standard::Plugins();
    // They come from the same folders as this node's.
    setup.guest_plugins = [&plugins, &config](std::string_view name, const auto&) {
      return plugins.Find(name, config.plugin_path);
    };
    setup.guest_runtime = guest_runtime.get();
    setup.metrics = &monitoring.metrics();
    setup.on_closed = [&](Status why) {
      const std::lock_guard lock(mutex);
      closed = std::move(why);
      changed.notify_all();
    };
    auto made = node::Node::Make(std::move(setup));
    end = made.status();
    if (!made.ok()) break;
    std::unique_lock lock(mutex);
    if (stopping) break;
    node = std::move(*made);
    end = node->Start();
    if (!end.ok()) break;
    monitoring.SetNode(
        [asked = node.get()](Function<void(Status)> done) { asked->CheckReady(std::move(done)); });
    const auto is_closed = [&] { return closed.has_value(); };
    if (!changed.wait_for(lock, kLongestStart, is_closed)) {
      if (!ready)
        service_manager.Tell("READY=1\nSTATUS=the node is not ready yet; its log says why");
      changed.wait(lock, is_closed);
    }
    end = std::move(*closed);
    monitoring.SetNode(nullptr);
    const auto done = std::move(node);
    lock.unlock();  // the node ends its loop, which may be about to take it
    if (again) credentials->Set(nullptr);
    // These were meant for the cluster that the node has left.
    config.node.safe_mode = false;
    config.node.restore.clear();
    config.node.restore_key_file.clear();
  }
  signals.Join();
  return end.ok() ? 0 : fail(end, fatal ? kFatal : kFailed);
}

}  // namespace swarm::daemon
