// The messages between swarmd and the program swarm-volume. They are plain structures in the
// encoding of encoding.h, because loading protobuf would slow the start of the program.
// A package replaces the program before it restarts swarmd. So after a change of the messages, the
// program must still serve the previous release's Probe and Note: see program/previous_daemon.h.
//
// The program reads one Request from kRequestFile. Files and results are its standard input and
// output, and all else is a Packet on kControlSocket. Its last packet is an Outcome.
#pragma once

#include <sys/socket.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <variant>
#include <vector>

#include "swarm/status.h"
#include "volumes/encoding.h"

namespace swarm::volumes::helper {

inline constexpr int kControlSocket = 3;
inline constexpr int kRequestFile = 4;

// The operations. `kName` is the program's only argument, and serves to tell processes apart.

// Prints a Measurement for each path.
struct Measure {
  static constexpr const char* kName = "measure";
  auto Fields(this auto& m) { return std::tie(m.paths); }
  std::vector<std::string> paths;
};

struct Measurement {
  auto Fields(this auto& m) { return std::tie(m.error, m.disk_bytes, m.entries, m.file_bytes); }
  int error = 0;  // an errno
  std::uint64_t disk_bytes = 0;
  std::uint64_t entries = 0;
  std::uint64_t file_bytes = 0;
};

// Prints a Finding for each path.
struct Probe {
  static constexpr const char* kName = "probe";
  auto Fields(this auto& m) { return std::tie(m.paths); }
  std::vector<std::string> paths;
};

struct ForeignWriter {
  auto Fields(this auto& m) { return std::tie(m.pid, m.name, m.container_id); }
  std::string pid;
  std::string name;
  std::string container_id;
};

// FolderProbe in node_volumes.proto explains the fields, and has the same numbers in its enums.
struct Finding {
  enum class State : std::int8_t { kUnknown, kFolder, kMissing, kNoFolder };
  enum class DatabaseUse : std::int8_t { kBackup = -1, kNested, kTopLevel, kServed };

  auto Fields(this auto& m) {
    return std::tie(m.state, m.has_files, m.database, m.database_use, m.shared, m.temporary,
                    m.identity, m.inode, m.boot_id, m.foreign_writers);
  }
  State state = State::kUnknown;
  bool has_files = false;
  bool database = false;
  DatabaseUse database_use = DatabaseUse::kNested;
  bool shared = false;
  bool temporary = false;
  std::string identity{};
  std::string inode{};
  std::string boot_id{};
  std::vector<ForeignWriter> foreign_writers{};
};

struct FolderChange {
  enum class Kind : std::uint8_t { kAdd, kAddIfMissing, kSetStack, kRemove };

