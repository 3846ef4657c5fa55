// Connects tasks by the configurations of a folder, and remembers on disk how: that is needed to
// disconnect them, even if the configuration has changed or the machine was restarted meanwhile.
#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "attachment.h"
#include "configuration.h"
#include "programs.h"
#include "swarm/files.h"
#include "swarm/log.h"
#include "swarm/task_networks.h"

namespace swarm::network_cni {

// Of networks that this plugin connects. Managers write its driver state as "cni/<name>".
inline constexpr const char* kDriver = "cni";

struct CablingOptions {
  std::string configurations;  // folder
  std::vector<std::string> plugin_folders;
  std::string state;  // folder
  Duration call_limit = std::chrono::minutes(1);
};

// Threading: [blocking]; one caller at a time for each task.
class Cabling {
 public:
  Cabling(FileSystem& files, Logger logger, CablingOptions options);

  Status Open() { return files_.CreateDirectory(options_.state, 0700); }
  Result<Configurations> Read() const {
    return ReadConfigurations(files_, options_.configurations);
  }

  Result<ConnectedTask> Connect(const ConnectRequest& request);
  // After an error, the task's record stays for RepeatDisconnect.
  Status Disconnect(const std::string& task_id);
  // Does nothing unless an earlier attempt to disconnect the task has failed.
  Status RepeatDisconnect(const std::string& task_id);
  // Ids of tasks that may be connected.
  std::vector<std::string> Tasks() const;

 private:
  // Of one task.
  struct Record {
    std::string path;   // of its network namespace
    std::string space;  // which one that was
    std::vector<Attachment> attachments;
    bool detaching = false;  // the attachments are those whose DEL has failed
  };

  std::string FileOf(const std::string& task_id) const {
    return options_.state + "/" + task_id + ".json";
  }
  std::optional<Record> Load(const std::string& task_id) const;
  Status Save(const std::string& task_id, const Record& record) const;
  Result<Record> Plan(const ConnectRequest& request) const;
  bool IsConnected(const Record& record) const;
  // Says in the log what is no longer as it was made.
  void Check(const std::string& task_id, const Record& record) const;
  Status Attach(const std::string& task_id, Record* record);
  Status Detach(const std::string& task_id, Record record) const;

  FileSystem& files_;
  const Logger logger_;
  const CablingOptions options_;
  const Programs programs_;
  // Plugins make bridges and rules for all tasks when they are first called, and some fail if
  // another call does the same meanwhile. So the first task on a network is connected alone.
  std::mutex first_;
  std::set<std::string> begun_;  // networks that have had a task; guarded by first_
};

}  // namespace swarm::network_cni
