// Gets one image for the tasks that wait for it: resolves its name, fetches the blobs that the node
// lacks, and unpacks the layers.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "catalog.h"
#include "parts.h"
#include "registry/login.h"
#include "registry/reference.h"

namespace swarm::images {

// Threading: [any]. The fetched blobs are safe from collection until Unpin or destruction.
class Pull : public std::enable_shared_from_this<Pull> {
 public:
  struct Request {
    std::string full_name;
    std::string registry_auth;
    bool unpack = true;
    // If set, the catalog's image with this manifest is used, whatever the name refers to by now.
    std::string manifest;
    // True if the registry has just timed out. It is then asked only if the cluster has no such
    // image.
    bool registry_recently_timed_out = false;
    // If true, neither other nodes nor an earlier pull may stand in for the registry.
    bool registry_only = false;
    // If not empty, these platforms are fetched, even if the node already has one of them.
    std::vector<std::string> platforms = {};
  };

  Pull(Parts& parts, Request request) : parts_(parts), request_(std::move(request)) {}

  // [blocking] Call it only once.
  Result<ImagePtr> Run();
  void Cancel() { stop_.request_stop(); }
  // Sets the task on whose behalf other nodes are asked. Those nodes serve an image only for a task
  // that needs it.
  void AskPeersFor(Peers::Request task);
  std::string Progress() const;
  // Ends the protection of the fetched blobs from collection. Call it after Run has succeeded. The
  // destructor may come too late, because a download thread may hold this object a little longer.
  // If the image were removed meanwhile, its blobs would stay on the disk.
  void Unpin() { pins_.clear(); }
  // After Run, these tell which source timed out while the name was resolved.
  bool peers_timed_out() const { return peers_timed_out_; }
  bool registry_timed_out() const { return registry_timed_out_; }

 private:
  enum class Source : std::uint8_t { kRegistry, kPeers };
  struct Target {
    Name name;
    std::vector<Source> sources;  // in the order in which they are tried
  };

  Result<Target> Resolve();
  Result<std::string> AskRegistry(bool with_retries);
  Result<ImagePtr> Obtain(Target target);
  // Fetches the request's platforms, and returns the platform that suits this node best.
  Result<Platform> FetchPlatforms(Target target);
  // Fetches the image's indexes, its manifest for `platform` and its configuration. Appends the
  // digests of the indexes to `indexes`.
  Result<ImagePtr> FetchDocuments(const Target& target, const Platform& platform,
                                  std::vector<std::string>& indexes);
  Status FetchAndUnpackLayers(const Image& image, const std::vector<Source>& sources);
  Result<std::unique_ptr<Layers::Unpacking>> BeginLayer(const Image& image, std::size_t index);
  // `early` is true if unpacking began before the layer's blob was complete and verified.
  Status FinishLayer(const Image& image, std::size_t index, Layers::Unpacking& layer, bool early);
  Status FetchBlob(const Descriptor& blob, bool manifest, const std::vector<Source>& sources,
                   const std::stop_token& stop);
  Status Transfer(registry::Download download, IncomingBlob& incoming, std::vector<Source> sources,
                  const std::stop_token& stop);
  Status ReadFromPeers(const std::string& digest, IncomingBlob& incoming,
                       const std::stop_token& stop);
  // Waits before another attempt. Returns `why` if the registry asks for too long a wait.
  Status Pause(int failures, const Status& why, const std::stop_token& stop);
  void ReportFallback(const Status& why) const;
  Status WithAdvice(const Status& of_registry) const;
  Peers::Request Task() const;
  void Pin(std::vector<std::string> keys);
  void SetProgress(std::string text, std::vector<Descriptor> downloading = {});

  Parts& parts_;
  const Request request_;
  std::stop_source stop_;
  // Run sets these before other threads start to work on the pull.
  registry::Reference reference_;
  registry::Login login_;
  bool peers_timed_out_ = false;
  bool registry_timed_out_ = false;
  // Used if the registry resolves the name but fails to serve the image.
  std::optional<Target> fallback_;
  std::vector<std::shared_ptr<void>> pins_;
  // Set once a blob had to come from other nodes. Later blobs then try those nodes first.
  std::atomic<bool> peers_first_ = false;

  mutable std::mutex mutex_;  // guards what follows
  Peers::Request task_;
  std::string progress_ = "waiting for other images";
  std::vector<Descriptor> downloading_;
  SteadyTime rate_limited_until_;
};

}  // namespace swarm::images
