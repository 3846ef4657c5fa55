// The image store on a node's disk. Images are pulled from registries, copied from other nodes or
// loaded from archives, and are unpacked for overlayfs.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "images/images.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::registry {
class NodeSettings;
}

namespace swarm::images {

// Decides when the store asks a registry to resolve a tag. The store never asks about a name that
// was loaded from an archive on any node, or about a digest that the node already has.
enum class PullPolicy : std::uint8_t {
  kAlways,   // for every task; if the registry does not answer, the cluster's newest image is used
  kMissing,  // only if the node has no image of that name
  kNever,
};

// One name of an image on a node, or an image that has no name.
struct ImageInfo {
  // The name in the form of FullName. It is empty if the name now refers to another image.
  std::string name;
  // The digest of the index or manifest that the name refers to.
  std::string digest;
  // The digest of the manifest for this node's platform. It equals `digest` if there is no index.
  std::string manifest;
  // The digest of the configuration.
  std::string id;
  // The total size of the blobs of all platforms, as they are transferred.
  std::uint64_t size = 0;
  // Whether the name was loaded from an archive, here or on the node that the image was copied
  // from.
  bool loaded = false;
  // Whether the archive was loaded on this node.
  bool loaded_here = false;
  // When the name was loaded, or when its registry first resolved it to this image. Copies on other
  // nodes keep this time.
  WallTime named_at;
  // When the image was built, as its configuration has it (RFC 3339). May be empty.
  std::string created;
  // The paths of the image's VOLUME instructions.
  std::vector<std::string> volumes;
  WallTime last_used;
  // The number of tasks that hold a lease on the image. A lease prevents its garbage collection.
  std::size_t tasks = 0;
  // The platforms of `digest` that the node has, as "linux/arm64". Sorted.
  std::vector<std::string> platforms;
  // The entries of `platforms` that come from earlier archives. Only Import sets this.
  std::vector<std::string> kept_platforms;
  // Only a copy of a project's files has this digest of their content: see project_copy.h.
  std::string files_digest = {};
  // These describe the image for this node's platform, as in ImageConfig.
  std::string platform = {};
  std::vector<std::string> entrypoint = {};
  std::vector<std::string> cmd = {};
  std::vector<std::string> exposed_ports = {};
  bool has_health_check = false;
};

// The image that a name refers to on another node. The fields are as in ImageInfo.
struct PeerImage {
  std::string digest;
  bool loaded = false;
  WallTime named_at;
};

// In a request for Store::Prefetch, this prefix precedes the task's id.
inline constexpr std::string_view kPrefetchPrefix = "next-";

// The other nodes of the cluster. The store checks every byte that it gets from them.
// Threading: [any]. No call blocks. `done` is called once, on any thread, or is destroyed.
class Peers {
 public:
  struct Request {
    std::string task_id;  // one of the tasks that wait for the image
    std::string image;    // as that task's service names it
  };

  virtual ~Peers() = default;
  // Finds the image of that name on other nodes. A loaded image wins over a pulled image, and then
  // the newest wins. Reports NotFound if there is none. Must answer at once while no manager is
  // connected, because the store calls this before it asks a registry.
  virtual void Resolve(Request request, Function<void(Result<PeerImage>)> done) noexcept = 0;
  // Reads the next bytes of a blob, a manifest or an index, as many as suit the transport. The
  // result is empty at the end. After Unavailable or DeadlineExceeded, the store retries a few
  // times.
  virtual void Read(Request request, std::string digest, std::uint64_t offset,
                    Function<void(Result<std::string>)> done) noexcept = 0;
};

struct StoreOptions {
  // An absolute path. Only one store may use it at a time.
  std::string folder;
  // The path of swarm-unpack. If empty, the program is searched for as companion/program.h
  // describes.
  std::string helper;
  PullPolicy pull = PullPolicy::kAlways;
  // Maps a registry, such as "docker.io", to the "host:port" of its mirrors, which are asked first.
  std::map<std::string, std::vector<std::string>> mirrors;
  // "host:port" of registries and mirrors without TLS. Those on loopback need not be named.
  std::vector<std::string> plain_http;
  // PEM files with CAs that are trusted in addition to the machine's.
  std::vector<std::string> authorities;
  // Supplies logins, and adds to `plain_http` and `authorities`. May be null. Must outlive the
  // store.
  const registry::NodeSettings* registries = nullptr;
  // For example "linux/arm64" or "linux/arm/v7". If empty, this machine's platform is used.
  std::string platform;
  std::size_t parallel_downloads = 4;
  // The longest wait for an answer, or for the next bytes of a download.
  Duration timeout = std::chrono::seconds(30);
  // How long a resolved tag is reused for later tasks.
  Duration reuse_answer_for = std::chrono::seconds(1);
  // The delay before a failed request is retried. It doubles with each attempt.
  Duration retry_delay = std::chrono::seconds(1);
  // When disk usage exceeds the first percentage, unused images are removed until it falls to the
  // second. Images that were loaded on this node are never collected. 100 turns collection off.
  unsigned collect_above_percent = 85;
  unsigned collect_down_to_percent = 80;
  // An image that was used within this time is collected only if the disk is full.
  Duration collect_unused_for = std::chrono::minutes(2);
  // May be null. Must outlive the store.
  Peers* peers = nullptr;
  // Is called on a thread of the store after a name or an image was added or removed. It may call
  // List.
  Function<void()> on_change;
  // Receives messages for the node's log about collected images and failures, on any thread.
  Function<void(std::string) const> log;
};

// The result of Remove and Prune.
struct Removed {
  std::vector<std::string> names;
  std::vector<std::string> ids;  // of the images that are gone
  std::uint64_t bytes = 0;       // the size of their blobs and unpacked layers
};

// Threading: [any], and no call blocks unless it is tagged. Callbacks run on threads of the store
// and must not block. The destructor is [blocking]; no callback runs after it.
class Store : public Images {
 public:
  // [blocking] Creates the folder if it is missing, and removes the leftovers of a crash.
  static Result<std::unique_ptr<Store>> Open(Runtime& runtime, StoreOptions options);

