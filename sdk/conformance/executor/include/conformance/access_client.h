// Calls to the interfaces of swarm/task_access.h that wait for their results, for tests.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "conformance/executor_suite.h"
#include "swarm/task_access.h"

namespace swarm::conformance {

// All that a stream has given.
struct StreamOutcome {
  Status status;
  std::string output;
  std::string errors;
  int exit_code = -1;
};

struct TarEntry {
  std::string name;    // under 100 bytes
  char type = '0';     // '0': file, '1': hard link, '2': symbolic link, '5': folder
  std::string data{};  // a file's content, or a link's target
  unsigned mode = 0755;
  unsigned owner = 0;
};
std::string MakeTar(const std::vector<TarEntry>& entries);
// By name, without "./" or "/" before it and without "/" after it.
std::map<std::string, TarEntry> ReadTar(const std::string& archive);

// Asks until the condition holds, for a minute at most. For what no callback tells.
bool AskUntil(const std::function<bool()>& condition);

// A function returns Unimplemented if the controller lacks its interface.
class AccessClient {
 public:
  using Opened = Result<std::unique_ptr<TaskStream>>;

  // The rig runs on real threads. Both outlive the client.
  AccessClient(ExecutorRig& rig, Controller& controller) : rig_(rig), controller_(controller) {}

  Opened Exec(ExecOptions options);
  Opened ReadFiles(const std::string& path);
  Opened WriteFiles(const std::string& folder);
  Opened ConnectPort(std::uint16_t port);
  Result<PathInfo> StatPath(const std::string& path);
  Result<TaskUsage> Usage();

  Result<StreamChunk> Read(TaskStream& stream);
  // Takes data of any size.
  Status Write(TaskStream& stream, std::string_view data);
  // Returns the output up to a chunk after which it contains `text`, or up to the stream's end.
  std::string ReadUntil(TaskStream& stream, std::string_view text);
  // Writes `input` and closes it, while it reads to the end.
  StreamOutcome Complete(const Opened& stream, const std::string& input = "");
  // Runs `sh -c SCRIPT` to its end.
  StreamOutcome Shell(const std::string& script, ExecOptions options = {});

 private:
  template <class T, class Begin>
  T Await(Begin begin);
  template <class T, class Interface, class Begin>
  T Ask(Begin begin);

  ExecutorRig& rig_;
  Controller& controller_;
};

}  // namespace swarm::conformance
