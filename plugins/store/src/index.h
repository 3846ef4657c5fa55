// The secondary indices: which a table has, and an object's values in each.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "object.h"
#include "tree.h"

namespace swarm::store {

enum class IndexId : std::uint8_t {
  kCustom,
  kRuntime,
  kNetwork,
  kSecret,
  kConfig,
  kService,
  kNode,
  kSlot,  // of the service id; the slot itself is in the anchor
  kVolumeAttachment,
  kRole,
  kMembership,
  kKind,
  kVolumeGroup,
  kDriver,
};

// In the order in which a Table keeps them.
std::span<const IndexId> IndicesOf(Table table);
// Position of the index among IndicesOf(table), or -1.
int PositionOf(Table table, IndexId index);

// The object's values in `index`, without repetitions.
std::vector<std::string> ValuesOf(Table table, IndexId index, const void* object);
// False when both have the same values; may say true though they have.
bool MayDiffer(Table table, IndexId index, const void* before, const void* after);

// Tasks have no index for the values that most of them share: states, runtimes, and having no node.
// Keeping those would be half of what a change costs. The tree by id has flags for them instead.
Flags FlagsOf(Table table, const void* object);
// The flag of the objects that `by` finds, which others may have too. 0: `by` uses no flag.
Flags FlagFor(Table table, const By& by);
// Whether `by`, which uses a flag, finds the task.
bool Matches(const By& by, const Task& task);

}  // namespace swarm::store
