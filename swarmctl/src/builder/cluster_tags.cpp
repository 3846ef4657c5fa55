#include "builder/cluster_tags.h"

#include <algorithm>
#include <set>
#include <utility>

#include "image/calls.h"
#include "manager/releases.h"
#include "model/service.h"
#include "registry/pinning.h"
#include "registry/reference.h"
#include "rollout/rollback.h"
#include "swarm/times.h"

namespace swarm::ctl {
namespace {

using EngineTag = swarmd::v1::EngineReport::Tag;

std::string TagOfService(const pb::ServiceSpec& service) {
  return TaggedName(service.task().container().image());
}

bool IsTaggedImage(const EngineTag& tag, const std::string& digest) {
  return tag.id() == digest || std::ranges::contains(tag.digests(), digest);
}

// A leader of release 0.5.0 tells the digests only through its releases, and nothing about data.
void AddDigestsOfLastRelease(Client& client, const std::string& stack,
                             swarmd::v1::ListImagesResponse* listed) {
  const auto releases = ListReleases(client, stack);
  if (!releases.ok() || releases->empty()) return;
  for (const auto& [name, released] : releases->rbegin()->services()) {
    auto& service = (*listed->mutable_of_stack()->mutable_services())[name];
    service.mutable_pin()->set_digest(released.image_digest());
    service.set_has_data(true);
  }
}

}  // namespace

ClusterTags ClusterTags::Read(Invocation& run, const convert::Stack& stack) {
  std::set<std::string> names;
  for (const auto* services : {&stack.services, &stack.image_lenders}) {
    for (const auto& [key, service] : *services)
      names.insert(service.spec.task().container().image());
  }
  swarmd::v1::ListImagesRequest request;
  request.set_stack(stack.name);
  request.mutable_names()->Assign(names.begin(), names.end());
  auto answer = ListImages(run, std::move(request));
  if (answer.ok() && answer->pins_tags() && !answer->has_of_stack())
    AddDigestsOfLastRelease(run.client, stack.name, &*answer);
  return ClusterTags(std::move(answer));
}

ClusterTags::ClusterTags(Result<swarmd::v1::ListImagesResponse> answer) : status_(answer.status()) {
  if (answer.ok()) listed_ = *std::move(answer);
  // Consider only loaded images: a worker still lists the earlier image of a tag that was loaded
  // again.
  swarmd::v1::ListImagesResponse loaded;
  for (const swarmd::v1::Image& image : listed_.images()) {
    if (image.loaded()) *loaded.add_images() = image;
  }
  for (const auto& [tag, digest] : rollout::DigestsOfTags(loaded).by_tag)
    loaded_[TaggedName(tag)] = digest;
}

std::string ClusterTags::LoadedDigest(const std::string& tag) const {
  const auto found = loaded_.find(tag);
  return tag.empty() || found == loaded_.end() ? "" : found->second;
}

bool ClusterTags::IsOnlyInEngine(const std::string& tag) const {
  return std::ranges::any_of(InEngines(tag),
                             [](const auto& one) { return one.second->digests().empty(); });
}

bool ClusterTags::Has(const std::string& tag) const {
  return !InEngines(tag).empty() || IsInStore(tag);
}

bool ClusterTags::IsInStore(const std::string& tag) const {
  const auto has_tag = [&tag](const swarmd::v1::Image& image) {
    return TaggedName(image.name()) == tag;
  };
  return std::ranges::any_of(listed_.images(), has_tag);
}

bool ClusterTags::MayHave(const std::string& tag) const {
  const swarmd::v1::StackImageFacts& facts = listed_.of_stack();
  return facts.stack().empty() || !facts.unanswered().empty() || listed_.has_nodes_without_pins() ||
         Has(tag);
}

bool ClusterTags::HasDigest(const pb::ServiceSpec& service) const {
  const swarmd::v1::ImagePin& pin = FactsOf(service).pin();
  return !pin.digest().empty() || !pin.node_digests().empty();
}

bool ClusterTags::Runs(const pb::ServiceSpec& service, const std::string& digest) const {
  const auto tags = InEngines(TagOfService(service));
  // An engine may know one image by several digests.
  const auto is_that_image = [&](const std::string& own) {
    return own == digest || std::ranges::any_of(tags, [&](const auto& one) {
             return IsTaggedImage(*one.second, own) && IsTaggedImage(*one.second, digest);
           });
  };
  const swarmd::v1::ImagePin& pin = FactsOf(service).pin();
  return HasDigest(service) && (pin.digest().empty() || is_that_image(pin.digest())) &&
         std::ranges::all_of(pin.node_digests(),
                             [&](const auto& one) { return is_that_image(one.second); });
}

bool ClusterTags::RunsInEngine(const pb::ServiceSpec& service) const {
  return !FactsOf(service).pin().tagged_ids().empty();
}

bool ClusterTags::RunsPulledImage(const pb::ServiceSpec& service) const {
  const std::string tag = TagOfService(service);
  if (!HasDigest(service) || !LoadedDigest(tag).empty()) return false;
  // A built image is pinned by its ID, and only for its node.
  const swarmd::v1::ImagePin& pin = FactsOf(service).pin();
  return std::ranges::none_of(pin.node_digests(),
                              [&](const auto& one) {
                                const auto tagged = pin.tagged_ids().find(one.first);
                                return tagged != pin.tagged_ids().end() &&
                                       tagged->second == one.second;
                              }) &&
         !IsOnlyInEngine(tag);
}

bool ClusterTags::WasReplaced(const pb::ServiceSpec& service) const {
  if (!HasDigest(service)) return false;
  const std::string tag = TagOfService(service);
  if (const std::string loaded = LoadedDigest(tag); !loaded.empty()) return !Runs(service, loaded);
  const auto& before = FactsOf(service).pin().tagged_ids();
  return std::ranges::any_of(InEngines(tag), [&](const auto& one) {
    const auto& [node, now] = one;
    return before.contains(node) && before.at(node) != now->id() && !Runs(service, now->id());
  });
}

std::optional<services::ImageOrigin> ClusterTags::OriginOfNewerPull(const pb::ServiceSpec& service,
                                                                    WallTime pulled_at) const {
  const std::string tag = TagOfService(service);
  if (!RunsPulledImage(service)) return std::nullopt;
  const swarmd::v1::Image* newest = nullptr;
  std::set<std::string> digests;
  std::optional<WallTime> own_at;
  for (const swarmd::v1::Image& image : listed_.images()) {
    if (Runs(service, image.digest()))
      own_at = std::max(own_at.value_or(WallTime()), ToWallTime(image.named_at()));
    if (!DigestIn(image.name()).empty() || TaggedName(image.name()) != tag) continue;
    digests.insert(image.digest());
    if (newest == nullptr || ToWallTime(image.named_at()) > ToWallTime(newest->named_at()))
      newest = &image;
  }
  // A node that has fetched the service's image by its digest may still have an older tag.
  if (newest == nullptr || ToWallTime(newest->named_at()) <= own_at.value_or(pulled_at))
    return std::nullopt;
  // An engine pulls by itself, so the images of the nodes' own stores may be older than its image.
  if (RunsInEngine(service) && !InEngines(tag).empty()) return std::nullopt;
  // A node that still has an earlier image under the tag must not run that one.
  return digests.size() == 1 ? services::ImageOrigin::kNode : services::ImageOrigin::kRegistry;
}

bool ClusterTags::HasData(const pb::ServiceSpec& service) const {
  const swarmd::v1::StackImageFacts::Service& facts = FactsOf(service);
  const auto has_volume = [&facts](const swarmd::v1::Image& image) {
    return image.digest() == facts.pin().digest() && !image.volumes().empty();
  };
  return facts.has_data() || model::Of(service).WritesData() ||
         std::ranges::any_of(listed_.images(), has_volume);
}

const swarmd::v1::StackImageFacts::Service& ClusterTags::FactsOf(
    const pb::ServiceSpec& service) const {
  const auto& all = listed_.of_stack().services();
  const auto found = all.find(service.annotations().name());
  return found != all.end() ? found->second
                            : swarmd::v1::StackImageFacts::Service::default_instance();
}

std::map<std::string, const EngineTag*> ClusterTags::InEngines(const std::string& tag) const {
  std::map<std::string, const EngineTag*> out;
  for (const swarmd::v1::EngineReport& engine : listed_.of_stack().engines()) {
    for (const EngineTag& one : engine.tags()) {
      if (TaggedName(one.name()) == tag) out[engine.node_id()] = &one;
    }
  }
  return out;
}

}  // namespace swarm::ctl
