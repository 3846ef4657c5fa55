// What the tags of a stack stand for in the cluster: which images its services run, which were
// loaded, and which the nodes' Docker Engines have.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "cli/command.h"
#include "convert/stack.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

// Each `tag` is a name as TaggedName returns it. Each `service` is a stored service.
class ClusterTags {
 public:
  // Does not fail: without an answer, nothing is known, and status() says why.
  static ClusterTags Read(Invocation& run, const convert::Stack& stack);
  explicit ClusterTags(Result<swarmd::v1::ListImagesResponse> answer);

  const Status& status() const { return status_; }
  const swarmd::v1::ListImagesResponse& listed() const { return listed_; }
  // Whether services keep their digests. Otherwise each task resolves the tag by itself.
  bool are_pinned() const { return listed_.pins_tags(); }

  // Returns the digest that the tag was loaded with, or "".
  std::string LoadedDigest(const std::string& tag) const;
  // Whether an engine has the tag for an image that was built or loaded there.
  bool IsOnlyInEngine(const std::string& tag) const;
  // Whether a node is known to have the tag.
  bool Has(const std::string& tag) const;
  // Whether a node has the tag in its own store, and not just in its engine.
  bool IsInStore(const std::string& tag) const;
  // Whether this command has made the nodes pull the tag.
  bool WasJustPulled(const std::string& tag) const { return just_pulled_.contains(tag); }
  void SetJustPulled(std::set<std::string> tags) { just_pulled_ = std::move(tags); }
  // Returns false if it is certain that no node has the tag.
  bool MayHave(const std::string& tag) const;

  // Returns false if the service's next task will resolve the tag.
  bool HasDigest(const pb::ServiceSpec& service) const;
  bool Runs(const pb::ServiceSpec& service, const std::string& digest) const;
  bool RunsInEngine(const pb::ServiceSpec& service) const;
  // Whether its image came from a registry, which may have a newer one.
  bool RunsPulledImage(const pb::ServiceSpec& service) const;
  // Whether a user has loaded, built or pulled another image under the service's tag.
  bool WasReplaced(const pb::ServiceSpec& service) const;
  // If a node has pulled another image under the service's tag since, returns from where the
  // service's nodes get it. `pulled_at` is when the service last took the tag's image.
  std::optional<services::ImageOrigin> OriginOfNewerPull(const pb::ServiceSpec& service,
                                                         WallTime pulled_at) const;
  // Whether the service has data, be it only in a VOLUME of its image.
  bool HasData(const pb::ServiceSpec& service) const;

 private:
  const swarmd::v1::StackImageFacts::Service& FactsOf(const pb::ServiceSpec& service) const;
  // Returns the images that have the tag in engines, by the IDs of their nodes.
  std::map<std::string, const swarmd::v1::EngineReport::Tag*> InEngines(
      const std::string& tag) const;

  Status status_;
  swarmd::v1::ListImagesResponse listed_;
  std::map<std::string, std::string> loaded_;  // digests by tag
  std::set<std::string> just_pulled_;
};

}  // namespace swarm::ctl
