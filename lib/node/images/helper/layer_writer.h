// Writes the entries of a layer in the form that overlayfs reads.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "input.h"
#include "layer_stack.h"
#include "system.h"

namespace swarm::images::helper {

// The process must be chrooted to the layer's folder, so that symbolic links cannot lead outside.
class LayerWriter {
 public:
  // `stack` has this layer on top.
  LayerWriter(LayerStack& stack, DiskWriter& disk) : stack_(stack), disk_(disk) {}

  // Writes all entries, and returns the total size of the files.
  std::uint64_t WriteAll(TarReader& tar);

 private:
  void Add(TarReader& tar, archive_entry* entry);
  void AddWhiteout(const std::string& folder, const std::string& name);
  void AddFile(TarReader& tar, archive_entry* entry, const std::string& path);
  void AddHardLink(const std::string& target, const std::string& path);
  // Creates the missing folders of a path, and returns the path with symbolic links resolved.
  std::string MakeFolders(const std::string& path);
  void MakeImplicitFolder(const std::string& path);
  void CopyLowerFolder(const std::string& path);
  void ApplyWhiteouts();

  LayerStack& stack_;
  DiskWriter& disk_;
  std::uint64_t bytes_ = 0;
  // Caches the last argument of MakeFolders and its result. It is reset when an entry is replaced.
  std::optional<std::pair<std::string, std::string>> last_folder_;
  // The three containers below are applied only after the last entry, each for its own reason.
  // Implicit folders (those without an entry) copy their attributes from lower layers, which may
  // not be unpacked yet. Whiteouts must hide only files of lower layers, wherever they stand in the
  // archive. Times of folders would be changed by each later entry.
  std::set<std::string> implicit_folders_;
  std::set<std::string> whiteouts_;
  std::map<std::string, timespec> folder_times_;
  std::size_t deferred_bytes_ = 0;  // approximate memory use of the three containers above
};

}  // namespace swarm::images::helper
