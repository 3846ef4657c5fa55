// A volume's files as restic should see them. Their contents are fetched from the volume's machine
// in batches, because one round trip for each file would take too long.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "volumes/file_list.h"

namespace swarm::backup::program {

class RemoteTree {
 public:
  // A file or folder. In this class, a "node" is an index into `nodes_`, not a cluster node.
  struct Node {
    volumes::ListedFile file;
    std::size_t parent = 0;
    std::vector<std::size_t> children{};  // sorted by name
  };

  // Reads the list of files from standard input. Node 0 is the root, whose only child is the folder
  // `name`.
  explicit RemoteTree(const std::string& name);

  const Node& at(std::size_t node) const { return nodes_.at(node); }
  bool has_attributes() const { return has_attributes_; }
  std::optional<std::size_t> Find(std::size_t folder, const std::string& name) const;
  // Returns nullopt if the volume's file has changed or vanished since it was listed.
  std::optional<std::string> Read(std::size_t node, std::int64_t at, std::int64_t size);

 private:
  using BlockKey = std::pair<std::size_t, std::int64_t>;
  struct Block {
    char answer = 0;  // volumes::kBlockFollows, kBlockIsZeros or kBlockIsGone
    std::string data;
    std::uint64_t batch = 0;
  };

  std::size_t AddNode(std::size_t parent, volumes::ListedFile file);
  void AddToStoredList(std::size_t list_folder, volumes::ListedFile file);
  std::string PathOf(std::size_t node) const;
  void Fetch(BlockKey first);

  std::vector<Node> nodes_;
  std::size_t data_ = 0;                       // the volume's root
  std::map<std::size_t, std::string> pieces_;  // the contents of the files in kListFolder, by node
  bool piece_is_full_ = true;
  bool has_attributes_ = false;
  std::map<BlockKey, Block> blocks_;
  std::size_t next_prefetch_ = 0;  // the node at which prefetching of changed files goes on
  std::size_t unchanged_end_ = 0;  // the end of the last fetched run of unchanged files
  std::size_t unchanged_prefetch_count_ = 1;
  std::uint64_t batches_ = 0;
};

}  // namespace swarm::backup::program
