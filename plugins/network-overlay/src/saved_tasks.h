// The connected tasks of this node on disk, so that a restart of swarmd finds them again.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "records.pb.h"
#include "swarm/files.h"
#include "swarm/status.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::network_overlay {

namespace pb = ::docker::swarmkit::v1;

// The name lists of attachment/service_names.h, keyed by their IDs.
using NameLists = std::map<std::string, std::string>;

// Threading: [blocking], one user at a time.
class SavedTasks {
 public:
  // `folder` is created at the first write.
  SavedTasks(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}

  // Skips damaged files. Their tasks are connected anew or stopped.
  std::vector<SavedTask> Load();
  // Leaves out the task's registry login.
  Status Save(const std::string& task_id, SavedTask task);
  void Forget(const std::string& task_id);
  // Removes the files of all other tasks, and those that a failed write has left.
  void Retain(const std::set<std::string>& task_ids);

  // Remembers which interface has `address`, separately for each `purpose`. `now` is the interface
  // that has it at present, or empty. Returns `now`, or else the interface that had it last, or "".
  std::string LastInterface(const std::string& purpose, const std::string& address,
                            const std::string& now);

  // Returns the last result of NameFor, even from an earlier run, or "".
  std::string LastName();
  // Returns this node's saved gossip name at `address`. If it had none there, saves and returns
  // `fresh`.
  Result<std::string> NameFor(const std::string& address, const std::string& fresh);

  // Like NameFor, for the ID of this node's records on the ingress network. The ID has to outlive a
  // restart: deleting a record with an old ID would make other nodes consider the address gone.
  Result<std::string> IngressRecordFor(const std::string& address, const std::string& fresh);
  void ForgetIngressRecord();

  // Whether published ports lead to tasks of other nodes. The helper program reads it too.
  bool HasIngressPorts();
  void SetIngressPorts(bool has);

  // Returns the node as the managers last sent it, for a start without managers.
  pb::Node Node();
  void SaveNode(const pb::Node& node, bool encrypts_all);
  NameLists LoadNameLists();
  void SaveNameLists(const NameLists& lists);

 private:
  std::string ReadValueFor(const std::string& name, const std::string& address);
  Result<std::string> ReadOrSaveValueFor(const std::string& name, const std::string& address,
                                         const std::string& fresh);
  Status Write(const std::string& name, const std::string& content);

  FileSystem& files_;
  const std::string folder_;
};

// Returns the inode, which distinguishes a namespace from a later namespace at the same path, or 0
// if the path does not exist.
std::uint64_t InodeOf(const std::string& path);
// Whether a namespace's path no longer exists, because its process or its file is gone. A process
// is not gone if only its first thread has exited, or if it has entered another namespace.
bool IsGone(const std::string& path);

}  // namespace swarm::network_overlay
