// Which files a mount leads to. The plan, the scheduler and the expectation that a node checks
// before a start all get their answers here.
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>

#include "ties.h"

namespace swarm::local_volumes {

struct Files {
  // The node's record. A copy that is set aside is left out.
  std::optional<Copy> copy;
  // What the task gets in place of the volume's own folder. It may hold a password.
  std::string device{};
  // By the node's present probe, or else by its record. A subpath is not looked into.
  bool has_content = false;
};
Files FilesAt(const Reader& store, const Ties& ties, const VolumeMount& mount,
              const std::string& node_id);

// The record of the content that the task has to find at a mount with `needs_content`, on whichever
// node it runs. Readers have no claims, because any node with content will do for them.
struct ReadContent {
  Copy copy;
  // The node on which the slot has last mounted the path. It is empty for a new slot.
  std::string last_node;

  bool WasReadBySlot() const { return copy.node_id() == last_node; }
};
std::optional<ReadContent> ContentToRead(const Reader& store, const Task& task,
                                         const pb::Service& service, const VolumeMount& mount);
// Whether the task would lack that content on the node.
bool WouldLack(const Reader& store, const Ties& ties, const VolumeMount& mount,
               const ReadContent& content, const std::string& node_id);
// Whether a slot has last read its content in the copy.
bool HasReaders(const Reader& store, const Copy& copy);

}  // namespace swarm::local_volumes
