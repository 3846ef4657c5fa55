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

// Those of attachment/service_names.h, by their ids.
using NameLists = std::map<std::string, std::string>;

// Threading: [blocking], one user at a time.
class SavedTasks {
 public:
  // `folder` is made when something is written.
  SavedTasks(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}

  // Damaged files are left out; their tasks are connected anew or end.
  std::vector<SavedTask> Load();
  // Leaves out the task's registry login.
  Status Save(const std::string& task_id, SavedTask task);
  void Forget(const std::string& task_id);
  // Removes the files of all other tasks, and those that a failed write has left.
  void Retain(const std::set<std::string>& task_ids);

  // The interface that has this node's address for `purpose`, or has had it last. `now`: the one
  // that has it at present. Empty: none.
  std::string LastInterface(const std::string& purpose, const std::string& address,
                            const std::string& now);

  // What NameFor has returned last, also in an earlier run; empty: nothing.
  std::string LastName();
  // This node's name among the members at `address`; `fresh` if it had none there.
  Result<std::string> NameFor(const std::string& address, const std::string& fresh);

  // The same for the id of its records on the ingress network. Others take the address for gone
  // when an old record of it is deleted, so the id has to outlive a restart.
  Result<std::string> IngressRecordFor(const std::string& address, const std::string& fresh);
  void ForgetIngressRecord();

  // Whether published ports lead to tasks of other nodes. The helper program reads it too.
  bool HasIngressPorts();
  void SetIngressPorts(bool has);

  // What managers said of this node last, for a start without them.
  pb::Node Node();
  void SaveNode(const pb::Node& node, bool encrypts_all);
  NameLists LoadNameLists();
  void SaveNameLists(const NameLists& lists);

 private:
  std::string Kept(const std::string& name, const std::string& address);
  Result<std::string> KeptFor(const std::string& name, const std::string& address,
                              const std::string& fresh);
  Status Write(const std::string& name, const std::string& content);

  FileSystem& files_;
  const std::string folder_;
};

// The inode tells a namespace from a later one at the same path; 0: there is none.
std::uint64_t InodeOf(const std::string& path);
// Whether the process or the file of that path is gone. A process that has only ended its first
// thread, or entered another namespace, is not.
bool IsGone(const std::string& path);

}  // namespace swarm::network_overlay
