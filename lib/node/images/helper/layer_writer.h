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

// The root of the process must be the layer's folder: that is what keeps symbolic links inside.
class LayerWriter {
 public:
  // `stack` has this layer on top.
  LayerWriter(LayerStack& stack, DiskWriter& disk) : stack_(stack), disk_(disk) {}

  // Returns the bytes of the files.
  std::uint64_t WriteAll(TarReader& tar);

 private:
  void Add(TarReader& tar, archive_entry* entry);
  void AddWhiteout(const std::string& folder, const std::string& name);
  void AddFile(TarReader& tar, archive_entry* entry, const std::string& path);
  void AddHardLink(const std::string& target, const std::string& path);
  // Makes the missing folders of a path, and returns it without symbolic links.
  std::string MakeFolders(const std::string& path);
  void MakeImplicitFolder(const std::string& path);
  void CopyLowerFolder(const std::string& path);
  void ApplyWhiteouts();

  LayerStack& stack_;
  DiskWriter& disk_;
  std::uint64_t bytes_ = 0;
  // The last argument of MakeFolders and its result, unless something was replaced since.
  std::optional<std::pair<std::string, std::string>> last_folder_;
  // These wait for the end. A whiteout hides only what lower layers have, wherever it stands in the
  // archive, and each new entry changes the time of its folder. Lower layers may not be unpacked
  // yet.
  std::set<std::string> implicit_folders_;
  std::set<std::string> whiteouts_;
  std::map<std::string, timespec> folder_times_;
  std::size_t remembered_ = 0;  // about the bytes of these three
};

}  // namespace swarm::images::helper