  auto Fields(this auto& m) { return std::tie(m.kind, m.path, m.stack); }
  Kind kind = Kind::kAdd;
  std::string path;
  std::string stack{};
};

// Appends records to the file `list`, and prints them.
struct Note {
  static constexpr const char* kName = "note";
  auto Fields(this auto& m) { return std::tie(m.list, m.changes); }
  std::string list;
  std::vector<FolderChange> changes;
};

// Deletes the temporary folders, and ends abandoned pauses.
struct Sweep {
  static constexpr const char* kName = "sweep";
  auto Fields() const { return std::tie(); }
};

// The remaining operations carry out the actions of node_volumes.proto.

// A volume's files or, with a `snapshot_id`, their copy in that snapshot.
struct Source {
  auto Fields(this auto& m) { return std::tie(m.folder, m.snapshot_id, m.position); }
  std::string folder;
  std::string snapshot_id{};
  std::size_t position = 0;  // among the snapshot's folders
};

struct Export : Source {
  static constexpr const char* kName = "export";
};

// Sends a Report.
struct Checksum : Source {
  static constexpr const char* kName = "checksum";
};

struct Changes : Source {
  static constexpr const char* kName = "changes";
};

struct Read : Source {
  static constexpr const char* kName = "read";
};

// Unpacks its input in a temporary folder, sends Staged, and gives it the place of `folder`.
struct Import {
  static constexpr const char* kName = "import";
  auto Fields(this auto& m) { return std::tie(m.folder, m.disk_bytes); }
  std::string folder;
  std::uint64_t disk_bytes = 0;  // the free space that it needs, if that is known
};

struct Patch {
  static constexpr const char* kName = "patch";
  auto Fields(this auto& m) { return std::tie(m.folder); }
  std::string folder;
};

// Sends Staged before a pause, and then a Report. It keeps its copies until the socket is closed.
struct Snapshot {
  static constexpr const char* kName = "snapshot";
  auto Fields(this auto& m) { return std::tie(m.id, m.max_pause_ms, m.folders, m.changed_since); }
  std::string id;
  std::uint32_t max_pause_ms = 0;
  std::vector<std::string> folders;
  // With a time for each folder, it makes an index instead of a full copy.
  std::vector<std::int64_t> changed_since;
};

// Swaps each pair of folders. If `part` is not empty, only that path within them is swapped.
struct Exchange {
  static constexpr const char* kName = "exchange";
  auto Fields(this auto& m) { return std::tie(m.pairs, m.part, m.only_checks); }
  std::vector<std::string> pairs;
  std::string part;
  bool only_checks = false;
};

// Delivers a copy of a project's files to a volume (copied_files.h), unless the service has done so
// already. If `subpath` is a file, it prints a path at which the task can mount that file.
struct Deliver {
  static constexpr const char* kName = "deliver";
  auto Fields(this auto& m) {
    return std::tie(m.folder, m.source, m.copy, m.service, m.subpath, m.link);
  }
  std::string folder;
  std::string source;  // a folder, or a file that gets the name `subpath`
  std::string copy;    // the image that has `source`
  std::string service;
  std::string subpath;
  std::string link;  // a name that is unique on the node
};

// Removes the path that Deliver has printed.
struct Unlink {
  static constexpr const char* kName = "unlink";
  auto Fields(this auto& m) { return std::tie(m.link); }
  std::string link;
};

struct Copied {
  static constexpr const char* kName = "copied";
  auto Fields(this auto& m) { return std::tie(m.folder); }
  std::string folder;
};

using Operation = std::variant<Sweep, Measure, Probe, Note, Export, Checksum, Changes, Read, Import,
                               Patch, Snapshot, Exchange, Deliver, Unlink, Copied>;

struct Request {
  auto Fields(this auto& m) { return std::tie(m.parent, m.operation); }
  std::string parent;  // holds the temporary folders, if the operation needs any
  Operation operation;
};

// The packets.

// From swarmd, it is a refusal in answer to Staged.
struct Outcome {
  auto Fields(this auto& m) { return std::tie(m.code, m.message); }
  bool ok() const { return code == Code::kOk; }
  Code code = Code::kOk;
  std::string message{};
};

// From swarmd: the input is complete, and was not merely cut off.
struct InputComplete {
  auto Fields() const { return std::tie(); }
};

// From the program: an import's files are on disk, or a snapshot is ready for its pause.
struct Staged {
  auto Fields() const { return std::tie(); }
};

struct Writer {
  auto Fields(this auto& m) { return std::tie(m.name, m.runs); }
  std::string name;   // a part of the name of the task's cgroup
  bool runs = false;  // otherwise the cgroup may be absent
};

// From swarmd, in answer to Staged.
struct Proceed {
  auto Fields(this auto& m) { return std::tie(m.writers); }
  std::vector<Writer> writers;  // the tasks that a snapshot has to pause
};

// VolumeReport in node_volumes.proto explains these two.
struct Summary {
  auto Fields(this auto& m) {
    return std::tie(m.checksum, m.file_bytes, m.disk_bytes, m.staged_bytes, m.longest_path);
  }
  std::uint32_t checksum = 0;
  std::int64_t file_bytes = 0;
  std::int64_t disk_bytes = 0;
  std::int64_t staged_bytes = 0;
  std::size_t longest_path = 0;
};

struct Report {
  auto Fields(this auto& m) { return std::tie(m.pause_ms, m.changed_since, m.volumes); }
  std::uint32_t pause_ms = 0;
  std::int64_t changed_since = 0;
  std::vector<Summary> volumes{};
};

using Packet = std::variant<Outcome, InputComplete, Staged, Proceed, Report>;

inline constexpr std::size_t kLongestPacket = 65'536;
inline constexpr std::size_t kLongestMessage = 2047;  // of an Outcome

// A running swarmd meets another release's program if its files were replaced.
inline constexpr char kOtherRelease[] =
    "swarm-volume and swarmd are from different releases; restart swarmd";

inline bool Send(int socket, Packet packet) {
  if (auto* outcome = std::get_if<Outcome>(&packet))
    outcome->message = outcome->message.substr(0, kLongestMessage);
  const std::string bytes = Encoded(packet);
  return bytes.size() <= kLongestPacket &&
         send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT) > 0;
}

// Returns nothing if there is no packet. errno is then 0 if the other side has closed the socket.
inline std::optional<Packet> Receive(int socket, int flags = 0) {
  char bytes[kLongestPacket];
  for (;;) {
    errno = 0;
    if (const ssize_t size = recv(socket, bytes, sizeof bytes, flags); size > 0) {
      return Decoded<Packet>({bytes, static_cast<std::size_t>(size)})
          .value_or(Outcome{Code::kFailedPrecondition, kOtherRelease});
    }
    // A reset is reported once, ahead of the packets that were sent before it.
    if (errno != ECONNRESET && errno != EINTR) return std::nullopt;
  }
}

// Returns null unless the packet exists and is a `Message`.
template <class Message>
const Message* As(const std::optional<Packet>& packet) {
  return packet ? std::get_if<Message>(&*packet) : nullptr;
}

}  // namespace swarm::volumes::helper
