// Listens at a manager for orders to open streams into this node's tasks, and owns those streams.
//
// It listens at the manager of the session. If that one has no broker, as a Docker Engine has not,
// it tries the others. Streams do not depend on the session, so they outlast a change of leader.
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
#include "volume_calls.h"

namespace swarmd::v1 {
class ListenForOrdersRequest;
class TaskStreamOrder;
}  // namespace swarmd::v1

namespace swarm::agent {

class StreamServer;

inline constexpr std::size_t kMaxTaskStreams = 256;

class StreamListener : public std::enable_shared_from_this<StreamListener> {
 public:
  struct Parts {
    Loop& loop;
    std::weak_ptr<Loop> weak_loop;
    Logger log;
    Options options;
    ManagerSource& managers;
    Function<Result<std::shared_ptr<Channel>>(const Peer&)> dial;
    // The controller of one of this node's tasks, for use at once.
    Function<Result<Controller*>(const std::string& task_id)> find_controller;
    Function<void(const NodeVolumeRequest&, VolumeCalls::Answered)> serve_volumes = nullptr;
  };
  explicit StreamListener(Parts parts);

  void Begin(std::shared_ptr<Channel> session);
  // Stops listening. Open streams go on.
  void End();
  // A new manager may have a broker.
  void OnManagersChanged();
  // Also aborts the open streams.
  void Close();

 private:
  void OnListeningEnd(const Status& why);
  // Null once every manager has been tried in this round.
  std::shared_ptr<Channel> NextManager();
  void Attach(const std::string& order_id);

  Parts parts_;
  std::shared_ptr<Channel> session_;  // null: there is none
  kit::ManagerStream<::swarmd::v1::ListenForOrdersRequest, ::swarmd::v1::TaskStreamOrder> orders_;
  std::set<std::string> tried_;  // the addresses of this round
  bool no_broker_ = true;        // all that were tried in this round have none
  std::int64_t failed_rounds_ = 0;
  std::uint64_t next_key_ = 0;
  std::map<std::uint64_t, std::shared_ptr<StreamServer>> streams_;
  std::set<std::uint64_t> admitted_;  // the streams that count towards the limit
};

}  // namespace swarm::agent
