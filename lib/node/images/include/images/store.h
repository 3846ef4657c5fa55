// The images on a node's disk: pulled, taken from other nodes or loaded, and unpacked for
// overlayfs.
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

// When the store asks a registry what a tag means. It never does for a name that was loaded from an
// archive, here or on another node. An image that is named by its digest and is on the node needs
// no question.
enum class PullPolicy : std::uint8_t {
  kAlways,   // for every task; without an answer, the cluster's newest image is used
  kMissing,  // only if the node has no image of that name
  kNever,
};

// One name of an image on a node, or an image that has no name.
struct ImageInfo {
  // As FullName returns it. Empty if the name has moved on to another image.
  std::string name;
  // Of the index or manifest that the name means.
  std::string digest;
  // Of the manifest for this node's platform. Equal to `digest` if there is no index.
  std::string manifest;
  // The digest of the configuration.
  std::string id;
  // The bytes of the blobs of all its platforms, as they are transferred.
  std::uint64_t size = 0;
  // Whether the name comes from an archive, on this node or on the one that it was taken from.
  bool loaded = false;
  // Whether the archive was loaded on this node.
  bool loaded_here = false;
  // When the name was loaded, or when its registry first gave it this meaning. Copies keep the
  // time.
  WallTime named_at;
  // When the image was built, as its configuration has it (RFC 3339). May be empty.
  std::string created;
  // Its VOLUMEs.
  std::vector<std::string> volumes;
  WallTime last_used;
  // The number of leases.
  std::size_t tasks = 0;
  // The platforms of `digest` that the node has, as "linux/arm64". Sorted.
  std::vector<std::string> platforms;
  // Only from Import: those of them that come from earlier archives.
  std::vector<std::string> kept_platforms;
};

// What a name means on another node. The fields are those of ImageInfo.
struct PeerImage {
  std::string digest;
  bool loaded = false;
  WallTime named_at;
};

// Before the id of a task: the request is of Store::Prefetch.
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
  // Of the images of that name on other nodes, a loaded one before a pulled one, and then the
  // newest. NotFound if there is none. Answer at once while no manager is connected, because the
  // store asks this before it asks a registry.
  virtual void Resolve(Request request, Function<void(Result<PeerImage>)> done) noexcept = 0;
  // The next bytes of a blob, a manifest or an index, as many as suit the transport. Empty at the
  // end. After Unavailable or DeadlineExceeded the store asks again a few times.
  virtual void Read(Request request, std::string digest, std::uint64_t offset,
                    Function<void(Result<std::string>)> done) noexcept = 0;
};

struct StoreOptions {
  // An absolute path. Only one store may use it at a time.
  std::string folder;
  // The path of swarm-unpack. Empty: it is looked for as companion/program.h says.
  std::string helper;
  PullPolicy pull = PullPolicy::kAlways;
  // By registry, such as "docker.io": "host:port" of mirrors, which are asked before it.
  std::map<std::string, std::vector<std::string>> mirrors;
  // "host:port" of registries and mirrors without TLS. Those on loopback need not be named.
  std::vector<std::string> plain_http;
  // PEM files with authorities that are trusted in addition to the machine's.
  std::vector<std::string> authorities;
  // Adds to the last two, and gives logins. May be null. Must outlive the store.
  const registry::NodeSettings* registries = nullptr;
  // "linux/arm64" or "linux/arm/v7". Empty: this machine's.
  std::string platform;
  std::size_t parallel_downloads = 4;
  // The longest wait for an answer, or for the next bytes of a download.
  Duration timeout = std::chrono::seconds(30);
  // How long the answer about a tag also serves tasks that come after it.
  Duration reuse_answer_for = std::chrono::seconds(1);
  // The wait before a failed request is repeated. It doubles with each attempt.
  Duration retry_delay = std::chrono::seconds(1);
  // When the disk is fuller than the first percentage, unused images are removed until it is at the
  // second. Images that were loaded on this node are never collected. 100 turns collection off.
  unsigned collect_above_percent = 85;
  unsigned collect_down_to_percent = 80;
  // An image that was used more recently is collected only if the disk is full.
  Duration collect_unused_for = std::chrono::minutes(2);
  // May be null. Must outlive the store.
  Peers* peers = nullptr;
  // Called on a thread of the store after a name or an image has come or gone. It may call List.
  Function<void()> on_change;
  // Gets sentences for the node's log, on any thread: what was collected, what could not be done.
  Function<void(std::string) const> log;
};

