// This node's member of the gossip cluster, on a loop of its own, so that it answers others in time
// whatever the kernel is asked to do meanwhile.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "attachment/silent_machines.h"
#include "gossip/manager_notice.h"
#include "gossip/participant.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::network_overlay {

struct RecordNews {
  gossip::Record record;
  bool gone = false;
};

// Threading: [any]. Calls are carried out in their order.
class Exchange {
 public:
  struct Options {
    std::string name;     // see gossip::ParticipantOptions
    std::string address;  // at which others reach this node
    std::string local;    // at which it listens: the same, except behind NAT
    std::uint16_t port = 7946;
  };
  // What was seen of another node's port: "tcp/7946".
  using PortSeen = Function<void(const std::string& address, const std::string& port, bool works)>;
  // They run on a thread of the exchange.
  struct Events {
    Function<void(RecordNews)> news;
    Function<void(gossip::KnownMember)> member;
    PortSeen seen;
    // Another node waits until the news before this are in effect: see ConfirmSpread.
    Function<void(std::uint64_t id)> spread;
    attachment::SilentMachines::Watcher silent;
    Function<void(const std::string& member)> expired;
    Function<void(const gossip::ManagerNotice&)> notice;
  };
  Exchange(Runtime& runtime, Logger log, Options options, Events events);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;
  // Ends without a goodbye.
  ~Exchange();

  // Whether others can reach this member: its port may be taken.
  bool listening() const { return listening_; }

  void SetKeys(std::vector<std::string> keys);
  void Meet(std::vector<std::string> addresses);
  void ConfirmSilence(bool confirm);
  void KeepWhileMachinesAnswer(std::vector<std::string> given_up);
  void NoteAnswer(std::string member);
  void Recall(std::vector<gossip::KnownMember> members);
  void Attach(std::string network);
  void Detach(std::string network);
  void Put(gossip::Record record);
  void Remove(std::string network, std::string table, std::string key);
  // `done` runs once: when all members of these networks know the latest, or after `at_most`.
  void Spread(std::vector<std::string> networks, Duration at_most, Function<void()> done);
  void ConfirmSpread(std::uint64_t id);
  // All records that outlive a restart have been written again.
  void EndRestore();
  void Leave(Function<void()> done);

 private:
  struct Inside;

  template <class Fn>
  void Post(Fn fn);

  std::atomic<bool> listening_ = false;
  const std::unique_ptr<Loop> loop_;
  const std::shared_ptr<Inside> inside_;
};

}  // namespace swarm::network_overlay
