// Serves swarmd.v1.Backups on every manager: streams a snapshot of the store to the client.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "store_pieces.h"
#include "swarm/consensus.h"
#include "swarm/provides.h"
#include "swarm/rpc.h"
#include "swarm/store.h"

namespace swarm::backup {

// Threading: the private functions run on a separate loop, because serialising a large store is
// slow.
class Backups final : public Provides<void> {
 public:
  static Result<std::unique_ptr<Backups>> Create(InstanceContext& context);
  Backups(InstanceContext& context, Store& store, Consensus& consensus)
      : context_(context), store_(store), consensus_(consensus) {}
  ~Backups() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  struct Transfer {
    ServerStreamPtr stream;
    StorePieces pieces = {};
  };

  template <class Fn>
  auto OnLoop(Fn fn);
  void Open(ServerStreamPtr stream, bool confirm);
  void Begin(std::uint64_t id, const Status& confirmed);
  void SendNext(std::uint64_t id, bool sent);
  void End(std::uint64_t id, const Status& status);

  InstanceContext& context_;
  Store& store_;
  Consensus& consensus_;
  std::shared_ptr<Loop> loop_;
  std::vector<std::unique_ptr<Registration>> registrations_;
  std::map<std::uint64_t, Transfer> transfers_;
  std::uint64_t last_id_ = 0;
  bool stopped_ = false;
};

}  // namespace swarm::backup
