// Ways into a running task: commands, files, TCP ports and usage. Each is optional: a Controller
// that also derives from one of these interfaces offers it, as with LogSource.
//
// Rules for all of them:
// - Threading: [any], and no function blocks. They may be called while an operation of the
//   controller is under way, but not after Controller::Close.
// - A callback runs once, on any thread, perhaps before the call returns. It must not block. It may
//   call the stream or destroy it.
// - Streams and callbacks may outlive the controller. The caller destroys its streams before the
//   executor stops; callbacks that are still due then may be dropped.
// - FailedPrecondition if the task does not run. Unimplemented, with the reason, if the executor
//   cannot do this for this task.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/status.h"

namespace swarm {

struct TerminalSize {
  std::uint16_t rows = 24;
  std::uint16_t columns = 80;
};

// What one TaskStream::Read gives: bytes, or the end.
struct StreamChunk {
  static constexpr std::size_t kMaxBytes = std::size_t{256} * 1024;

  std::string data;             // empty exactly if `end` is set; at most kMaxBytes
  bool standard_error = false;  // for a command without a terminal
  bool end = false;             // nothing follows, and all went well
  int exit_code = 0;            // at the end of a command; 128 + N if signal N ended it
};

// Bytes to and from a task. The two directions are independent. Each moves only as fast as its
// calls come, so a stream holds a bounded amount of memory however slow either side is.
//
// Destroying the stream aborts what it does, and does not block. Callbacks that are still due are
// dropped; one that has been called on another thread may still run.
class SWARM_EXPORT TaskStream {
 public:
  virtual ~TaskStream();
  // Waits for the next chunk. One Read at a time, and none after the end or an error.
  virtual void Read(Function<void(Result<StreamChunk>)> done) noexcept = 0;
  // `done` says that the next Write may come. One Write at a time, of at most
  // StreamChunk::kMaxBytes. An error only means that the other side takes no more: go on reading,
  // because Read tells how the stream ended.
  virtual void Write(std::string data, Function<void(Status)> done) noexcept = 0;
  // Ends the input, after a Write that is under way. Reading goes on. A terminal has no end of
  // input, so there it may do nothing.
  virtual void CloseWrite() noexcept = 0;
  // Does nothing unless the stream is a command with a terminal.
  virtual void Resize(TerminalSize /*size*/) noexcept {}
};
using StreamOpened = Function<void(Result<std::unique_ptr<TaskStream>>)>;

struct ExecOptions {
  std::vector<std::string> command;  // the program and its arguments; no shell reads them
  std::vector<std::string> env;      // NAME=VALUE, on top of the task's environment
  std::string user;                  // USER or USER:GROUP, by name or number; empty: the task's
  std::string working_dir;           // absolute; empty: the task's
  // Whether the caller will write. If not, the command's input is empty.
  bool standard_input = false;
  // With a terminal, all output is standard output.
  std::optional<TerminalSize> terminal;
};

class SWARM_EXPORT TaskExec {
 public:
  virtual ~TaskExec();
  // Runs a command with the task's isolation, limits and rights. The stream carries its input and
  // output, and ends with its exit code. The command is killed if the stream is destroyed earlier
  // or the task ends. A command that cannot be started is either an error of `opened` or of Read,
  // or it prints the reason and ends with 126 or 127.
  virtual void Exec(ExecOptions options, StreamOpened opened) noexcept = 0;
};

struct PathInfo {
  enum class Kind : std::uint8_t { kFile, kFolder, kLink, kOther };

  Kind kind = Kind::kFile;
  std::int64_t size = 0;
  std::uint32_t permissions = 0;  // the lower 12 bits of st_mode
  std::int64_t modified_unix_nanos = 0;
  std::string link_target;  // of a link: the absolute path to which it leads in the end
};

// The files that the task sees, its mounts included. A relative path begins at the task's root.
// Links are resolved as the task would resolve them, but a link at the end of a path is followed
// only if "/" or "/." comes after it. NotFound if the path does not exist.
class SWARM_EXPORT TaskFiles {
 public:
  virtual ~TaskFiles();
  virtual void StatPath(std::string path, Function<void(Result<PathInfo>)> done) noexcept = 0;
  // The stream gives a tar archive of the file, link or folder. Its first entry has the last name
  // in `path`, so "/etc/ssl" gives "ssl/", "ssl/certs/" and so on. For "/etc/ssl/." and "/" it
  // holds the folder's contents, whose names may begin with "./" or "/". An error can come from
  // `opened` or from Read.
  virtual void ReadFiles(std::string path, StreamOpened opened) noexcept = 0;
  // Unpacks a tar archive into `folder`, which must be a folder or a link to one. Write the
  // archive, call CloseWrite, and Read the outcome: the end or an error, which may come early.
  // Files are replaced, but never a folder by a file or a file by a folder. They get the archive's
  // numeric owners, unless the executor writes them as the task's user.
  virtual void WriteFiles(std::string folder, StreamOpened opened) noexcept = 0;
};

class SWARM_EXPORT TaskPorts {
 public:
  virtual ~TaskPorts();
  // Connects to a TCP port of the task's own loopback interface. `opened` gets Unavailable if
  // nothing listens there. CloseWrite and the stream's end each close one direction.
  virtual void ConnectPort(std::uint16_t port, StreamOpened opened) noexcept = 0;
};

// What a task uses at one moment. Times and transferred bytes count from the task's start, so a
// rate takes two samples. Treat a count that has fallen as a new start.
struct TaskUsage {
  std::uint64_t cpu_nanos = 0;           // user and system time, over all processors
  std::uint64_t memory_bytes = 0;        // without the inactive part of the page cache
  std::uint64_t memory_limit_bytes = 0;  // 0: the task has no limit of its own
  std::uint64_t processes = 0;           // threads count too, as they do for a limit on processes
  // Absent if the executor cannot tell, as for a task in the machine's own network.
  std::optional<std::uint64_t> network_received_bytes;
  std::optional<std::uint64_t> network_sent_bytes;
  std::optional<std::uint64_t> disk_read_bytes;
  std::optional<std::uint64_t> disk_written_bytes;
};

class SWARM_EXPORT UsageSource {
 public:
  virtual ~UsageSource();
  // Takes a sample now. It must be cheap enough to be called for every task every few seconds.
  virtual void Usage(Function<void(Result<TaskUsage>)> done) noexcept = 0;
};

}  // namespace swarm
