// A client's call: finds the task's node, here or at another manager, and then passes requests and
// responses on. Threading: [loop].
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

  // `first` has been checked. The node has `timeout` to attach.
  void Start(const Request& first, Target target, Duration timeout);
  void End(const Status& status) override;

 private:
  void AskOtherManagers();
  // `relay`: the manager that passes the stream on; empty if the node has attached here.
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

  // While the node is looked for.
  std::string order_id_;
  std::vector<std::shared_ptr<ClientStream>> relays_;
  std::unique_ptr<Timer> ask_others_;
  std::unique_ptr<Timer> give_up_;

  std::vector<OtherManager> asked_;  // a relayed stream needs its channel
  std::shared_ptr<task_link::Link> link_;
};

}  // namespace swarm::task_streams
