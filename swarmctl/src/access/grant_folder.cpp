#include "access/grant_folder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "base/strings.h"
#include "cli/errors.h"

namespace swarm::ctl {
namespace {

Status CannotWrite(const std::string& path) {
  return Bad("cannot write " + path + ": " + base::ToLower(std::strerror(errno)));
}

}  // namespace

GrantFolder::~GrantFolder() {
  if (kept_) return;
  for (const std::string& name : files_) unlinkat(folder_.get(), name.c_str(), 0);
  if (created_folder_) rmdir(path_.c_str());
}

Status GrantFolder::Create() {
  created_folder_ = mkdir(path_.c_str(), 0700) == 0;
  if (!created_folder_ && errno != EEXIST) return CannotWrite(path_);
  folder_.Reset(open(path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder_) return CannotWrite(path_);
  std::error_code unreadable;
  if (!std::filesystem::is_empty(path_, unreadable)) {
    return Bad(
        path_ +
        " is not empty, and may contain another grant\nhint: give --out a new or empty folder");
  }
  return fchmod(folder_.get(), 0700) == 0 ? Status::Ok() : CannotWrite(path_);
}

Status GrantFolder::Write(const char* name, std::string_view content) {
  const std::string path = path_ + "/" + name;
  const base::Fd file(openat(folder_.get(), name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file) return CannotWrite(path);
  files_.emplace_back(name);
  return base::WriteAll(file.get(), content) && fsync(file.get()) == 0 ? Status::Ok()
                                                                       : CannotWrite(path);
}

}  // namespace swarm::ctl
