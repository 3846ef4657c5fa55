// This node's member of the gossip cluster, through which nodes exchange records about their tasks.
// It has its own loop, so that it answers other nodes in time even while slow kernel calls are
// running.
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

// Says that another node's record was added or changed, or with `gone`, removed.
struct RecordNews {
  gossip::Record record;
  bool gone = false;
};

// Threading: [any]. Calls are carried out in the order in which they were made.
class Exchange {
 public:
  struct Options {
    std::string name;     // this node's unique gossip name; see gossip::ParticipantOptions
    std::string address;  // the address at which other nodes reach this node
    std::string local;    // the address to listen on; differs only behind NAT
    std::uint16_t port = 7946;
  };
  // Reports whether another node's port, such as "tcp/7946", could be reached.
  using PortSeen = Function<void(const std::string& address, const std::string& port, bool works)>;
  // These callbacks run on a thread of the exchange.
  struct Events {
    Function<void(RecordNews)> news;
    Function<void(gossip::KnownMember)> member;
    PortSeen seen;
    // Another node has called Spread, and waits until this node has applied its records. Call
    // ConfirmSpread once the records of all earlier `news` calls are in effect.
    Function<void(std::uint64_t id)> spread;
    attachment::SilentMachines::Watcher silent;
    Function<void(const std::string& member)> expired;
    Function<void(const gossip::ManagerNotice&)> notice;
  };
  Exchange(Runtime& runtime, Logger log, Options options, Events events);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;
  // Stops without telling the other members.
  ~Exchange();

  // Whether other nodes can reach this member. False while its port is taken, for example.
  bool listening() const { return listening_; }

  // The methods below are documented in gossip::Participant.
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
  // `done` runs once: when all members of these networks have the latest records, or after
  // `at_most`.
  void Spread(std::vector<std::string> networks, Duration at_most, Function<void()> done);
  void ConfirmSpread(std::uint64_t id);
  // Call this once all records that outlive a restart have been written again.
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
