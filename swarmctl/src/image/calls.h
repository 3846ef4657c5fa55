// The calls of a node's RPC service Images. If the node lacks that service, they return
// FailedPrecondition and name the setting that enables it.
#pragma once

#include <cstdio>
#include <string>

#include "cli/command.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

Result<swarmd::v1::ListImagesResponse> ListImages(Invocation& run,
                                                  swarmd::v1::ListImagesRequest request = {});
Result<swarmd::v1::RemoveImagesResponse> RemoveImage(Invocation& run, const std::string& image,
                                                     bool force);
Result<swarmd::v1::RemoveImagesResponse> PruneImages(Invocation& run, bool all);
// Sends the archive in `file`, which errors call `source`. If `name` is not empty, the archive's
// only image gets that name.
Result<swarmd::v1::LoadImagesResponse> LoadImages(Invocation& run, std::FILE* file,
                                                  const std::string& source,
                                                  const std::string& name);

// Returns the error for an unreadable file, based on errno.
Status CannotRead(const std::string& path);

}  // namespace swarm::ctl
