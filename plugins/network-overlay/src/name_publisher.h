// Tells the helper program swarm-names the names of this node, and keeps it running. That program
// answers the tasks, so they do not notice whether swarmd runs.
//
// Each start of swarmd takes the sockets and the names from the helper that runs, and replaces it,
// so an upgrade reaches it too. Names that came from there are *stale* until they are set again.
// Nothing is written to the disk.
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

inline constexpr const char* kNamesProblemLabel = "swarm.network.problem.names";
// Stale names go when other nodes have had the time to tell all: after their first news, or after a
// manager was reached if no news comes.
inline constexpr Duration kStaleAfterNews = std::chrono::seconds(5);
inline constexpr Duration kStaleAfterManager = std::chrono::seconds(20);

// Threading: [loop], which may block.
class NamePublisher {
 public:
  struct Options {
    std::string state_dir;  // of the switch
    std::string program;
  };
  // `report` gets the text for kNamesProblemLabel when it changes.
  NamePublisher(Loop& loop, const Clock& clock, Logger log, Options options,
                Function<void(std::optional<std::string>)> report);

  // Call it inside the switch's namespace. Takes over the sockets at `address`, or binds them.
  Status Open(const std::string& address);
  // The helper answers on, as long as the switch exists.
  void Close();

  void SetNetwork(const std::string& id, const std::string& name);
  // Removes its endpoints, too.
  void RemoveNetwork(const std::string& id);
  void Set(const Endpoint& endpoint);
  void Remove(const std::string& network, const std::string& endpoint_id);
  // Returns when the task gets answers. The helper is started for the first one.
  void SetAsker(const std::string& gateway_address, const Asker& asker);
  void RemoveAsker(const std::string& gateway_address);

  // All tasks that this node had at its start have been set, so what is stale of them goes. Until
  // then, the earlier helper answers. `catching_up`: other nodes have yet to tell of theirs.
  void Restored(bool catching_up);
  // What is stale of other nodes goes after `delay`, unless an earlier call makes it go sooner.
  void ExpireStale(Duration delay);

  // Whether a helper that did not answer was ended since the last call.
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
  // Logs what the helper says. With `until_sync` it waits until each SYNC is answered. False: the
  // helper is gone or, with errno EAGAIN, hangs.
  bool ReadReplies(bool until_sync);
  void DropHelper();

  Loop& loop_;
  const Clock& clock_;
  const Logger log_;
  const Options options_;
  Function<void(std::optional<std::string>)> report_;
  std::optional<std::string> problem_;
  // With the sockets open here too, questions wait in them while a killed helper is replaced.
  NameHandover state_;
  base::Fd channel_;             // to the helper that this object has started
  std::set<std::string> stale_;  // keys of the table
  bool restored_ = false;
  bool has_askers_ = false;
  int unanswered_ = 0;  // SYNCs
  bool hung_ = false;
  std::unique_ptr<Timer> supervise_;  // null: no helper is needed yet
  std::unique_ptr<Timer> expire_;
  SteadyTime expires_;
};

// Beside the program swarm-switch, or else where helper programs are found automatically.
std::string FindNameProgram(FileSystem& files, const std::string& switch_program);

}  // namespace swarm::network_overlay
