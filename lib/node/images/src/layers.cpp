#include "layers.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/child_process.h"
#include "images/sha256.h"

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
  // A folder that cannot be removed does no harm, and is retried at the next start.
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

Result<std::unique_ptr<Layers::Unpacking>> Layers::Begin(std::vector<std::string> chain_ids,
                                                         Archive archive,
                                                         const std::stop_token& stop) {
  auto lock = unpacking_.Lock(chain_ids.back(), stop);
  if (!lock) return Stopped();
  if (PathsOf({chain_ids.back()})) return std::unique_ptr<Unpacking>();
  auto layer =
      std::make_unique<Unpacking>(*this, std::move(lock), std::move(chain_ids), std::move(archive));
  SWARM_RETURN_IF_ERROR(layer->Start());
  return layer;
}

Layers::Unpacking::Unpacking(Layers& layers, std::shared_ptr<void> lock,
                             std::vector<std::string> chain_ids, Archive archive)
    : layers_(layers),
      lock_(std::move(lock)),
      chain_ids_(std::move(chain_ids)),
      archive_(std::move(archive)) {}

void Layers::Unpacking::Discard() {
  process_.reset();
  if (folder_.empty()) return;
  (void)layers_.disk_.files().RemoveAll(layers_.disk_.Path("l", std::exchange(folder_, "")));
}

Status Layers::Unpacking::Start() {
  Discard();
  Disk& disk = layers_.disk_;
  const std::string folder = disk.NewName();
  const std::string path = disk.Path("l", folder);
  if (mkdir(path.c_str(), 0755) != 0) return disk.Explain(SystemError("create", path));
  folder_ = folder;
  if (chmod(path.c_str(), 0755) != 0) return SystemError("set the mode of", path);
  // Unlike a pipe, a socket can be written without SIGPIPE after swarm-unpack has exited.
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return SystemError("make a socket for", path);
  progress_.Reset(ends[0]);
  const base::Fd theirs(ends[1]);
  SWARM_ASSIGN_OR_RETURN(
      process_, layers_.helper_.Start("unpack", {path, archive_.complete, archive_.partial},
                                      base::kDevNull, theirs.get()));
  return Status::Ok();
}

Status Layers::Unpacking::UseLowerLayers() {
  const auto paths = layers_.PathsOf({chain_ids_.begin(), chain_ids_.end() - 1});
  if (!paths) return {Code::kInternal, "the layers below it are not unpacked"};
  std::string line;
  for (const std::string& path : *paths) line += path.substr(path.rfind('/') + 1) + " ";
  line += '\n';
  // The line fits into the socket's buffer. If swarm-unpack has exited, Finish reports why.
  (void)send(progress_.get(), line.data(), line.size(), MSG_NOSIGNAL);
  return Status::Ok();
}

Status Layers::Unpacking::Finish(const std::string& diff_id, const std::stop_token& stop) {
  progress_.Reset();
  SWARM_ASSIGN_OR_RETURN(const auto fields, process_->Wait(stop));
  if (fields.size() != 2 || fields[0] != diff_id) {
    return {Code::kDataLoss,
            "its content is not the " + diff_id + " that the image's configuration names"};
  }
  SWARM_RETURN_IF_ERROR(
      layers_.disk_.Explain(layers_.Record(chain_ids_.back(), folder_, fields[1])));
  folder_.clear();
  return Status::Ok();
}

Status Layers::Record(const std::string& chain_id, const std::string& folder,
                      const std::string& bytes) {
  const std::string record = disk_.Path("layers", HexOf(chain_id));
  if (symlink((folder + " " + bytes).c_str(), record.c_str()) != 0)
    return SystemError("create", record);
  if (const Status synced = disk_.files().SyncDirectory(disk_.Path("layers")); !synced.ok()) {
    unlink(record.c_str());
    return synced;
  }
  const std::lock_guard lock(mutex_);
  layers_[chain_id] = {folder, std::strtoull(bytes.c_str(), nullptr, 10)};
  return Status::Ok();
}

std::uint64_t Layers::KeepOnly(const std::set<std::string>& chain_ids,
                               std::vector<std::string>& to_delete) {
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
  // Make the removal of the records durable before their folders are deleted, so that after a crash
  // no record points to a half-removed folder.
  if (folders.empty() || !disk_.files().SyncDirectory(disk_.Path("layers")).ok()) return 0;
  to_delete.insert(to_delete.end(), folders.begin(), folders.end());
  return bytes;
}

}  // namespace swarm::images
