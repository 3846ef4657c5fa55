// The JSON documents of images: indexes, manifests, configurations, and the lists in archives.
// Threading: [any]; pure functions. What cannot be read is InvalidArgument.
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
// How many indexes may lead to a manifest.
inline constexpr std::size_t kDeepestIndex = 4;
inline constexpr std::size_t kMostPlatforms = 16;

struct Platform {
  std::string os;
  std::string architecture;
  std::string variant;

  std::string ToString() const;
};
Platform MachinePlatform();
// "linux/arm/v7".
Result<Platform> ParsePlatform(std::string_view text);
// The one spelling under which a node lists the platform. Empty if no node can have it, as for
// Windows and for attestations.
std::string ListedName(Platform platform);
// Lower is better; none if the machine cannot run it. What an image leaves out fits.
std::optional<int> RankOn(const Platform& machine, const Platform& image);
// For an image without a rank: its architecture may be a wrong label, or emulated by the kernel.
inline bool MayRunOn(const Platform& machine, const Platform& image) {
  return (image.os.empty() || image.os == machine.os) && image.architecture != machine.architecture;
}

struct Descriptor {
  std::string digest;
  std::uint64_t size = 0;
  std::string media_type = {};
  // Only in indexes.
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
// An OCI manifest. The same arguments give the same bytes on every node.
std::string WriteManifest(const Descriptor& config, const std::vector<Descriptor>& layers);
// The same for an index.
std::string WriteIndex(const std::vector<Descriptor>& manifests);
// The entry of an index that suits the machine best. FailedPrecondition names what there is.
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
  std::string config;  // a path in the archive, as are the layers
  std::vector<std::string> names;
  std::vector<std::string> layers;
};
Result<std::vector<SavedImage>> ParseSavedImages(std::string_view text);
std::string WriteSavedImage(const SavedImage& image);

// Text from outside, fit for a message: short, and without control characters.
std::string Printable(std::string_view text, std::size_t longest = 100);

}  // namespace swarm::images
