// Chooses the executor for `use: auto`: docker if a Docker Engine answers at the node's first
// start, else oci. The node remembers the choice, because that executor holds its images and
// volumes. An engine that is down at a later start must not change the choice.
//
// An earlier release ran processes by default if the node's YAML file had no version, and stored no
// choice. Such a node gets the choice process, until a user removes it or gives the file a version.
// So its tasks stay processes, and its description tells the store's migration that they are.
#pragma once

#include <string>

#include "flags.h"
#include "swarm/files.h"
#include "swarm/log.h"
#include "swarm/status.h"

namespace swarm::daemon {

// Threading: [blocking].
class DefaultExecutor {
 public:
  explicit DefaultExecutor(const Flags& flags);

  // See standard::NameExecutor. Only a start of the node and `swarmd check` ask the engine. Other
  // commands assume oci for a new node.
  Result<std::string> Choose(const std::string& state_dir, bool unversioned);
  // Saves a new choice, if Choose has made one. Call it at every start of the node.
  Status Remember(const std::string& state_dir, FileSystem& files, const Logger& logger) const;
  // Returns the note that `config check` prints about the choice, or "" if Choose was not called.
  std::string Note() const;

 private:
  const bool asks_engine_;
  std::string engine_ = "unix:///var/run/docker.sock";
  std::string state_dir_;
  std::string chosen_;
  bool remembered_ = false;
  bool is_snap_ = false;
};

}  // namespace swarm::daemon
