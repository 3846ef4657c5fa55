// The calls of a node's service Images. They return FailedPrecondition, with what to set, if the
// node does not have it.
#pragma once

#include <cstdio>
#include <string>

#include "cli/command.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

Result<swarmd::v1::ListImagesResponse> ListImages(Invocation& run);
Result<swarmd::v1::RemoveImagesResponse> RemoveImage(Invocation& run, const std::string& image,
                                                     bool force);
Result<swarmd::v1::RemoveImagesResponse> PruneImages(Invocation& run, bool all);
// Sends the archive in `file`, which errors call `source`. If `name` is not empty, the archive's
// only image gets it.
Result<swarmd::v1::LoadImagesResponse> LoadImages(Invocation& run, std::FILE* file,
                                                  const std::string& source,
                                                  const std::string& name);

// The error for a file that cannot be read, from errno.
Status CannotRead(const std::string& path);

}  // namespace swarm::ctl
