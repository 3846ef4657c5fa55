// The JSON documents of images: indexes, manifests, configurations, and the lists in archives.
// Threading: [any]; pure functions. A malformed document gives InvalidArgument.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "images/images.h"
#include "swarm/status.h"

namespace swarm::images {

inline constexpr std::size_t kLargestDocument = 4 << 20;
inline constexpr std::size_t kMostLayers = 256;
// The most levels of nested indexes above a manifest.
inline constexpr std::size_t kDeepestIndex = 4;
inline constexpr std::size_t kMostPlatforms = 16;

struct Platform {
  std::string os;
  std::string architecture;
  std::string variant;

  std::string ToString() const;
};
Platform MachinePlatform();
// Parses a text such as "linux/arm/v7".
Result<Platform> ParsePlatform(std::string_view text);
// Returns the canonical name under which a node lists the platform. It is empty if no node can have
// the platform, as for Windows and for attestations.
std::string ListedName(Platform platform);
// Ranks how well an image suits the machine; lower is better. Returns nothing if the machine cannot
// run the image. A field that the image leaves empty matches every machine.
std::optional<int> RankOn(const Platform& machine, const Platform& image);
// Returns whether an image that RankOn rejects is still worth a try: its architecture may be
// mislabeled, or emulated by the kernel.
inline bool MayRunOn(const Platform& machine, const Platform& image) {
  return (image.os.empty() || image.os == machine.os) && image.architecture != machine.architecture;
}

struct Descriptor {
  std::string digest;
  std::uint64_t size = 0;
  std::string media_type = {};
  // The following fields are set only in the entries of an index.
  Platform platform = {};
  std::string name = {};
};

// An index, or else the manifest of one image.
struct Manifest {
  bool is_index = false;
  std::vector<Descriptor> manifests;
  Descriptor config;
  std::vector<Descriptor> layers;
};
Result<Manifest> ParseManifest(std::string_view text);
// Returns an OCI manifest. The same arguments give the same bytes on every node.
std::string WriteManifest(const Descriptor& config, const std::vector<Descriptor>& layers);
// Returns an OCI index. The same arguments give the same bytes on every node.
std::string WriteIndex(const std::vector<Descriptor>& manifests);
// Returns the entry of an index that suits the machine best. If none does, returns
// FailedPrecondition with the available platforms.
Result<Descriptor> ChooseManifest(const std::vector<Descriptor>& entries, const Platform& machine);

struct Configuration {
  ImageConfig container;
  Platform platform;
  std::string created;
  std::vector<std::string> diff_ids;  // the digests of the uncompressed layers
};
Result<Configuration> ParseConfiguration(std::string_view text);

// An entry of manifest.json in an archive of `docker save`.
struct SavedImage {
  std::string config;  // `config` and `layers` are paths in the archive
  std::vector<std::string> names;
  std::vector<std::string> layers;
};
Result<std::vector<SavedImage>> ParseSavedImages(std::string_view text);
std::string WriteSavedImage(const SavedImage& image);

// Makes untrusted text fit for a message: shortens it, and replaces unprintable bytes by "?".
std::string Printable(std::string_view text, std::size_t longest = 100);

}  // namespace swarm::images
