#include "pull.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <utility>

#include "images/errors.h"
#include "programs.h"

namespace swarm::images {
namespace {

constexpr int kMostFailures = 4;
constexpr std::size_t kLayersAtOnce = 4;
constexpr Duration kLongestPause = std::chrono::minutes(1);

std::string ShortDigest(const std::string& digest) { return HexOf(digest).substr(0, 12); }

}  // namespace

Result<ImagePtr> Pull::Run() {
  SWARM_ASSIGN_OR_RETURN(reference_, registry::ParseReference(request_.full_name));
  // Ignore a malformed login for now, because no login is needed if some node has the image.
  auto login =
      registry::ParseServiceLogin(registry::LoginFor(request_.registry_auth, request_.full_name));
  if (login.ok()) login_ = std::move(*login);
  SetProgress("looking for the image");
  SWARM_ASSIGN_OR_RETURN(const Target target, Resolve());
  Result<ImagePtr> image = Obtain(target);
  if (IsDiskFull(image.status()) && parts_.collector.CollectAll()) image = Obtain(target);
  if (IsDiskFull(image.status())) {
    pins_.clear();
    parts_.collector.Sweep();
  }
  // If the download has failed, fall back to the image that the cluster already has. This is needed
  // because a rate-limiting registry still resolves the tag, and refuses only the manifest.
  const bool fall_back = IsRetryable(image.status()) && !IsDiskFull(image.status()) && fallback_ &&
                         fallback_->name.digest != target.name.digest;
  if (!fall_back) return image;
  ReportFallback(image.status());
  return Obtain(*fallback_);
}

void Pull::ReportFallback(const Status& why) const {
  parts_.options.log("The cluster's own " + ShortName(request_.full_name) +
                     " is used, because it cannot be pulled from its registry: " + why.message());
}

Result<Pull::Target> Pull::Resolve() {
  const PullPolicy policy = parts_.options.pull;
  const auto own = parts_.catalog.Find(request_.full_name);
  // Builds the target for an image that this node or a peer has. If this node has it, the sources
  // are needed only to replace a damaged blob.
  const auto known = [&](Name name) {
    Target target{std::move(name), {Source::kPeers}};
    if (!target.name.loaded && policy != PullPolicy::kNever)
      target.sources.push_back(Source::kRegistry);
    return target;
  };
  if (!request_.manifest.empty())
    return known({request_.manifest, request_.manifest, false, false, {}});
  std::optional<Target> best;
  if (own) best = known({own->digest, own->manifest, own->loaded, false, own->named_at});
  const bool pinned = !reference_.digest.empty();
  if (own && pinned) return *best;
  if (request_.registry_only) {
    const auto digest = pinned ? Result<std::string>(reference_.digest) : AskRegistry(false);
    if (!digest.ok()) return WithAdvice(digest.status());
    return Target{{*digest, "", false, false, parts_.clock.Now()}, {Source::kRegistry}};
  }

  const auto peer = parts_.remote.ResolveAtPeers(Task(), stop_.get_token());
  peers_timed_out_ = peer.status().code() == Code::kDeadlineExceeded;
  if (peer.ok() && (!pinned || peer->digest == reference_.digest)) {
    const bool better =
        !own || std::pair(peer->loaded, peer->named_at) > std::pair(own->loaded, own->named_at);
    if (better && (!own || peer->loaded || policy == PullPolicy::kAlways)) {
      best = known({peer->digest, "", peer->loaded, false, peer->named_at});
    }
  }
  if (best && (best->name.loaded || request_.registry_recently_timed_out ||
               policy == PullPolicy::kNever || (own && policy == PullPolicy::kMissing)))
    return *best;
  if (policy == PullPolicy::kNever) {
    return Status(Code::kNotFound,
                  "no node has it, and this node's pull policy is \"never\"; load it with "
                  "`swarmctl image load`");
  }

  const auto digest = pinned ? Result<std::string>(reference_.digest) : AskRegistry(!best);
  registry_timed_out_ = digest.status().code() == Code::kDeadlineExceeded;
  if (digest.ok()) {
    Target target{{*digest, "", false, false, parts_.clock.Now()}, {Source::kRegistry}};
    if (peer.ok()) target.sources.push_back(Source::kPeers);
    fallback_ = std::move(best);
    return target;
  }
  if (!best || digest.status().code() == Code::kCancelled) return WithAdvice(digest.status());
  ReportFallback(digest.status());
  return *best;
}

Result<std::string> Pull::AskRegistry(bool with_retries) {
  for (int failures = 1;; ++failures) {
    auto digest = parts_.remote.Resolve(reference_, login_, stop_.get_token());
    // Give up early on an unreachable registry, so that the task's status shows it. Retry longer on
    // a rate limit, which is temporary.
    const int most = digest.status().code() == Code::kResourceExhausted ? kMostFailures
                     : digest.status().code() == Code::kUnavailable     ? 2
                                                                        : 1;
    if (digest.ok() || !with_retries || failures >= most) return digest;
    SWARM_RETURN_IF_ERROR(Pause(failures, digest.status(), stop_.get_token()));
  }
}

Result<ImagePtr> Pull::Obtain(Target target) {
  std::vector<std::string> indexes;
  SWARM_ASSIGN_OR_RETURN(const Platform wanted, FetchPlatforms(target));
  SWARM_ASSIGN_OR_RETURN(const ImagePtr image, FetchDocuments(target, wanted, indexes));
  const Platform& platform = image->configuration.platform;
  const bool foreign = request_.unpack && !RankOn(parts_.platform, platform);
  const auto refusal = [&] {
    return Status(
        Code::kFailedPrecondition,
        "it is for " + platform.ToString() + ", and this node is " + parts_.platform.ToString());
  };
  if (foreign && !MayRunOn(parts_.platform, platform)) return refusal();
  Pin(image->Digests());
  Pin(image->chain_ids);
  SWARM_RETURN_IF_ERROR(FetchAndUnpackLayers(*image, target.sources));
  // If the name was resolved to an image that the catalog already has, there is nothing to add.
  const bool recorded = !target.name.manifest.empty() && parts_.catalog.Get(image->manifest);
  target.name.manifest = image->manifest;
  if (!recorded || request_.platforms.size() > 1)
    SWARM_RETURN_IF_ERROR(parts_.catalog.Add(image, indexes, request_.full_name, target.name));
  // This check comes after the image was added to the catalog. So a refused image is kept, and the
  // next task does not download it again.
  if (foreign) {
    const auto layers = parts_.layers.PathsOf(image->chain_ids);
    if (layers && HasOnlyForeignPrograms(*layers)) return refusal();
  }
  return image;
}

Result<Platform> Pull::FetchPlatforms(Target target) {
  if (request_.platforms.empty()) return parts_.platform;
  target.name.manifest.clear();
  std::vector<Descriptor> fetched;
  for (const std::string& name : request_.platforms) {
    SWARM_ASSIGN_OR_RETURN(const Platform platform, ParsePlatform(name));
    std::vector<std::string> indexes;
    SWARM_ASSIGN_OR_RETURN(const ImagePtr image, FetchDocuments(target, platform, indexes));
    Pin(image->Digests());
    SWARM_RETURN_IF_ERROR(FetchAndUnpackLayers(*image, target.sources));
    fetched.push_back({.digest = image->manifest, .platform = platform});
  }
  const auto suited = ChooseManifest(fetched, parts_.platform);
  return suited.ok() ? suited->platform : fetched.front().platform;
}

Result<ImagePtr> Pull::FetchDocuments(const Target& target, const Platform& platform,
                                      std::vector<std::string>& indexes) {
  Descriptor next{target.name.digest, kLargestDocument};
  for (;;) {
    Pin({next.digest});
    SWARM_RETURN_IF_ERROR(
        FetchBlob(next, true, target.sources, stop_.get_token()).WithContext("its manifest"));
    SWARM_ASSIGN_OR_RETURN(const std::string text, parts_.blobs.ReadDocument(next.digest));
    const auto manifest = ParseManifest(text);
    if (!manifest.ok()) return manifest.status().WithContext("its manifest");
    if (!manifest->is_index) {
      Pin({manifest->config.digest});
      SWARM_RETURN_IF_ERROR(FetchBlob(manifest->config, false, target.sources, stop_.get_token())
                                .WithContext("its configuration"));
      return ReadImage(parts_.blobs, next.digest);
    }
    if (indexes.size() == kDeepestIndex)
      return Status(Code::kInvalidArgument, "its indexes are nested too deeply");
    indexes.push_back(next.digest);
    if (!target.name.manifest.empty()) {
      next = {target.name.manifest, kLargestDocument};
      continue;
    }
    SWARM_ASSIGN_OR_RETURN(next, ChooseManifest(manifest->manifests, platform));
    next.size = std::min<std::uint64_t>(next.size, kLargestDocument);
  }
}

Status Pull::FetchAndUnpackLayers(const Image& image, const std::vector<Source>& sources) {
  std::vector<Descriptor> missing;
  std::uint64_t bytes = 0;
  for (const Descriptor& layer : image.layers) {
    const auto same = [&](const Descriptor& other) { return other.digest == layer.digest; };
    if (parts_.blobs.Has(layer.digest) || std::any_of(missing.begin(), missing.end(), same))
      continue;
    missing.push_back(layer);
    bytes += layer.size - std::min(layer.size, parts_.blobs.BytesOf(layer.digest));
  }
  if (!missing.empty()) {
    // Refuse an image that is larger than the whole disk before collecting, so that no other images
    // are removed in vain.
    const Disk::Space space = parts_.disk.MeasureSpace();
    if (space.reserve != 0 && bytes > space.used + space.available) {
      return Status(Code::kFailedPrecondition, "its layers have " + Megabytes(bytes) +
                                                   ", more than the whole disk of " +
                                                   parts_.options.folder);
    }
    parts_.collector.Collect(bytes);
    SWARM_RETURN_IF_ERROR(parts_.disk.CheckRoom(bytes));
  }

  // The first failure cancels the other downloads, and so does leaving this function.
  std::stop_source batch;
  const std::shared_ptr<void> end_batch(nullptr, [&batch](void*) { batch.request_stop(); });
  const std::stop_callback on_cancel(stop_.get_token(), [&batch] { batch.request_stop(); });
  const auto failure = std::make_shared<Outcome<Status>>();
  std::map<std::string, std::shared_ptr<Outcome<Status>>> downloads;
  for (const Descriptor& layer : missing) {
    const auto outcome = downloads[layer.digest] = std::make_shared<Outcome<Status>>();
    parts_.downloads.Run(
        [self = shared_from_this(), layer, sources, batch, failure, outcome]() mutable {
          const Status fetched = self->FetchBlob(layer, false, sources, batch.get_token());
          if (fetched.ok()) return outcome->Set(fetched);
          failure->Set(fetched.WithContext("layer " + ShortDigest(layer.digest)));
          batch.request_stop();
        });
  }
  const std::size_t count = image.chain_ids.size();
  // The layers whose unpacking has begun. The first entry belongs to layer i.
  std::deque<std::unique_ptr<Layers::Unpacking>> begun;
  for (std::size_t i = 0; i < count; ++i, begun.pop_front()) {
    while (begun.size() < std::min(kLayersAtOnce, count - i)) {
      SWARM_ASSIGN_OR_RETURN(auto next, BeginLayer(image, i + begun.size()));
      begun.push_back(std::move(next));
    }
    Layers::Unpacking* const layer = begun.front().get();
    if (layer != nullptr) SWARM_RETURN_IF_ERROR(layer->UseLowerLayers());
    const auto download =
        image.layers.empty() ? downloads.end() : downloads.find(image.layers[i].digest);
    if (download != downloads.end() && download->second) {
      SetProgress("pulling the image", missing);
      if (!std::exchange(download->second, nullptr)->Wait(batch.get_token()).ok())
        return failure->Wait(stop_.get_token());
    }
    if (layer != nullptr)
      SWARM_RETURN_IF_ERROR(FinishLayer(image, i, *layer, download != downloads.end()));
  }
  return Status::Ok();
}

Result<std::unique_ptr<Layers::Unpacking>> Pull::BeginLayer(const Image& image, std::size_t index) {
  if (!request_.unpack) return std::unique_ptr<Layers::Unpacking>();
  Layers::Archive archive{"/dev/null", ""};
  if (!image.layers.empty()) {
    const std::string& digest = image.layers[index].digest;
    archive = {parts_.blobs.Path(digest), parts_.blobs.PartialPath(digest)};
  }
  const auto end = image.chain_ids.begin() + static_cast<std::ptrdiff_t>(index) + 1;
  return parts_.layers.Begin({image.chain_ids.begin(), end}, std::move(archive), stop_.get_token());
}

Status Pull::FinishLayer(const Image& image, std::size_t index, Layers::Unpacking& layer,
                         bool early) {
  const std::stop_token stop = stop_.get_token();
  if (image.layers.empty()) return layer.Finish(registry::DigestOf(""), stop);
  SetProgress("unpacking layer " + std::to_string(index + 1) + " of " +
              std::to_string(image.layers.size()));
  const std::string& digest = image.layers[index].digest;
  Status result = layer.Finish(image.configuration.diff_ids[index], stop);
  // swarm-unpack may have read bytes that the download has since replaced, so unpack again.
  if (!result.ok() && early && !IsDiskFull(result) && !stop.stop_requested()) {
    SWARM_RETURN_IF_ERROR(layer.Start());
    SWARM_RETURN_IF_ERROR(layer.UseLowerLayers());
    return FinishLayer(image, index, layer, false);
  }
  if (result.code() == Code::kInvalidArgument || result.code() == Code::kDataLoss) {
    if (Status verified = parts_.blobs.Verify(digest, stop); !verified.ok())
      result = std::move(verified);
  }
  return result.WithContext("layer " + ShortDigest(digest));
}

// Downloads the blob, unless the node has it. `blob.size` is only an upper limit: the digest
// decides whether the blob is complete.
Status Pull::FetchBlob(const Descriptor& blob, bool manifest, const std::vector<Source>& sources,
                       const std::stop_token& stop) {
  const auto lock = parts_.downloading.Lock(blob.digest, stop);
  if (!lock) return Stopped();
  if (parts_.blobs.Has(blob.digest)) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto incoming,
                         IncomingBlob::Open(parts_.disk, blob.digest, blob.size, stop));
  // The partial file may be complete, if swarmd was killed between the last byte and the commit.
  Status result;
  if (incoming->size() < blob.size || !incoming->Commit().ok()) {
    result = incoming->error();
    if (result.ok())
      result = Transfer({blob.digest, manifest, true, incoming}, *incoming, sources, stop);
  }
  incoming->Close();
  return result;
}

