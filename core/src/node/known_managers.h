// The managers an agent of this node may talk to: itself while it is one, else those it has heard
// of, the better ones more often.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "node/remotes.h"
#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/network.h"

namespace swarm::node {

// A node that manages itself reaches its dispatcher in memory, whoever leads: calls go through the
// rpc table, which forwards them when they are the leader's. While its own manager is cut off from
// the leader it turns to the others in between, which may not be.
class SWARM_EXPORT KnownManagers final : public ManagerSource {
 public:
  // `own_id`: this node's. `changed`: the list is another one; on the thread that changed it, under
  // no lock.
  KnownManagers(Network& network, std::unique_ptr<Random> random, std::string own_id,
                std::function<void(std::vector<Peer>)> changed);

  void Begin(const std::vector<Peer>& peers);
  // One to try when those that are known do badly.
  void AddLastResort(const Peer& peer);
  // Null: this node is no manager.
  void SetLocal(std::shared_ptr<Channel> channel);
  // One to join a group through, other than this node.
  std::optional<Peer> Other(const std::string& own_address);
  // Where the others reach this node, as they have said; empty: they have not.
  std::string OwnAddress() const;
  bool Empty() const;
  std::vector<Peer> All() const;
  // Forgets all managers but this node itself.
  void Clear();

  std::shared_ptr<Channel> Select() noexcept override;
  void Report(const std::shared_ptr<Channel>& channel, bool good) noexcept override;
  void SetManagers(std::vector<Peer> managers) noexcept override;
  std::shared_ptr<Channel> Local() noexcept override;
  std::optional<Peer> PickRemote() noexcept override;
  void ReportRemote(const Peer& peer, bool good) noexcept override;
  void OnSuspicion(const std::shared_ptr<Channel>& channel,
                   const std::function<void()>& suspect) noexcept override;

 private:
  Network& network_;
  const std::string own_id_;
  const std::function<void(std::vector<Peer>)> changed_;
  mutable std::mutex mutex_;  // guards the rest, never held in a call
  std::unique_ptr<Random> random_;
  Remotes remotes_;
  std::shared_ptr<Channel> local_;
  std::string reached_;     // the address of the last good session with another manager
  int local_failures_ = 0;  // since its last session, or the last one with another manager
  // Whom the channels given out lead to.
  struct Given {
    std::weak_ptr<Channel> channel;
    Peer peer;
    std::function<void()> suspect = nullptr;
  };
  std::vector<Given> given_;
};

}  // namespace swarm::node
