// The product's own labels with the prefix `swarm.`. A test compares the table with
// docs/reference/labels.md. Threading: [any]; pure functions.
#pragma once

#include <span>
#include <string_view>

namespace swarm::services {

inline constexpr std::string_view kOwnLabelPrefix = "swarm.";

struct OwnLabel {
  // Bits for the kinds of object on which the label belongs. kElsewhere stands for all other kinds,
  // such as tasks, engines and the cluster.
  enum Place : unsigned { kService = 1, kContainer = 2, kNode = 4, kElsewhere = 0 };
  enum Kind {
    kValue,    // users set it
    kFlag,     // users set it to true or false; other values are not rejected
    kWritten,  // swarmd or swarmctl sets it
  };

  std::string_view key;  // see CoversLabel
  unsigned places = kElsewhere;
  Kind kind = kWritten;
  std::string_view plugin = {};  // the plugin that the label needs, or empty if it needs none
};

std::span<const OwnLabel> OwnLabels();

// A `key` that ends with a dot or a colon matches all labels with that prefix.
constexpr bool CoversLabel(std::string_view key, std::string_view label) {
  return key.ends_with('.') || key.ends_with(':') ? label.starts_with(key) : label == key;
}

}  // namespace swarm::services
