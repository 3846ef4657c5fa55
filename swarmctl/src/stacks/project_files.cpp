#include "stacks/project_files.h"

#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <utility>

#include "base/fd.h"
#include "cli/flags.h"
#include "model/paths.h"
#include "output/words.h"
#include "volumes/placeholders.h"

namespace swarm::ctl {
namespace {

// Lists the folder. It stops after `most` + 1 names, which tells the caller that there are too
// many.
std::set<std::string> NamesInFolder(const std::string& folder, std::size_t most,
                                    std::error_code& error) {
  std::set<std::string> names;
  for (std::filesystem::directory_iterator it(folder, error), end;
       !error && it != end && names.size() <= most; it.increment(error)) {
    names.insert(it->path().filename().string());
  }
  return names;
}

Status CheckShipmentSize(const char* subject, ShipmentSize size, ShipmentSize limit) {
  if (size.entries <= limit.entries && size.bytes <= limit.bytes) return Status::Ok();
  return {
      Code::kResourceExhausted,
      absl::StrCat(subject, " more than ",
                   size.bytes > limit.bytes ? absl::StrCat(limit.bytes >> 20, " MiB")
                                            : absl::StrCat(limit.entries, " files and folders"))};
}

class ShipmentReader {
 public:
  ShipmentReader(const std::string& source, const std::string& shown)
      : source_(source), shown_(shown) {}

  Result<Shipment> Read(ShipmentSize* stack) && {
    SWARM_RETURN_IF_ERROR(Add("", 0555));
    const ShipmentSize total{stack->entries + size_.entries, stack->bytes + size_.bytes};
    SWARM_RETURN_IF_ERROR(CheckShipmentSize("the stack would copy", total, kMaxShippedPerStack));
    *stack = total;
    return std::move(shipment_);
  }

 private:
  Status Obstacle(const std::string& path, const std::string& text) const {
    return {Code::kInvalidArgument, absl::StrCat(path.empty() ? "it" : shown_, path, " ", text)};
  }
  Status Unreadable(const std::string& path, int number) const {
    return Obstacle(path, "cannot be read: " + ToLower(std::generic_category().message(number)));
  }
  Status Count(std::size_t entries, std::size_t bytes) {
    size_.entries += entries;
    size_.bytes += bytes;
    return CheckShipmentSize("it has", size_, kMaxShippedPerMount);
  }

  // Adds the file or folder at `path` to the shipment, recursively. The limit on entries ends the
  // recursion even in a cycle of links. `allowed` has the permissions that its folders leave.
  Status Add(const std::string& path, mode_t allowed) {
    if (!CheckText(path).ok()) return Obstacle(path, "has a name that is not UTF-8");
    std::error_code error;
    const std::string real = std::filesystem::canonical(source_ + path, error).string();
    if (error) return Unreadable(path, error.value());
    if (path.empty()) root_ = real;
    // Refuse a link out of the folder. A bind mount would not show the link's target either.
    if (!model::IsWithin(real, root_)) return Obstacle(path, "is a link out of the folder");
    struct stat info{};
    if (stat(real.c_str(), &info) != 0) return Unreadable(path, errno);
    if (S_ISDIR(info.st_mode)) return AddFolder(path, allowed & ((info.st_mode & 0111) * 7));
    return S_ISREG(info.st_mode) ? AddFile(path, info, allowed)
                                 : Obstacle(path, "is a socket, a pipe or a device");
  }

  Status AddFolder(const std::string& path, mode_t allowed) {
    std::error_code error;
    auto names = NamesInFolder(source_ + path, kMaxShippedPerMount.entries + 1, error);
    if (error) return Unreadable(path, error.value());
    // .git can hold credentials, and each fetch changes it, which would replace the tasks.
    if (names.erase(".git") > 0) shipment_.omits_git = true;
    SWARM_RETURN_IF_ERROR(Count(names.size(), 0));
    if (path.empty() || names.empty()) shipment_.folders.push_back(path);
    for (const std::string& name : names)
      SWARM_RETURN_IF_ERROR(Add(absl::StrCat(path, "/", name), allowed));
    return Status::Ok();
  }

  Status AddFile(const std::string& path, const struct stat& info, mode_t allowed) {
    const auto bytes = static_cast<std::size_t>(info.st_size);
    if (bytes > kMaxShippedFileBytes) {
      return Obstacle(path, absl::StrCat("has more than ", kMaxShippedFileBytes, " bytes"));
    }
    SWARM_RETURN_IF_ERROR(Count(path.empty() ? 1 : 0, bytes));
    const base::Fd file(open((source_ + path).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file) return Unreadable(path, errno);
    std::string data = base::ReadAll(file.get(), bytes + 1);
    if (data.size() != bytes) return Obstacle(path, "changed while it was read");
    shipment_.files.push_back(
        {path, std::move(data), info.st_mode & allowed, info.st_uid, info.st_gid});
    return Status::Ok();
  }

  const std::string& source_;
  const std::string& shown_;
  std::string root_;  // the source, with links resolved
  ShipmentSize size_;
  Shipment shipment_;
};

}  // namespace

SourceKind KindOfSource(const std::string& source) {
  struct stat info{};
  if (stat(source.c_str(), &info) != 0) {
    // A dangling link may stand for a disk that is not mounted.
    const bool missing = errno == ENOENT && lstat(source.c_str(), &info) != 0;
    return missing ? SourceKind::kMissing : SourceKind::kOther;
  }
  if (S_ISREG(info.st_mode)) return SourceKind::kFile;
  if (!S_ISDIR(info.st_mode)) return SourceKind::kOther;
  std::error_code error;
  auto names = NamesInFolder(source, volumes::kPlaceholders.size(), error);
  std::erase_if(names, volumes::IsPlaceholder);
  return names.empty() && !error ? SourceKind::kEmptyFolder : SourceKind::kFolder;
}

Result<Shipment> ReadShipment(const std::string& source, const std::string& shown,
                              ShipmentSize* stack) {
  return ShipmentReader(source, shown).Read(stack);
}

std::optional<bool> HasFilesOf(const std::string& used, const std::string& source) {
  const auto read = [](const std::string& path) {
    ShipmentSize size;
    return ReadShipment(path, "", &size);
  };
  const auto own = read(source);
  if (!own.ok()) return std::nullopt;
  return std::ranges::all_of(own->files, [&](const Shipment::File& file) {
    const auto other = read(used + file.path);
    return other.ok() && other->files.size() == 1 && other->files[0].data == file.data;
  });
}

}  // namespace swarm::ctl
