// The unit that gives the plugin's settings for registries to all plugins of the node.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "node_logins.h"
#include "registry/node_settings.h"
#include "swarm/provides.h"

namespace swarm::image_sharing {

class NodeRegistries final : public Provides<registry::NodeSettings> {
 public:
  static Result<std::unique_ptr<NodeRegistries>> Create(InstanceContext& context);

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override;
  const registry::ClientOptions& options() const noexcept override { return options_; }
  const std::string& authorities() const noexcept override { return authorities_; }

 private:
  registry::ClientOptions options_;
  std::string authorities_;
  std::optional<NodeLogins> logins_;
};

}  // namespace swarm::image_sharing