  // Works like Acquire, but unpacks nothing, so `layers` stays empty. This needs no root.
  virtual std::shared_ptr<void> AcquirePacked(
      ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // Works like AcquirePacked, but only the registry resolves a tag, whatever the pull policy is.
  virtual std::shared_ptr<void> AcquireFromRegistry(
      ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // Works like AcquirePacked, but fetches `platforms`, so that other nodes can copy them from here.
  virtual std::shared_ptr<void> AcquireCopy(
      ImageRequest request, std::vector<std::string> platforms,
      Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // Gets and unpacks the image that the successor of a task will need, and leaves no lease. It does
  // nothing unless the task runs an image that this store has unpacked.
  virtual void Prefetch(ImageRequest request, Function<void(Status)> done) noexcept = 0;
  // Returns the ids of the tasks that hold a lease. The caller must release tasks that are gone.
  virtual std::vector<std::string> Leases() const noexcept = 0;
  // Returns the defaults of the image on which the task holds a lease, or null.
  virtual std::shared_ptr<const ImageConfig> ConfigOfTask(
      const std::string& /*task_id*/) const noexcept {
    return nullptr;
  }

  // Returns the images, sorted by name.
  virtual std::vector<ImageInfo> List() const noexcept = 0;
  // Returns the image that a name refers to on this node. A name with a digest matches by the
  // digest alone.
  virtual Result<ImageInfo> Find(std::string_view image) const noexcept = 0;
  // Returns the digests of the image's index, manifests, configurations and layers.
  virtual Result<std::vector<std::string>> BlobsOf(std::string_view image) const noexcept = 0;
  // [blocking] Returns at most `size` bytes of a blob, a manifest or an index, and none at its end.
  virtual Result<std::string> ReadBlob(std::string_view digest, std::uint64_t offset,
                                       std::size_t size) const noexcept = 0;

  // Returns a new path on the store's disk for an archive to import or export. The caller removes
  // the file. The next Open removes any leftovers.
  virtual std::string TemporaryPath() noexcept = 0;
  // [blocking] Returns ResourceExhausted if `bytes` more would cut into the disk's reserved space.
  virtual Status CheckRoom(std::uint64_t bytes) const noexcept = 0;
  // Loads the images of an archive from `docker save` or in the OCI layout, plain or compressed. If
  // `name` is not empty, the archive must hold a single image, which gets that name instead of its
  // own. If the tag was loaded before, but only for other architectures, it becomes a
  // multi-platform image.
  virtual void Import(std::string path, std::string name,
                      Function<void(Result<std::vector<ImageInfo>>)> done) noexcept = 0;
  // Writes the image that the task has leased as an archive for `docker load`. If `tag` is not
  // empty, the engine gives the image that name.
  virtual void Export(std::string task_id, std::string tag, std::string path,
                      Function<void(Status)> done) noexcept = 0;

  // Gives an image from List an additional name, which counts as loaded on this node.
  virtual void Tag(ImageInfo image, std::string name,
                   Function<void(Result<ImageInfo>)> done) noexcept = 0;
  // Removes a name. If that was the image's last name, removes the image too. `image` is a name, a
  // digest, an id or a prefix of an id. Reports NotFound if nothing matches, and FailedPrecondition
  // if a task uses the image. With `force`, an image in use loses only its names for now.
  virtual void Remove(std::string image, bool force,
                      Function<void(Result<Removed>)> done) noexcept = 0;
  // Removes the images that no task uses. Images loaded on this node stay unless `loaded` is true.
  virtual void Prune(bool loaded, Function<void(Result<Removed>)> done) noexcept = 0;
};

// Returns the form in which names are compared: "nginx" becomes "docker.io/library/nginx:latest",
// and "nginx:1@sha256:..." becomes "docker.io/library/nginx@sha256:...".
Result<std::string> FullName(std::string_view image);
// Returns the form for display: "docker.io/library/nginx:latest" becomes "nginx:latest".
std::string ShortName(std::string_view full_name);

}  // namespace swarm::images
