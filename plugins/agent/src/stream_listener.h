// Listens to a manager for orders, and owns the resulting streams. An order asks the node to open a
// stream into one of its tasks, for example for exec.
//
// It uses the session's manager. If that manager has no stream broker, which the plugin
// task-streams provides and a Docker Engine lacks, it tries the other managers. Streams do not
// depend on the session, so they outlast a change of leader.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "kit/manager_stream.h"
#include "options.h"
#include "swarm/agent.h"
#include "swarm/log.h"
#include "task_io/process_table.h"
#include "volume_calls.h"

namespace swarmd::v1 {
class ListenForOrdersRequest;
class TaskStreamOrder;
}  // namespace swarmd::v1

namespace swarm::agent {

class StreamServer;

inline constexpr std::size_t kMaxTaskStreams = 256;
inline constexpr std::size_t kMaxDetachedPerTask = 64;

class StreamListener : public std::enable_shared_from_this<StreamListener> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Logger log;
    Options options;
    ManagerSource& managers;
    Function<Result<std::shared_ptr<Channel>>(const Peer&)> dial;
    // Returns the controller of a task of this node. The pointer must not be kept.
    Function<Result<Controller*>(const std::string& task_id)> find_controller;
    Function<void(const NodeVolumeRequest&, VolumeCalls::Answered)> serve_volumes = nullptr;
    // As in StreamServer::Parts.
    Function<void(std::vector<int>, Function<void(task_io::ProcessTable)>)> read_processes =
        nullptr;
  };
  explicit StreamListener(Parts parts);

  void Begin(std::shared_ptr<Channel> session);
  // Stops listening. Open streams go on.
  void End();
  // Tries again, because a new manager may have a broker.
  void OnManagersChanged();
  // Also aborts the open streams.
  void Close();

 private:
  void OnListeningEnd(const Status& why);
  // Returns null once every manager has been tried in this round.
  std::shared_ptr<Channel> NextManager();
  void Attach(const std::string& order_id);
  Status Detach(std::uint64_t key, const std::string& task_id);

  Parts parts_;
  std::shared_ptr<Channel> session_;  // null without a session
  kit::ManagerStream<::swarmd::v1::ListenForOrdersRequest, ::swarmd::v1::TaskStreamOrder> orders_;
  std::set<std::string> tried_;  // the addresses of the managers that were tried in this round
  bool no_broker_ = true;        // no manager that was tried in this round has a broker
  std::int64_t failed_rounds_ = 0;
  std::uint64_t next_key_ = 0;
  std::map<std::uint64_t, std::shared_ptr<StreamServer>> streams_;
  std::set<std::uint64_t> admitted_;  // the streams that count towards the limit
  // The task of each detached command. These have their own limit, so they keep nobody out.
  std::map<std::uint64_t, std::string> detached_;
};

}  // namespace swarm::agent
