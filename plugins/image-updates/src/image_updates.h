// Asks registries whether the tags that services follow have moved, and rolls out the new images.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "automation/author.h"
#include "options.h"
#include "registry/client.h"
#include "rollout.h"
#include "swarm/component.h"

namespace swarm::image_updates {

// Threading: [loop].
class ImageUpdates final : public ComponentLogic {
 public:
  ImageUpdates(ComponentContext& context, const Clock& clock, Options options,
               std::unique_ptr<http::Transport> transport, automation::Author author = {});

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  struct Watched {
    std::string registry;
    std::set<std::string> services;
    SteadyTime due;
    bool asked = false;  // a request to the registry is in progress
    SteadyTime asked_at = SteadyTime::min();
    bool unanswered = false;  // the last request got no answer
    registry::Pinned known;
    std::string logged_error;  // the last error that was logged
    RaisedFault fault = nullptr;
  };

  void Follow(const pb::Service& service);
  void Forget(const std::string& service_id);
  // Sets the timer for the next request to a registry.
  void ScheduleNextRequest();
  void AskNext();
  // Resolves the tag with the first login, and tries the next login if the registry refuses.
  void Ask(const Image& image, std::vector<registry::Login> logins);
  void OnAnswer(const Image& image, std::vector<registry::Login> others,
                const Result<registry::Pinned>& answer);
  void ApplyAnswer(const Image& image, Watched& watched, const Result<registry::Pinned>& answer);
  void OnUnreachable(const Watched& watched, const Status& why);
  // Sets the time of the next check for all images of a registry.
  void Postpone(const std::string& registry, SteadyTime due);
  void RollOut(const Image& image, const Watched& watched);
  void SkipDigest(const std::string& service_id, const Image& image, const std::string& digest);
  void OnWritten(const std::string& service_id, const Status& status);
  std::vector<registry::Login> LoginsFor(const Image& image, const std::string& registry) const;

  ComponentContext& context_;
  const Options options_;
  const automation::Author author_;
  registry::Client client_;
  std::map<Image, Watched> images_;
  std::map<std::string, Image> followed_;  // the image that each service follows
  // The registries whose last request got no answer.
  std::map<std::string, RaisedFault> unreachable_registries_;
  std::map<std::string, Status> rollout_errors_;  // by service: why its last rollout failed
  SteadyTime next_request_at_{};
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::image_updates