Status Pull::Transfer(registry::Download download, IncomingBlob& incoming,
                      std::vector<Source> sources, const std::stop_token& stop) {
  if (peers_first_ && sources.front() == Source::kRegistry)
    std::reverse(sources.begin(), sources.end());
  std::uint64_t furthest = incoming.size();
  const bool alone = sources.size() == 1 && !parts_.options.mirrors.contains(reference_.registry);
  for (int failures = 1;; ++failures) {
    // Wait for a slow server only in the second attempt, after the other sources were tried, or if
    // there is no other source.
    download.slow_start = failures == 2 || (failures == 1 && alone);
    Status why;
    bool again = false;
    for (const Source source : sources) {
      const bool resumed = incoming.size() > 0;
      Status result = source == Source::kPeers
                          ? ReadFromPeers(download.digest, incoming, stop)
                          : WithAdvice(parts_.remote.Fetch(reference_, login_, download, stop));
      if (stop.stop_requested()) return Stopped();
      if (incoming.error().ok() && (result.ok() || incoming.overflowed())) {
        result = incoming.Commit();
        if (result.ok()) {
          peers_first_ = source == Source::kPeers;
          return result;
        }
        // The digest is wrong. Retry if the bytes may have come from an earlier attempt or from a
        // mirror.
        const bool mirrored = source == Source::kRegistry &&
                              std::exchange(download.from_mirrors, false) &&
                              parts_.options.mirrors.contains(reference_.registry);
        again = again || resumed || mirrored;
      }
      SWARM_RETURN_IF_ERROR(incoming.error());
      again = again || IsRetryable(result);
      // Report the first error, except that any error from the registry replaces a NotFound ("no
      // other node has it").
      if (why.ok() || (source == Source::kRegistry && why.code() == Code::kNotFound))
        why = std::move(result);
    }
    // Progress resets the count of failures, so that a download over a flaky connection completes.
    if (incoming.size() > furthest + (1 << 20)) {
      furthest = incoming.size();
      failures = 1;
    }
    if (!again || failures >= kMostFailures) return why;
    SWARM_RETURN_IF_ERROR(Pause(failures, why, stop));
  }
}

