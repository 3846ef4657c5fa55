// Determines which files a task would find at a mount on a given node. These functions serve the
// warnings before a deployment (data_plan.h), the placement of tasks, and the labels that tell a
// node which data a task must find.
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>

#include "ties.h"

namespace swarm::local_volumes {

struct Files {
  // The record of the volume or folder on that node, unless there is none or it is no longer in use
  // (retained).
  std::optional<Copy> copy;
  // The device that is mounted in place of the volume's own folder. It may contain a password.
  std::string device{};
  // Whether there are files, according to what the node has just found at the path (`ties`), or
  // else to the record. Subpaths are ignored.
  bool has_content = false;
};
Files FilesAt(const Reader& store, const Ties& ties, const VolumeMount& mount,
              const std::string& node_id);

// The content that a task must find at a mount with `needs_content`, wherever it runs. Tasks that
// only read have no claims, because any node with the content suits them.
struct ReadContent {
  Copy copy;
  // The node on which the slot last mounted the path. Empty for a new slot.
  std::string last_node;

  bool WasReadBySlot() const { return copy.node_id() == last_node; }
};
std::optional<ReadContent> ContentToRead(const Reader& store, const Task& task,
                                         const pb::Service& service, const VolumeMount& mount);
// Returns whether the task would lack that content on the node.
bool WouldLack(const Reader& store, const Ties& ties, const VolumeMount& mount,
               const ReadContent& content, const std::string& node_id);
// Returns whether the last task of any slot mounted this folder or file for its content.
bool HasReaders(const Reader& store, const Copy& copy);

}  // namespace swarm::local_volumes
