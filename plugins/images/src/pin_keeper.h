// Decides at the leader which image a task runs if its service names a tag. The first answer is
// stored as a "pin" (the digest of the tag), so that all replicas and all their restarts run the
// same image.
// Threading: [loop].
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kit/reconciler.h"
#include "protocol.h"
#include "swarm/component.h"

namespace swarm::image_sharing {

class PinKeeper {
 public:
  struct Parts {
    // Returns the image that a manager has loaded or pulled under this full name, or null.
    std::function<const api::Image*(const std::string& name)> known;
    // Resolves the task's tag at its registry, or confirms the digest in its name. The digest is
    // empty if there is no answer.
    std::function<void(const pb::ContainerSpec& task, Function<void(std::string digest)> done)>
        ask_registry;
  };
  PinKeeper(ComponentContext& context, Parts parts);

  void Begin(const Reader& reader);
  void OnService(const Event& event);
  void Pin(const std::string& node, bool is_manager, const api::PinImageRequest& request,
           UnaryReply reply);

 private:
  struct Question;
  using QuestionPtr = std::shared_ptr<Question>;

  void AskRegistry(const QuestionPtr& question);
  void Decide(const QuestionPtr& question);
  void Reconcile(const std::string& service_id, kit::Reconciler::Done done);

  ComponentContext& context_;
  const Parts parts_;
  kit::Reconciler reconciler_;
  // The requests that wait for the same registry lookup, by service and image.
  std::map<std::string, std::vector<QuestionPtr>> verifying_;
};

// Returns the digest to which the task's tag is pinned for all nodes, or "".
std::string SharedDigestOf(const Reader& reader, const Task& task);
// Call it when loading another archive has added a platform to a tag. The services that are pinned
// to the tag keep their images, and gain the new platform.
Status FollowExtendedTag(Transaction& tx, const api::Image& before, const api::Image& after);

}  // namespace swarm::image_sharing
