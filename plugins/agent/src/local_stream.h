// One end of a stream between the agent and another plugin of its node. A Send is done when the
// other end has read the message, so a slow reader holds the writer back.
// Threading: [any].
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "swarm/rpc.h"

namespace swarm::agent {

class LocalStream final : public ClientStream {
 public:
  static std::pair<std::shared_ptr<LocalStream>, std::shared_ptr<LocalStream>> MakePair();
  ~LocalStream() override { Cancel(); }

  void Send(Payload message, Function<void(bool)> done) noexcept override;
  void CloseSend() noexcept override { Finish(Status::Ok()); }
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override;
  void Cancel() noexcept override;

  // The other end reads `outcome` after the messages, even if this end is gone by then.
  void Finish(const Status& outcome);
  // `gone` runs when the other end has been cancelled or destroyed.
  void OnGone(Function<void()> gone);

 private:
  struct Shared;
  LocalStream(std::shared_ptr<Shared> shared, std::size_t side)
      : shared_(std::move(shared)), side_(side) {}

  const std::shared_ptr<Shared> shared_;
  const std::size_t side_;
};

}  // namespace swarm::agent
