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
  // `switched`: the labels were ignored until now, so what their tags mean now is not rolled out.
  ImageUpdates(ComponentContext& context, const Clock& clock, Options options,
               std::unique_ptr<http::Transport> transport, automation::Author author = {},
               bool switched = false);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  struct Watched {
    std::string registry;
    std::set<std::string> services;
    SteadyTime due;
    bool asked = false;  // a question is under way
    SteadyTime asked_at = SteadyTime::min();
    bool unanswered = false;  // its last question
    registry::Pinned known;
    std::string complaint;  // in the log already
    RaisedFault fault = nullptr;
  };

  void Follow(const pb::Service& service);
  void Forget(const std::string& service_id);
  // Sets the timer for the next question.
  void Plan();
  void AskNext();
  // With the first of the logins; with the next one if it is refused.
  void Ask(const Image& image, std::vector<registry::Login> logins);
  void OnAnswer(const Image& image, std::vector<registry::Login> others,
                const Result<registry::Pinned>& answer);
  void Take(const Image& image, Watched& watched, const Result<registry::Pinned>& answer);
  void OnSilence(const Watched& watched, const Status& why);
  // Sets when the images of a registry are asked for next.
  void Postpone(const std::string& registry, SteadyTime due);
  void RollOut(const Image& image, const Watched& watched);
  void Spare(const std::string& service_id, const Image& image, const std::string& tried);
  void OnWritten(const std::string& service_id, const Status& status);
  std::vector<registry::Login> LoginsFor(const Image& image, const std::string& registry) const;

  ComponentContext& context_;
  const Options options_;
  const automation::Author author_;
  const bool switched_;
  registry::Client client_;
  std::map<Image, Watched> images_;
  std::map<std::string, Image> followed_;      // by service
  std::map<std::string, RaisedFault> silent_;  // registries that did not answer last
  std::map<std::string, Status> unwritten_;    // by service: why its last rollout failed
  std::set<std::string> spared_;               // services whose label does not say so yet
  SteadyTime next_question_{};
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::image_updates
