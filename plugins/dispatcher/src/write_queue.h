// Gathers what nodes report and writes it in batches: at once when nothing is under way, else what
// has gathered since. Of one object only the newest report is kept. Nodes have been told that their
// reports arrived and do not repeat them, so what cannot be written (the disk is full) is kept and
// written later.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "swarm/bind.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/store.h"

namespace swarm::dispatcher {

struct NodeReport {
  pb::NodeStatus::State state = pb::NodeStatus::UNKNOWN;
  std::string message;
  std::string address;                                     // empty: as it was
  std::shared_ptr<const pb::NodeDescription> description;  // null: as it was
};

// The message of the node's condition `cloned`, in whatever state the node is; or "".
std::string CloneOf(const pb::Node& node);

// A stored value that a report would not change: of equal content, whenever it was made.
bool SameReport(const Task& task, const pb::TaskStatus& report);

class WriteQueue : public std::enable_shared_from_this<WriteQueue> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    const Clock& clock;
    Logger log;
    WriterPtr writer;
    std::string leader_node_id;
    Duration interval;
    std::size_t batch_size;  // reports, at most
  };
  explicit WriteQueue(Parts parts);

  using Durable = Function<void(const Status&)>;

  // `done`, which may be empty, runs on the loop once the report is durable or refused. A refused
  // report that has a `done` is not kept: its owner decides what to report instead.
  void ReportNode(const std::string& node_id, NodeReport report, Durable done = nullptr);
  void ReportTask(const std::string& task_id, pb::TaskStatus status);
  void ReportUnpublished(const std::string& volume_id, const std::string& node_id);
  // Whether a report is on its way to the store, which then says less than is known.
  bool HasTask(const std::string& task_id) const;
  bool HasNode(const std::string& node_id) const;
  // Reports of tasks that are on their way.
  std::size_t task_count() const;
  // Reports gather during a pause. A batch that is scheduled already is still written.
  void SetPaused(bool paused);

  // Drops what is pending; nothing is called back any more, except for outcomes of nodes' reports,
  // which all fail with `why`.
  void Stop(const Status& why);

 private:
  struct Reports {
    std::unordered_map<std::string, NodeReport> nodes;
    std::unordered_map<std::string, pb::TaskStatus> tasks;
    // While they are pending: the keys of `tasks`, oldest first.
    std::deque<std::string> task_order;
    std::unordered_map<std::string, std::unordered_set<std::string>> volumes;  // to their nodes

    std::size_t size() const { return nodes.size() + tasks.size() + volumes.size(); }
    Reports Take(std::size_t most);
    // Puts back what was taken; what has come since is newer.
    void PutBack(Reports older);
  };
  struct Flight;
  using Waiting = std::unordered_map<std::string, std::vector<Durable>>;  // by node

  void Schedule();
  void Flush();
  void OnFlushed(const Status& status);
  // Keeps what a refused batch had, but for a report that is at fault itself.
  void Keep(Reports refused, const Status& why);

  Parts parts_;
  Reports pending_;
  Waiting waiting_;  // for what is pending
  Waiting waiting_in_flight_;
  std::shared_ptr<Flight> flight_;  // null: nothing is being written
  std::size_t most_;                // reports in the next batch
  bool refused_ = false;            // the last batch
  bool too_large_ = false;          // why it was refused; waiting would not help
  bool paused_ = false;
  bool stopped_ = false;
  std::optional<SteadyTime> last_flush_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::dispatcher
