// The keys of Compose files: their shapes, how they merge, and what becomes of them in a swarm.
#pragma once

#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

namespace swarm::ctl::compose {

enum class Shape {
  kText,
  kWord,  // one of `words`
  kBoolean,
  kInteger,  // from `min` to `max`
  kCount,    // an integer, or "all"
  kNumber,
  kPort,  // a number or a range, which port_forms.h checks
  kCpus,
  kMode,
  kDuration,
  kSize,
  kTexts,      // a list of texts
  kCommand,    // a text or a list of texts
  kTest,       // the same, but a text is for a shell
  kOptions,    // a map of texts
  kPairs,      // a map of texts, or a list of NAME=value
  kVariables,  // the same, but a name without a value stands for a variable
  kSshKeys,    // written as kPairs
  kHosts,      // a map of names to addresses, or a list of name=address
  kMap,        // a map of `keys`
  kMaps,       // a list of such maps
  kNamed,      // a map from names to such maps
  kNames,      // the same, or a list of names
  kDependencies,
  kPorts,
  kMounts,
  kDevices,
  kGpus,
  kUlimits,
  kAnything,
};

enum class PathKind {
  kNone,
  kLocal,
  kContext,  // local, unless it names a repository or an image
};

// What a later file does to the value of an earlier one. In a list, an item replaces the earlier
// one with the same identity, also within one file.
enum class Merging {
  kUsual,     // maps merge by key, scalars are replaced, and an item is its own identity
  kWhole,     // the value is replaced, also by a key without a value
  kLogging,   // as a map, but another driver replaces it
  kByPort,    // the identity is address, published port, target and protocol
  kByTarget,  // the identity is the path in the container
  kBySecret,  // the same, with relative targets below /run/secrets
  kByPath,    // the identity is the key `path`
  kBySubnet,  // the list is replaced, but an item merges over the one with its `subnet`
  kByPrefix,  // the identity is the text before the first : or =
};

enum class Fate { kApplied, kWithoutEffect, kRefused };

struct Key {
  // The names from the top, with dots. Names that the user chooses are left out.
  std::string_view path;
  Shape shape = Shape::kMap;
  PathKind path_kind = PathKind::kNone;
  Merging merging = Merging::kUsual;
  // It covers all keys below.
  Fate fate = Fate::kApplied;
  // Why it has no effect or is refused, or what to write instead. It may be empty.
  std::string_view reason = "";
  // With spaces between them.
  std::string_view words = "";
  std::int64_t min = 0;
  std::int64_t max = std::numeric_limits<std::int64_t>::max();
  // A text in the place of the map stands for this key of it.
  std::string_view short_key = "";
  // The path of the key whose keys this one shares.
  std::string_view like = "";
  // A single item may stand for the list.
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

// The top of a Compose file.
const Schema& FileSchema();

// Keys that begin with x- belong to the user. They may stand in every map of keys.
inline bool IsExtension(std::string_view key) { return key.starts_with("x-"); }

}  // namespace swarm::ctl::compose
