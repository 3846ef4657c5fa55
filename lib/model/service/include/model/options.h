// The product's own options, such as option::kBackupKeep. Threading: [any].
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "model/option.h"
#include "swarm/plugin.h"

namespace swarm::option {

inline constexpr std::string_view kPrefix = "swarm.";

// Each enumeration begins with kUnset, for an option with neither a value nor a default.
enum class DataPolicy : std::uint8_t {
  kUnset,
  kExclusive,   // no other task may write to the data
  kShared,      // a second writer is intended
  kDisposable,  // the service is not tied to its data, and may start without it
};
enum class Overlap : std::uint8_t { kUnset, kSkip, kQueue, kReplace };
enum class Missed : std::uint8_t { kUnset, kSkip, kOnce };
enum class Drain : std::uint8_t { kUnset, kForce };

#define SWARM_OPTION(name, T, ...) extern const Option<T> name;
#include "model/option_list.inc"
#undef SWARM_OPTION

// Returns all options, in the order of the manual.
std::span<const Declaration* const> All();
// Returns the option that covers the label, or null.
const Declaration* Find(std::string_view label);

// Returns a provider of the role known-labels/1 for the options of a shipped plugin.
Result<std::unique_ptr<Instance>> DeclareOptionsOf(std::string_view plugin);

}  // namespace swarm::option
