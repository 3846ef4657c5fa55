// Sends the DNS names that this node serves to the helper program swarm-names, and keeps that
// program running. The helper answers the tasks' queries, so tasks do not notice whether swarmd
// runs.
//
// At each start, swarmd takes the sockets and the names from the running helper and replaces it, so
// an upgrade reaches the helper too. Names that came from the old helper are *stale* until they are
// set again. Nothing is written to the disk.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "name_channel.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::network_overlay {

// Stale names expire once other nodes have had time to send all their records:
// kStaleAfterFirstRecord after the first such record, or kStaleAfterManager after a manager is
// reached, whichever comes first.
inline constexpr Duration kStaleAfterFirstRecord = std::chrono::seconds(5);
inline constexpr Duration kStaleAfterManager = std::chrono::seconds(20);

// Threading: [loop], which may block.
class NamePublisher {
 public:
  struct Options {
    std::string state_dir;  // the switch's state folder
    std::string program;
  };
  // `report` gets the text for conditions::NodeFact::kNamesProblem when it changes.
  NamePublisher(Loop& loop, const Clock& clock, Logger log, Options options,
                Function<void(std::optional<std::string>)> report);

  // Call it inside the switch's namespace. Takes over the sockets at `address`, or binds them.
  Status Open(const std::string& address);
  // The helper keeps answering as long as the switch exists.
  void Close();

  void SetNetwork(const std::string& id, const std::string& name);
  // Removes its endpoints, too.
  void RemoveNetwork(const std::string& id);
  void Set(const Endpoint& endpoint);
  void Remove(const std::string& network, const std::string& endpoint_id);
  // Returns once the task can get answers. The first call starts the helper.
  void SetAsker(const std::string& gateway_address, const Asker& asker);
  void RemoveAsker(const std::string& gateway_address);

  // Call this once all tasks that this node had at its start have been set. Their stale names are
  // then removed. Until then, the earlier helper answers. `catching_up` means that other nodes have
  // yet to announce their tasks.
  void Restored(bool catching_up);
  // Removes the stale names of other nodes after `delay`, unless an earlier call set a sooner time.
  void ExpireStale(Duration delay);

  // Whether a hung helper was killed since the last call.
  bool TakeHung() { return std::exchange(hung_, false); }

 private:
  Status Bind(const std::string& address);
  void Publish(const NameMessage& message);
  void PublishRemoval(NameMessage message);
  void RemoveStale(bool remote_too);
  void Supervise();
  bool Ping();
  bool SendSync();
  Status Start();
  // Logs the helper's messages. With `until_sync`, waits until each SYNC is answered. Returns false
  // if the helper is gone or hangs. If it hangs, errno is EAGAIN.
  bool ReadReplies(bool until_sync);
  void DropHelper();

  Loop& loop_;
  const Clock& clock_;
  const Logger log_;
  const Options options_;
  Function<void(std::optional<std::string>)> report_;
  std::optional<std::string> problem_;
  // The sockets stay open in swarmd too, so queries queue up while a killed helper is replaced.
  NameHandover state_;
  base::Fd channel_;  // the socket to the helper that this object has started
  // The keys in `state_.table` that RemoveStale will remove, unless they are published again. They
  // include the keys that were inherited from an earlier helper.
  std::set<std::string> stale_;
  bool restored_ = false;
  bool has_askers_ = false;
  int unanswered_ = 0;  // the number of unanswered SYNCs
  bool hung_ = false;
  std::unique_ptr<Timer> supervise_;  // null while no helper is needed
  std::unique_ptr<Timer> expire_;
  SteadyTime expires_;
};

// Looks for swarm-names beside swarm-switch, and then in the default places of helper programs.
std::string FindNameProgram(FileSystem& files, const std::string& switch_program);

}  // namespace swarm::network_overlay
