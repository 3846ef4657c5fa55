// The elements of a service's lists, such as ports and mounts, in the short syntax of Compose.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "changes/compose_terms.h"

namespace swarm::changes {

struct Element {
  // Decides how a change of the element is worded. Each kind is followed by an example.
  enum class Kind : unsigned char {
    kListed,       // "ports: added 8080:80"
    kValue,        // "shm_size: 64M"
    kProjectFile,  // "site/index.html added"
  };

  std::string identity;  // the same before and after a change of this element
  std::string text;      // empty if the element is internal
  // The file, volume or secret that is mounted. It stays the same if only the target changes.
  std::string source = {};
  std::string key = {};  // the Compose key, which is not always that of the stored list
  Kind kind = Kind::kListed;
  std::string version = {};  // for a project file: changes whenever its content does
};

// Returns a size in Compose's notation, such as "64M".
std::string SizeText(std::int64_t bytes);

// `key` is the list's Compose key. `stored` is a text such as "target_port=80 published_port=8080".
Element DescribeElement(std::string_view key, const std::string& stored, const Hints& hints);

}  // namespace swarm::changes
