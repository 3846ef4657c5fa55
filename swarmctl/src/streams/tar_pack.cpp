#include <sys/stat.h>

#include <cerrno>

#include "streams/tar_files.h"
#include "streams/task_call.h"
#include "tar/pack_files.h"

namespace swarm::ctl {

Status PackFiles(const std::string& source, const std::string& name,
                 const std::function<bool(std::string_view)>& write, const SkippedFile& skipped,
                 bool keeps_owners) {
  const auto includes = [&skipped](const std::string& path, mode_t mode) {
    const bool ordinary = S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode);
    if (!ordinary) skipped(path);
    return ordinary;
  };
  tar::Writer out(std::cref(write), kStreamChunkBytes);
  const tar::Outcome packed =
      tar::PackFiles(out, source, name, {.includes = includes, .keeps_owners = keeps_owners});
  if (packed || out.SinkHasRefused()) return Status::Ok();
  const tar::Error& error = packed.error();
  if (error.number == 0) return {error.code, error.message};
  errno = error.number;
  return SystemError("cannot read " + error.path);
}

}  // namespace swarm::ctl
