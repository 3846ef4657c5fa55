#include "layers.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "sha256.h"

namespace swarm::images {

Status Layers::Open() {
  FileSystem& files = disk_.files();
  SWARM_ASSIGN_OR_RETURN(const auto folders, files.List(disk_.Path("l")));
  SWARM_ASSIGN_OR_RETURN(const auto records, files.List(disk_.Path("layers")));
  std::set<std::string> unclaimed(folders.begin(), folders.end());
  for (const std::string& record : records) {
    const std::string path = disk_.Path("layers", record);
    std::error_code error;
    const std::string text = std::filesystem::read_symlink(path, error);
    if (error) return {Code::kDataLoss, "cannot read " + path + ": " + error.message()};
    const std::string folder = text.substr(0, text.find(' '));
    if (unclaimed.erase(folder) == 0) {
      SWARM_RETURN_IF_ERROR(files.Remove(path));
      continue;
    }
    layers_["sha256:" + record] = {folder,
                                   std::strtoull(text.c_str() + folder.size(), nullptr, 10)};
  }
  // What resists is tried again at the next start, and harms nothing until then.
  for (const std::string& folder : unclaimed) (void)files.RemoveAll(disk_.Path("l", folder));
  return Status::Ok();
}

std::optional<std::vector<std::string>> Layers::PathsOf(
    const std::vector<std::string>& chain_ids) const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> out;
  for (const std::string& id : chain_ids) {
    const auto found = layers_.find(id);
    if (found == layers_.end()) return std::nullopt;
    out.push_back(disk_.Path("l", found->second.folder));
  }
  return out;
}

Status Layers::Unpack(const std::vector<std::string>& chain_ids, const std::string& archive,
                      const std::string& diff_id, const std::stop_token& stop) {
  const auto lock = unpacking_.Lock(chain_ids.back(), stop);
  if (!lock) return Stopped();
  if (PathsOf({chain_ids.back()})) return Status::Ok();
  const std::string folder = disk_.NewName();
  const std::string path = disk_.Path("l", folder);
  if (mkdir(path.c_str(), 0755) != 0 || chmod(path.c_str(), 0755) != 0)
    return disk_.Explain(SystemError("create", path));
  const Status filled = Fill(folder, chain_ids, archive, diff_id, stop);
  if (!filled.ok()) (void)disk_.files().RemoveAll(path);
  return disk_.Explain(filled);
}

Status Layers::Fill(const std::string& folder, const std::vector<std::string>& chain_ids,
                    const std::string& archive, const std::string& diff_id,
                    const std::stop_token& stop) {
  auto folders = PathsOf({chain_ids.begin(), chain_ids.end() - 1});
  if (!folders) return {Code::kInternal, "the layers below it are not unpacked"};
  folders->insert(folders->begin(), disk_.Path("l", folder));
  SWARM_ASSIGN_OR_RETURN(const auto fields, helper_.Run("layer", *folders, archive, stop));
  if (fields.size() != 2 || fields[0] != diff_id) {
    return {Code::kDataLoss,
            "its content is not the " + diff_id + " that the image's configuration names"};
  }
  const std::string record = disk_.Path("layers", HexOf(chain_ids.back()));
  if (symlink((folder + " " + fields[1]).c_str(), record.c_str()) != 0)
    return SystemError("create", record);
  if (const Status synced = disk_.files().SyncDirectory(disk_.Path("layers")); !synced.ok()) {
    unlink(record.c_str());
    return synced;
  }
  const std::lock_guard lock(mutex_);
  layers_[chain_ids.back()] = {folder, std::strtoull(fields[1].c_str(), nullptr, 10)};
  return Status::Ok();
}

std::uint64_t Layers::KeepOnly(const std::set<std::string>& chain_ids,
                               std::vector<std::string>& doomed) {
  std::map<std::string, Layer> unused;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& layer : layers_) {
      if (!chain_ids.contains(layer.first)) unused.insert(layer);
    }
  }
  std::uint64_t bytes = 0;
  std::vector<std::string> folders;
  for (const auto& [id, layer] : unused) {
    if (unlink(disk_.Path("layers", HexOf(id)).c_str()) != 0) continue;
    bytes += layer.bytes;
    folders.push_back(disk_.Path("l", layer.folder));
    const std::lock_guard lock(mutex_);
    layers_.erase(id);
  }
  // After a crash, no record may stand for a folder that is half removed.
  if (folders.empty() || !disk_.files().SyncDirectory(disk_.Path("layers")).ok()) return 0;
  doomed.insert(doomed.end(), folders.begin(), folders.end());
  return bytes;
}

}  // namespace swarm::images
