// A client's streaming call to a task, such as an exec. It reaches the task's node, directly or
// through another manager, and then forwards requests and responses.
// Threading: [loop].
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "call.h"
#include "checks.h"
#include "task_link/link.h"

namespace swarm::task_streams {

class ClientCall final : public Call, public std::enable_shared_from_this<ClientCall> {
 public:
  ClientCall(Parts parts, Function<std::vector<OtherManager>()> other_managers);

  // `first` must already be validated. The node must open its end of the stream (attach) within
  // `timeout`.
  void Start(const Request& first, Target target, Duration timeout);
  void End(const Status& status) override;

 private:
  void AskOtherManagers();
  // `relay` is the manager that relays the stream, or empty if the node attached to this manager.
  void OnAttached(std::shared_ptr<ClientStream> node, const std::string& relay);
  void StopLooking();
  void SendToNode(const Request& request);
  void OnRequest(const std::optional<Payload>& payload);
  void ReadFromNode();
  void OnFrame(const task_link::Frame& frame);

  Parts parts_;
  Function<std::vector<OtherManager>()> other_managers_;
  Request first_;
  Target target_;
  bool takes_input_ = false;
  bool client_closed_ = false;

  // These are set until the node has attached.
  std::string order_id_;
  std::vector<std::shared_ptr<ClientStream>> relays_;
  std::unique_ptr<Timer> ask_others_;
  std::unique_ptr<Timer> give_up_;

  // The other managers that were asked. They are kept because a relayed stream needs its manager's
  // channel.
  std::vector<OtherManager> asked_;
  std::shared_ptr<task_link::Link> link_;
};

}  // namespace swarm::task_streams
