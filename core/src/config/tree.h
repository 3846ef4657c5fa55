// A YAML text as a tree that remembers where everything stood. Made from yaml-cpp's events: its own
// tree merges duplicate keys without a word.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::config {

struct SWARM_EXPORT Place {
  std::string source;  // a file's name, or a flag's
  int line = 0;        // from 1; 0: not in a file
  int column = 0;

  // "swarmd.yaml:12:5", or "--join-addr".
  std::string ToString() const;
};

struct Entry;

struct SWARM_EXPORT Node {
  enum class Kind : unsigned char { kNull, kScalar, kList, kMap };

  Kind kind = Kind::kNull;
  Place place;
  std::string scalar;
  std::string tag;             // "!reset", "!!str"; empty if none is written
  bool from_flag = false;      // text of a flag: stands for a list of one as well
  bool if_known = false;       // no error when nothing knows the key
  bool quoted = false;         // a scalar that is text, whatever it looks like
  std::vector<Node> items;     // of a list
  std::vector<Entry> entries;  // of a map, in the order of the file, duplicates included

  // The first entry of that key; null when there is none.
  Node* Find(std::string_view key);
  const Node* Find(std::string_view key) const;
};

struct Entry {
  std::string key;
  Place place;
  Node value;
};

// "a list", "a map", "nothing", or the scalar in quotes.
SWARM_EXPORT std::string Describe(const Node& node);

// How much a tree holds.
struct Extent {
  std::size_t nodes = 0;
  std::size_t bytes = 0;  // of keys and scalars
  std::size_t depth = 0;  // of lists and maps
};
SWARM_EXPORT Extent Measure(const Node& node);

// The limits of one YAML text. What aliases stand for counts each time, because a few lines of
// aliases of aliases could stand for more than any memory holds.
inline constexpr Extent kMaxExtent{1'000'000, std::size_t{64} << 20, 100};

enum class Aliases : unsigned char {
  kRefused,
  kCopied,  // *name stands for a copy of what &name marks
};

// The one document of a file, in any encoding that DecodeText reads; an empty one is kNull.
// InvalidArgument "file:line:column: why".
SWARM_EXPORT Result<Node> ParseYaml(std::string_view bytes, std::string_view file,
                                    Aliases aliases = Aliases::kRefused);
// The same for a file that may have several documents, with "---" between them.
SWARM_EXPORT Result<std::vector<Node>> ParseYamlDocuments(std::string_view bytes,
                                                          std::string_view file, Aliases aliases);

}  // namespace swarm::config
