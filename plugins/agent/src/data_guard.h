// Enforces the rules for data (docs/reference/volumes.md) on the node, for all executors. It
// decides by "probes", which say what is at the path of a volume or folder right now. A task is
// neither prepared nor started without the data that its assignment expects, and does not become a
// second writer of some data by accident.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "conditions/task_notes.h"
#include "task_step.h"
#include "volume_stores.h"
#include "volumes/writers.h"

namespace swarm::agent {

class DataGuard final : public TaskStep, public std::enable_shared_from_this<DataGuard> {
 public:
  // `resume` is called for a task that should call Check again at once.
  DataGuard(Loop& loop, std::weak_ptr<Loop> weak_loop, const Clock& clock, VolumeStores stores,
            Function<void(const std::string& task_id)> resume)
      : loop_(loop),
        weak_loop_(std::move(weak_loop)),
        clock_(clock),
        stores_(std::move(stores)),
        resume_(std::move(resume)) {}

  void Add(const pb::Task& task, const Circumstances& circumstances) override;
  Status Check(const std::string& task_id, bool starts) override;
  void SetState(const std::string& task_id, pb::TaskState state) override;
  void SetStopping(const std::string& task_id, pb::TaskState desired) override;
  std::vector<std::string> End(const std::string& task_id) override;

 private:
  // A task that expects or writes data.
  struct User {
    std::string name;  // "shop_db.1"
    std::string service_id;
    std::string executor;
    volumes::Writer writer;
    bool writes_folder = false;
    bool awaits_predecessor = false;  // option::kStopFirstWithData
    bool writes = false;              // the task may be running
    // The identity that a probe must find, by the name of the volume or folder.
    conditions::Expectations expected;
    // The data that the task mounts writable, from WrittenDataOf. The anonymous volumes of its slot
    // appear as one entry, whose key and name are their SlotVolumesKey.
    std::map<std::string, volumes::WrittenData> written;
    pb::TaskState desired = pb::RUNNING;
    // Until this time the task may be creating a database that no probe can detect yet.
    SteadyTime creates_until;
    Status status{Code::kUnavailable, ""};
  };
  // The volumes and folders that the node has at this moment.
  struct Findings {
    Status lists;                                    // an error if an executor has not answered
    std::multimap<std::string, NodeVolume> volumes;  // by name, and also by SlotVolumesKey
  };

  // One round of listing and probing serves all tasks in `queued_tasks_`.
  // The round begins after `delay`, or when the current round has ended.
  void ScheduleRound(Duration delay);
  void BeginRound();
  void OnLists(const std::set<std::string>& task_ids, const VolumeLists& lists);
  void Resume(const std::set<std::string>& task_ids, const Findings& findings);
  // Adds a folder's inode as a second key, to recognize it after a rename or through a link.
  void FindInodesLater(const std::string& task_id);
  void AddInodes(const std::string& task_id, const Findings& findings);
  static Status CheckExpected(const User& user, const Findings& findings);
  Status CheckWriters(const std::string& task_id, const Findings& findings) const;
  Status CheckWriter(const User& user, const std::string& key, const std::string& other_id,
                     const Findings& findings) const;
  Status CheckForeignWriters(const std::string& task_id, const Findings& findings) const;
  // Returns the strongest sign of a database in the data that `user` writes and `other` does not.
  static volumes::DatabaseUse OwnDatabase(const User& user, const User& other,
                                          const Findings& findings);
  bool HasOtherWriters(const std::string& task_id) const;
  void SetWriting(const std::string& task_id, bool writes);

  Loop& loop_;
  const std::weak_ptr<Loop> weak_loop_;
  const Clock& clock_;
  const VolumeStores stores_;
  std::set<std::string> silent_executors_;  // those that listed no volumes in the latest round
  Function<void(const std::string&)> resume_;
  std::unordered_map<std::string, User> tasks_;           // by id
  std::map<std::string, std::set<std::string>> writers_;  // task IDs, by key of User::written
  std::set<std::string> queued_tasks_;
  bool round_in_progress_ = false;
  bool needs_new_round_ = false;  // something changed since the current round began
  std::unique_ptr<Timer> timer_;
  // The task that is being resumed and its findings, which are valid only during that call.
  std::pair<std::string, const Findings*> resumed_;
};

}  // namespace swarm::agent
