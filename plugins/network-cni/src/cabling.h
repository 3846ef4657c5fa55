// Connects tasks according to a folder of CNI configurations, and records each connection on disk.
// The record is needed to disconnect the task, even after a change of configuration or a reboot.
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

// The driver of the networks that this plugin connects. Managers store it as "cni/<name>".
inline constexpr const char* kDriver = "cni";

struct CablingOptions {
  std::string configurations;  // the folder of CNI configurations
  std::vector<std::string> plugin_folders;
  std::string state;  // the folder for the tasks' records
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
  // Returns the IDs of the tasks that may still be connected.
  std::vector<std::string> Tasks() const;

 private:
  // The connections of one task.
  struct Record {
    std::string path;   // the path of the task's network namespace
    std::string space;  // the namespace's boot ID, device and inode
    std::vector<Attachment> attachments;
    bool detaching = false;  // if true, `attachments` holds only those whose DEL has failed
  };

  std::string FileOf(const std::string& task_id) const {
    return options_.state + "/" + task_id + ".json";
  }
  std::optional<Record> Load(const std::string& task_id) const;
  Status Save(const std::string& task_id, const Record& record) const;
  Result<Record> Plan(const ConnectRequest& request) const;
  bool IsConnected(const Record& record) const;
  // Logs the attachments for which CHECK fails.
  void Check(const std::string& task_id, const Record& record) const;
  Status Attach(const std::string& task_id, Record* record);
  Status Detach(const std::string& task_id, Record record) const;

  FileSystem& files_;
  const Logger logger_;
  const CablingOptions options_;
  const Programs programs_;
  // CNI plugins create shared bridges and rules on their first call, and some fail if a concurrent
  // call does the same. So the first task on a network is connected alone.
  std::mutex first_task_mutex_;
  std::set<std::string>
      used_networks_;  // networks that have had a task; guarded by first_task_mutex_
};

}  // namespace swarm::network_cni
