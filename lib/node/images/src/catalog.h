// Which images the node has, what their names are, and which tasks use them.
//
// Each fact is a file of its own, so that removing one needs no space on a full disk:
//   images/<manifest>  the digests of the indexes that lead to the manifest; mtime is the last use
//   names/<hash>       an image name, with the fields of struct Name
//   leases/<task>      a symbolic link to the manifest digest of the image that the task uses
//
// The other platforms of an index have no records. They stay as long as the index does.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "blobs.h"
#include "disk.h"
#include "formats.h"
#include "images/store.h"
#include "swarm/runtime.h"

namespace swarm::images {

struct Image {
  std::string manifest;  // the manifest's digest
  Descriptor config;
  std::vector<Descriptor> layers;
  Configuration configuration;
  // The chain id of each layer. An image without layers has the chain id of an empty layer.
  std::vector<std::string> chain_ids;

  // The digests of the manifest, the configuration and the layers.
  std::vector<std::string> Digests() const;
};
using ImagePtr = std::shared_ptr<const Image>;
// [blocking] Reads an image from the blobs of its manifest and its configuration.
Result<ImagePtr> ReadImage(const Blobs& blobs, const std::string& manifest);

// The parts of an index or a manifest that the node has.
struct Contents {
  std::map<std::string, ImagePtr> platforms;  // the complete images, by their ListedName
  std::set<std::string> blobs;                // the blobs of those images, and the indexes
};
// [blocking]
Contents ReadContents(const Blobs& blobs, const std::string& digest);

// The image that a name refers to. The fields are as in ImageInfo.
struct Name {
  std::string digest;
  std::string manifest;
  bool loaded = false;
  bool loaded_here = false;
  WallTime named_at;
};

// Threading: [any] for the functions that are const; the others are [blocking] unless tagged.
class Catalog {
 public:
  Catalog(Disk& disk, const Clock& clock, StoreOptions& options)
      : disk_(disk), clock_(clock), options_(options) {}

  // Reads the catalog from disk. Images that cannot be read are dropped.
  Status Open();

  std::vector<ImageInfo> List() const;
  std::optional<ImageInfo> Find(const std::string& full_name) const;
  ImagePtr Get(const std::string& manifest) const;
  std::vector<std::string> IndexesOf(const std::string& manifest) const;
  // The blobs of all platforms, if the image has an index.
  std::set<std::string> BlobsOfIndex(const ImageInfo& info) const;
  // Returns the digests of all blobs and the chain ids of all layers that the images need.
  std::set<std::string> Needed() const;

  // Records the image, whose blobs must be durable, and gives it the name. An existing name that
  // was loaded from an archive is replaced only by a name that was loaded later.
  Status Add(const ImagePtr& image, const std::vector<std::string>& indexes,
             const std::string& full_name, Name name);
  Status RemoveName(const std::string& full_name);
  // Drops an index of the image, and with it the other platforms, unless a name refers to that
  // index.
  Status RemoveIndex(const std::string& manifest, const std::string& index);
  // Removes the image and its names. Returns FailedPrecondition if a task uses the image, or if it
  // was loaded on this node and `even_loaded` is false.
  Status Remove(const std::string& manifest, bool even_loaded, Removed& removed);

  std::vector<std::string> Leases() const;
  ImagePtr LeasedBy(const std::string& task_id) const;
  // Returns NotFound if the image is gone. Lease and PersistRelease must be called from the same
  // thread.
  Status Lease(const std::string& task_id, const std::string& manifest);
  // [any] Ends the lease in memory. Returns the leased manifest, or an empty string if there was
  // none.
  std::string Release(const std::string& task_id);
  // Removes the lease from disk, and records the image's last use. `manifest` comes from Release.
  void PersistRelease(const std::string& task_id, const std::string& manifest);

 private:
  struct Entry {
    ImagePtr image;
    std::vector<std::string> indexes;
    std::map<std::string, Contents> contents;  // by the digest of the index
    WallTime last_used;
    std::size_t tasks = 0;
  };

  Status OpenImage(const std::string& file);
  Status OpenName(const std::string& file);
  Status Write(const std::string& path, const std::string& text);
  std::string RecordOf(const std::string& manifest) const {
    return disk_.Path("images", HexOf(manifest));
  }
  std::string FileOfName(const std::string& full_name) const;
  static ImageInfo Describe(const Entry& entry, const std::string& full_name, const Name& name);
  static ImageInfo DescribeNameless(const Entry& entry, const std::string& digest);
  void Notify();

  Disk& disk_;
  const Clock& clock_;
  StoreOptions& options_;
  // Held while images and names change on the disk. Readers do not wait for it.
  std::mutex writing_;
  std::mutex notifying_;
  mutable std::mutex mutex_;                   // guards what follows
  std::map<std::string, Entry> images_;        // by the manifest's digest
  std::map<std::string, Name> names_;          // each refers to an entry of images_
  std::map<std::string, std::string> leases_;  // maps a task's ID to a key of images_
};

// Whether a task's id can be the name of a file.
bool IsLeaseName(std::string_view task_id);

}  // namespace swarm::images
