// Starts other programs and waits for them. Threading: [blocking].
#pragma once

#include <sys/resource.h>
#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fd.h"

namespace swarm::base {

inline constexpr int kDevNull = -1;

struct SpawnOptions {
  std::vector<std::string> command{};      // the program and its arguments
  std::vector<std::string> environment{};  // "NAME=value"
  // These become the child's descriptors 0, 1, 2 and so on, and it gets no others. Each entry is a
  // descriptor of this process, or kDevNull.
  std::vector<int> descriptors{kDevNull, kDevNull, kDevNull};
  bool search_path = false;           // looks for the program in this process's PATH
  bool own_process_group = false;     // so that the child's children can be killed with it
  bool inherits_environment = false;  // in addition to `environment`
  bool outlives_owner = false;        // the destructor of ChildProcess leaves it running
  std::optional<rlimit> open_files{};
};

inline constexpr std::chrono::milliseconds kNoTimeout = std::chrono::milliseconds::max();

// Owns a child until it is reaped, so its pid cannot be reused meanwhile. The destructor kills the
// child and reaps it. Statuses are those of waitpid.
class [[nodiscard]] ChildProcess {
 public:
  ChildProcess() = default;
  // Takes over a child of this process.
  explicit ChildProcess(pid_t pid, bool outlives_owner = false)
      : pid_(pid), outlives_owner_(outlives_owner) {}
  ChildProcess(ChildProcess&& other) noexcept
      : pid_(other.Release()), outlives_owner_(other.outlives_owner_) {}
  ChildProcess& operator=(ChildProcess&& other) noexcept;
  ~ChildProcess();

  // False if the child has not started, or has been reaped or released. The pid is then -1.
  explicit operator bool() const { return pid_ > 0; }
  pid_t pid() const { return pid_; }
  // Hands the child to the caller, who reaps it.
  pid_t Release() { return std::exchange(pid_, -1); }

  // Signals the child, and its process group if it has its own. Other threads may call this until
  // Wait is called.
  void Signal(int signal) const;
  // These do not reap the child. AwaitEnd returns false after the timeout.
  bool HasEnded() const;
  bool AwaitEnd(std::chrono::milliseconds timeout) const;
  // Waits until the child exits, and reaps it. Returns its status, or -1 and sets errno.
  int Wait();
  // The same, but kills the child when `stop` is requested, and after `timeout`. After the timeout,
  // it returns nothing.
  std::optional<int> Wait(std::chrono::milliseconds timeout, const std::stop_token& stop = {});

 private:
  pid_t pid_ = -1;
  bool outlives_owner_ = false;
};

// Starts a child with no signal blocked or ignored. On failure, the result is empty and errno is
// set.
ChildProcess Spawn(SpawnOptions options);

// ChildProcess::Wait, for a child that was forked or released.
inline int WaitForChild(pid_t child) { return ChildProcess(child).Wait(); }

struct CaptureOptions {
  std::string_view input{};  // unless it is empty, it replaces the descriptor 0
  std::chrono::milliseconds timeout = kNoTimeout;
  std::size_t most_output = 1 << 20;  // of each stream; the rest is dropped
  bool joins_errors = false;          // standard error goes to `output` too
  std::stop_token stop{};
};

struct Captured {
  int error = 0;                // errno, if the child has not started
  std::optional<int> status{};  // nothing if it has not started, or after the timeout
  std::string output{};
  std::string errors{};
};

// Runs a child to its end, and captures its descriptors 1 and 2.
Captured Capture(SpawnOptions child, const CaptureOptions& options);

// Creates a pipe. On failure, returns false and sets errno.
bool MakePipe(Fd& reading, Fd& writing);

// Creates a file in memory, positioned at its start, for use as a child's input or output. Unlike a
// pipe, it never blocks the writer. On failure, the result is empty and errno is set.
Fd MemoryFile(std::string_view content = {});
// Returns at most `limit` bytes from the start of such a file.
std::string ReadMemoryFile(const Fd& file, std::size_t limit);

}  // namespace swarm::base
