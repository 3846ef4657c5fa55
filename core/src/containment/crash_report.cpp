#include "containment/crash_report.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <memory>
#include <span>
#include <string_view>

#include "base/journal.h"
#include "containment/contain.h"
#include "containment/plugin_notes.h"
#include "runtime/loop_owner.h"

namespace swarm::containment {
namespace {

// The report has a timeout, because the handler may deadlock on a lock that the crashed thread
// holds.
constexpr unsigned kSecondsToReport = 10;
constexpr std::size_t kSignalStackBytes = std::size_t{64} << 10;

struct LoadedPlugin {
  const char* name;
  const void* base;        // the address at which the plugin's file is loaded
  std::string crash_file;  // empty for a shipped plugin
};

// The signal handler must not allocate memory, so its data is prepared in advance.
struct Reporter {
  std::vector<LoadedPlugin> plugins;
  std::string notes_folder;
  const char* priority = "";
  bool as_json = false;
  pid_t pid = 0;
  std::atomic_flag reporting;
};
Reporter* reporter = nullptr;

using Text = std::array<char, 512>;

void WriteAll(int fd, const char* text) {
  [[maybe_unused]] const auto written = write(fd, text, std::strlen(text));
}

void LogLine(Text& message) {
  std::ranges::replace_if(
      message, [](char c) { return c == '"' || c == '\\' || (c > 0 && c < ' '); }, '\'');
  std::array<char, 2 * sizeof(Text)> line{};
  (void)std::snprintf(
      line.data(), line.size(),
      reporter->as_json ? "%s{\"level\":\"error\",\"msg\":\"%s\"}\n" : "%slevel=error msg=\"%s\"\n",
      reporter->priority, message.data());
  WriteAll(STDERR_FILENO, line.data());
}

const LoadedPlugin* PluginNamed(const char* name) {
  if (name == nullptr) return nullptr;
  const auto found = std::ranges::find_if(reporter->plugins, [name](const LoadedPlugin& plugin) {
    return std::strcmp(plugin.name, name) == 0;
  });
  return found == reporter->plugins.end() ? nullptr : &*found;
}

// Logs a backtrace. Returns the plugin of the innermost frame that belongs to a plugin, or null.
const LoadedPlugin* LogBacktrace() {
  std::array<void*, 40> frames{};
  const int count = backtrace(frames.data(), frames.size());
  const LoadedPlugin* innermost = nullptr;
  for (void* frame : std::span(frames).first(static_cast<std::size_t>(count))) {
    Dl_info found{};
    if (dladdr(frame, &found) == 0) continue;
    const auto plugin = std::ranges::find(reporter->plugins, found.dli_fbase, &LoadedPlugin::base);
    if (innermost == nullptr && plugin != reporter->plugins.end()) innermost = &*plugin;
    Text line{};
    (void)std::snprintf(line.data(), line.size(), "backtrace: %s +0x%tx %s", found.dli_fname,
                        static_cast<char*>(frame) - static_cast<char*>(found.dli_fbase),
                        found.dli_sname != nullptr ? found.dli_sname : "");
    LogLine(line);
  }
  return innermost;
}

void NoteCrash(const LoadedPlugin& plugin) {
  if (plugin.crash_file.empty()) return;
  mkdir(reporter->notes_folder.c_str(), 0700);
  const int fd = open(plugin.crash_file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (fd < 0) return;
  Text line{};
  (void)std::snprintf(line.data(), line.size(), "%lld\n", static_cast<long long>(time(nullptr)));
  WriteAll(fd, line.data());
  close(fd);
}

void Report(int number) {
  alarm(kSecondsToReport);
  const LoadedPlugin* in_backtrace = LogBacktrace();
  // Blame the running plugin first: the host's code may crash on data that the plugin has passed to
  // it.
  const LoadedPlugin* plugin = PluginNamed(ContainedPlugin());
  if (plugin == nullptr) plugin = in_backtrace;
  if (plugin == nullptr) plugin = PluginNamed(runtime::LoopOwner::Current());
  if (plugin != nullptr) NoteCrash(*plugin);
  const bool has_exception = *FatalException() != '\0';
  Text line{};
  (void)std::snprintf(line.data(), line.size(), "swarmd has crashed %s%s: %s%s",
                      plugin != nullptr ? "in the plugin " : "outside of any plugin",
                      plugin != nullptr ? plugin->name : "", has_exception ? "exception " : "SIG",
                      has_exception ? FatalException() : sigabbrev_np(number));
  LogLine(line);
}

void OnSignal(int number, siginfo_t* info, void* /*context*/) {
  // Report only signals that this process has caused. A signal from another process says nothing
  // about the code that it interrupts.
  const bool is_own = info->si_code > 0 || info->si_pid == reporter->pid;
  // Check the pid too, because a forked child inherits this handler until it starts its program.
  if (is_own && getpid() == reporter->pid) {
    if (!reporter->reporting.test_and_set()) {
      Report(number);
    } else {
      sleep(kSecondsToReport);  // another thread is reporting, and will end the process
    }
  }
  (void)signal(number, SIG_DFL);
  (void)raise(number);
}

// Reserves disk space, so that a crash can be recorded even when the disk is full.
void ReserveCrashFile(const std::string& state_dir, const char* plugin) {
  constexpr off_t kReservedBytes = 4096;
  mkdir(NotesFolder(state_dir).c_str(), 0700);
  const int fd = open(CrashFile(state_dir, plugin).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) return;
  [[maybe_unused]] const int reserved = fallocate(fd, FALLOC_FL_KEEP_SIZE, 0, kReservedBytes);
  close(fd);
}

class SignalStack {
 public:
  SignalStack() {
    stack_t present{};
    if (sigaltstack(nullptr, &present) != 0 || present.ss_flags != SS_DISABLE) return;
    memory_ = std::make_unique_for_overwrite<std::array<char, kSignalStackBytes>>();
    const stack_t own{.ss_sp = memory_->data(), .ss_flags = 0, .ss_size = memory_->size()};
    sigaltstack(&own, nullptr);
  }
  ~SignalStack() {
    const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (memory_) sigaltstack(&none, nullptr);
  }
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  std::unique_ptr<std::array<char, kSignalStackBytes>> memory_;
};

}  // namespace

void ReportCrashes(const std::vector<host::ConfiguredPlugin>& plugins, const std::string& state_dir,
                   bool as_json) {
  reporter = new Reporter();  // it is needed until the process ends
  reporter->notes_folder = NotesFolder(state_dir);
  reporter->priority = ErrorsGoToJournal() ? "<2>" : "";
  reporter->as_json = as_json;
  reporter->pid = getpid();
  for (const host::ConfiguredPlugin& plugin : plugins) {
    const char* name = plugin.descriptor->name;
    Dl_info file{};
    dladdr(plugin.descriptor, &file);
    if (!plugin.users_file.empty()) ReserveCrashFile(state_dir, name);
    reporter->plugins.push_back(
        {name, file.dli_fbase, plugin.users_file.empty() ? "" : CrashFile(state_dir, name)});
  }
  // The first call of backtrace loads a library, which a signal handler cannot do.
  void* frame = nullptr;
  backtrace(&frame, 1);
  InstallTerminateHandler();
  for (const int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP}) {
    struct sigaction action{};
    if (sigaction(number, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_sigaction = OnSignal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigaction(number, &action, nullptr);
  }
}

void PrepareThreadForCrashes() { thread_local const SignalStack stack; }

}  // namespace swarm::containment
