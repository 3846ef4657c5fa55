// Answers Docker's clients on a manager.
#pragma once

#include <memory>

#include "api.h"
#include "guide.h"
#include "reception.h"
#include "swarm/provides.h"

namespace swarm::dockerapi {

class DockerApi final : public Provides<void> {
 public:
  static constexpr const char* kProvidedRole = "control/1";
  // FailedPrecondition if there is no node to be called.
  static Result<std::unique_ptr<DockerApi>> Create(InstanceContext& context);

  DockerApi(InstanceContext& context, Reception& reception, std::shared_ptr<Channel> channel,
            std::unique_ptr<Engines> engines);
  ~DockerApi() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  Reception& reception_;
  Api api_;
  PoolGuide guide_;
};

}  // namespace swarm::dockerapi
