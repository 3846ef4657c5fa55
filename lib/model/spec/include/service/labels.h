// The product's own labels with the prefix `swarm.`. A test compares the table OwnLabels() with
// docs/reference/labels.md. Threading: [any]; pure functions.
#pragma once

#include <span>
#include <string_view>

namespace swarm::services {

inline constexpr std::string_view kOwnLabelPrefix = "swarm.";

struct OwnLabel {
  // Bits for the kinds of object on which the label belongs. kPayload stands for secrets and
  // configs, and kElsewhere for all other kinds, such as tasks, engines and the cluster.
  enum Place : unsigned { kService = 1, kContainer = 2, kNode = 4, kPayload = 8, kElsewhere = 0 };
  enum Kind {
    kValue,    // users set it
    kFlag,     // users set it to true or false; other values are not rejected
    kWritten,  // swarmd or swarmctl sets it
  };

  std::string_view key;  // a label's name or a prefix of names; see CoversLabel
  unsigned places = kElsewhere;
  Kind kind = kWritten;
  std::string_view plugin = {};  // the plugin that the label needs, or empty if it needs none
};

std::span<const OwnLabel> OwnLabels();

// A label that a deployment derives from the Compose file, and the texts that describe a change of
// that label.
struct DerivedLabel {
  std::string_view label;
  std::string_view compose_key = {};  // empty if a change is not shown
  // Sentences that are shown in place of the values, if they are not empty. "{}" stands for the
  // new value.
  std::string_view when_set = {};
  std::string_view when_removed = {};  // also shown if the new value is "false"
};

// Returns null if deployments do not derive the label.
const DerivedLabel* FindDerivedLabel(std::string_view label);

// Whether swarmd or a client writes the label for its own use, on an object that users define.
bool IsInternalLabel(std::string_view label);

// A `key` that ends with a dot or a colon matches all labels with that prefix.
constexpr bool CoversLabel(std::string_view key, std::string_view label) {
  return key.ends_with('.') || key.ends_with(':') ? label.starts_with(key) : label == key;
}

}  // namespace swarm::services