// What Remove and Prune have done.
struct Removed {
  std::vector<std::string> names;
  std::vector<std::string> ids;  // of the images that are gone
  std::uint64_t bytes = 0;       // of their blobs and unpacked layers
};

// Threading: [any], and no call blocks unless it is tagged. Callbacks run on threads of the store
// and must not block. The destructor is [blocking]; no callback runs after it.
class Store : public Images {
 public:
  // [blocking] Makes the folder if it is missing, and removes what a crash has left in it.
  static Result<std::unique_ptr<Store>> Open(Runtime& runtime, StoreOptions options);

  // As Acquire, but nothing is unpacked and `layers` stays empty. This needs no root.
  virtual std::shared_ptr<void> AcquirePacked(
      ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // As AcquirePacked, but a tag means only what its registry says now, whatever the pull policy is.
  virtual std::shared_ptr<void> AcquireFromRegistry(
      ImageRequest request, Function<void(std::string)> progress,
      Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // As AcquirePacked, but it gets these platforms, so that other nodes can take them from this one.
  virtual std::shared_ptr<void> AcquireCopy(
      ImageRequest request, std::vector<std::string> platforms,
      Function<void(Result<UnpackedImage>)> done) noexcept = 0;
  // Gets and unpacks the image that the successor of a task will need, and leaves no lease. It does
  // nothing unless the task runs an image that this store has unpacked.
  virtual void Prefetch(ImageRequest request, Function<void(Status)> done) noexcept = 0;
  // The ids of the tasks that hold a lease. Release those that are gone.
  virtual std::vector<std::string> Leases() const noexcept = 0;

  // Sorted by name.
  virtual std::vector<ImageInfo> List() const noexcept = 0;
  // The image that a name means on this node. A name with a digest matches by the digest alone.
  virtual Result<ImageInfo> Find(std::string_view image) const noexcept = 0;
  // The digests of all that belongs to that image: index, manifests, configurations and layers.
  virtual Result<std::vector<std::string>> BlobsOf(std::string_view image) const noexcept = 0;
  // [blocking] At most `size` bytes of a blob, a manifest or an index. Empty at the end.
  virtual Result<std::string> ReadBlob(std::string_view digest, std::uint64_t offset,
                                       std::size_t size) const noexcept = 0;

  // A new path on the store's disk, for an archive on its way in or out. The caller removes the
  // file; what is left is removed by the next Open.
  virtual std::string TemporaryPath() noexcept = 0;
  // [blocking] ResourceExhausted if that many more bytes would take what the store leaves free.
  virtual Status CheckRoom(std::uint64_t bytes) const noexcept = 0;
  // Loads the images of an archive of `docker save` or in the OCI layout, plain or compressed.
  // `name` may be empty; else the archive must hold one image, which gets that name instead of its
  // own. An image for one architecture is added to a loaded tag that has only others.
  virtual void Import(std::string path, std::string name,
                      Function<void(Result<std::vector<ImageInfo>>)> done) noexcept = 0;
  // Writes the image that the task has leased as an archive for `docker load`. If `tag` is not
  // empty, the engine gives the image that name.
  virtual void Export(std::string task_id, std::string tag, std::string path,
                      Function<void(Status)> done) noexcept = 0;

  // Gives an image of List a further name, which counts as loaded on this node.
  virtual void Tag(ImageInfo image, std::string name,
                   Function<void(Result<ImageInfo>)> done) noexcept = 0;
  // `image` is a name, a digest, an id or the beginning of an id. An image goes with its last name.
  // NotFound; FailedPrecondition if a task uses it, unless `force`: then only its names go now.
  virtual void Remove(std::string image, bool force,
                      Function<void(Result<Removed>)> done) noexcept = 0;
  // Removes the images that no task uses; those that were loaded on this node only with `loaded`.
  virtual void Prune(bool loaded, Function<void(Result<Removed>)> done) noexcept = 0;
};

// The form in which names are compared: "docker.io/library/nginx:latest" of "nginx", and
// "docker.io/library/nginx@sha256:..." of "nginx:1@sha256:...".
Result<std::string> FullName(std::string_view image);
// The form for people: "nginx:latest" of "docker.io/library/nginx:latest".
std::string ShortName(std::string_view full_name);

}  // namespace swarm::images
