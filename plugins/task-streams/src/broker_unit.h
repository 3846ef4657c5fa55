// The unit that registers, on every manager, the methods of the broker, which connects clients to
// the nodes of tasks (broker.h).
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "swarm/provides.h"
#include "swarm/rpc.h"

namespace swarm::task_streams {

class Broker;

inline constexpr SettingDescriptor kSettings[] = {
    {"max_streams", SettingType::kInteger, "512",
     "Commands, copies and forwarded connections that the clients of this manager may have open at "
     "once",
     1, 4096},
    {"node_timeout", SettingType::kDuration, "15s",
     "How long a call waits for the task's node to answer", 2'000'000'000, 600'000'000'000},
};

class BrokerUnit final : public Provides<void> {
 public:
  static Result<std::unique_ptr<BrokerUnit>> Create(InstanceContext& context);

  explicit BrokerUnit(InstanceContext& context) : context_(context) {}
  ~BrokerUnit() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  Status Serve();

  InstanceContext& context_;
  std::shared_ptr<Loop> loop_;
  std::shared_ptr<Broker> broker_;
  std::vector<std::unique_ptr<Registration>> registrations_;
};

}  // namespace swarm::task_streams