Status Pull::ReadFromPeers(const std::string& digest, IncomingBlob& incoming,
                           const std::stop_token& stop) {
  for (;;) {
    const std::uint64_t offset = incoming.size();
    const auto piece = parts_.remote.ReadFromPeers(Task(), digest, offset, stop);
    if (!piece.ok()) return piece.status().WithContext("from another node");
    if (piece->empty()) return Status::Ok();
    if (!incoming.Take(offset, *piece)) return Stopped();
  }
}

Status Pull::Pause(int failures, const Status& why, const std::stop_token& stop) {
  Duration delay = parts_.options.retry_delay * (1 << (failures - 1));
  if (why.code() == Code::kResourceExhausted) {
    SWARM_ASSIGN_OR_RETURN(const Duration asked,
                           parts_.remote.RetryAfter(reference_.registry, login_, stop));
    if (asked > kLongestPause) return why;
    delay = std::max(delay, asked);
    const std::lock_guard lock(mutex_);
    rate_limited_until_ = parts_.clock.SteadyNow() + delay;
  }
  return parts_.remote.Wait(delay, stop);
}

Status Pull::WithAdvice(const Status& of_registry) const {
  const Code code = of_registry.code();
  if (code == Code::kResourceExhausted) {
    return {code, of_registry.message() + "; wait, log in to the registry, or set a mirror"};
  }
  if ((code != Code::kUnauthenticated && code != Code::kPermissionDenied) || !login_.empty())
    return of_registry;
  SWARM_RETURN_IF_ERROR(registry::ParseServiceLogin(request_.registry_auth).status());
  return {code, of_registry.message() + "; check the name, or " +
                    (request_.registry_only
                         ? "run `docker login`"
                         : "pass registry credentials to the service with --with-registry-auth")};
}

void Pull::AskPeersFor(Peers::Request task) {
  const std::lock_guard lock(mutex_);
  task_ = std::move(task);
}

Peers::Request Pull::Task() const {
  const std::lock_guard lock(mutex_);
  return task_;
}

void Pull::Pin(std::vector<std::string> keys) {
  pins_.push_back(parts_.collector.Pin(std::move(keys)));
}

void Pull::SetProgress(std::string text, std::vector<Descriptor> downloading) {
  const std::lock_guard lock(mutex_);
  progress_ = std::move(text);
  downloading_ = std::move(downloading);
}

std::string Pull::Progress() const {
  const std::lock_guard lock(mutex_);
  if (parts_.clock.SteadyNow() < rate_limited_until_)
    return "waiting for the rate limit of " + reference_.registry;
  if (downloading_.empty()) return progress_;
  std::uint64_t arrived = 0;
  std::uint64_t total = 0;
  for (const Descriptor& layer : downloading_) {
    arrived += parts_.blobs.BytesOf(layer.digest);
    total += layer.size;
  }
  return progress_ + ": " + Megabytes(arrived) + " of " + Megabytes(total);
}

}  // namespace swarm::images
