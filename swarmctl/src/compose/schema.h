// The keys of Compose files: their shapes, how they merge, and whether a swarm honours them.
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

namespace swarm::ctl::compose {

// The YAML forms that the value of a key may have.
enum class Shape {
  kText,
  kWord,  // one of Key::words
  kBoolean,
  kInteger,  // from Key::min to Key::max
  kCount,    // an integer, or "all"
  kNumber,
  kPort,  // a number or a range, which port_forms.h checks
  kCpus,
  kMode,
  kDuration,
  kSize,
  kTexts,      // a list of texts
  kCommand,    // a text or a list of texts
  kTest,       // like kCommand, but a single text is run by a shell
  kOptions,    // a map of texts
  kPairs,      // a map of texts, or a list of NAME=value
  kVariables,  // like kPairs, but a name without a value takes that variable's value
  kSshKeys,    // SSH keys for a build, in the same forms as kPairs
  kHosts,      // a map of names to addresses, or a list of name=address
  kMap,        // a map whose keys the schema lists below this key
  kMaps,       // a list of kMap
  kNamed,      // a map from names to kMap
  kNames,      // like kNamed, or a list of names
  kDependencies,
  kPorts,
  kMounts,
  kDevices,
  kGpus,
  kUlimits,
  kAnything,
};

// Whether a value is a path on this machine, which is then made absolute.
enum class PathKind {
  kNone,
  kLocal,
  kContext,  // local, unless it names a repository or an image
};

// How a later file's value is merged into an earlier file's value. In a list, an item replaces an
// earlier item with the same identity, even within one file.
enum class Merging {
  kUsual,     // maps merge by key, scalars are replaced, and an item is its own identity
  kWhole,     // the value is replaced, even by a key without a value
  kLogging,   // merged like a map, but replaced whole if the driver differs
  kByPort,    // the identity is address, published port, target and protocol
  kByTarget,  // the identity is the path in the container
  kBySecret,  // like kByTarget, with relative targets below /run/secrets
  kByPath,    // the identity is the key `path`
  kBySubnet,  // the list is replaced, but items with the same `subnet` are merged
  kByPrefix,  // the identity is the text before the first : or =
};

// What a deployment does with a key. Only a key that cannot affect what runs may be harmless.
enum class Fate { kApplied, kHarmless, kRefused };

struct Key {
  // The dotted path from the top of the file. Names that the user chooses are left out.
  std::string_view path;
  Shape shape = Shape::kMap;
  PathKind path_kind = PathKind::kNone;
  Merging merging = Merging::kUsual;
  // The fate also applies to all keys below this key.
  Fate fate = Fate::kApplied;
  // Why the key is refused, and what to write instead.
  std::string_view reason = "";
  // The value of a refused key that asks for nothing, and is therefore accepted.
  std::string_view neutral = "";
  // The values that a kWord allows, separated by spaces.
  std::string_view words = "";
  std::int64_t min = 0;
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  // If the file has a text instead of the map, the text is the value of this key of the map.
  std::string_view short_key = "";
  // The path of another key that has the same child keys.
  std::string_view like = "";
  // If not empty, the key has only these child keys of `like`, separated by spaces, and its own.
  std::string_view only = "";
  // Whether a single item may be written in place of the list.
  bool or_one = false;
  bool required = false;
};

// A key with the keys below it.
struct Schema : Key {
  std::string_view name;
  std::vector<Schema> keys;

  // Returns null for an unknown key.
  const Schema* Find(std::string_view key) const;
};

// Returns the schema of the top level of a Compose file.
const Schema& FileSchema();

// Keys that begin with x- belong to the user. They may appear in every map of keys.
inline bool IsExtension(std::string_view key) { return key.starts_with("x-"); }

}  // namespace swarm::ctl::compose
