// Serves swarmd.v1.Membership to local callers, and passes all other calls on to the rpc table.
// While the node is locked or outside of any cluster, it answers those other calls with an error
// that names the command to run.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/own_membership.h"
#include "rpc/call_target.h"

namespace swarm::node {

// Threading: [any]. `membership` and `table` must outlive the service.
class MembershipService final : public CallTarget {
 public:
  using CheckMachine = Function<void(std::int64_t clock, UnaryReply reply)>;

  MembershipService(OwnMembership& membership, CallTarget& table, CheckMachine check_machine)
      : membership_(membership), table_(table), check_machine_(std::move(check_machine)) {}

  void Unary(CallContextPtr context, Payload request, UnaryReply reply) noexcept override;
  void Stream(ServerStreamPtr stream) noexcept override;

  // Records that the node has had a session with a manager.
  void SetReady() { ready_ = true; }
  bool ready() const { return ready_; }
  // Records that the node is stopping, so that its loop takes no more requests.
  void SetStopping() { stopping_ = true; }
  // [loop] Sets the folder of retained logs that the reply to LeaveCluster names. The node calls
  // this before it answers that request.
  void SetKeptLogs(const std::string& folder) { kept_logs_ = folder; }

 private:
  void ServeStream(const ServerStreamPtr& stream);
  // Serves one Membership method. If the result is OK, `reply` is called now or later. If the
  // result is an error, `reply` is not called.
  Status Serve(std::string_view method, const Payload& request, UnaryReply& reply);
  Status Leave(bool force, UnaryReply& reply);
  // Returns a callback that replies with its error, or else with the node's current state. If
  // `manager` is set, even to "", the reply also has the machine's addresses.
  Function<void(Status)> Respond(UnaryReply reply, bool leaves = false,
                                 std::optional<std::string> manager = {});

  OwnMembership& membership_;
  CallTarget& table_;
  CheckMachine check_machine_;
  std::atomic<bool> ready_ = false;
  std::atomic<bool> stopping_ = false;
  std::string kept_logs_;
};

}  // namespace swarm::node
