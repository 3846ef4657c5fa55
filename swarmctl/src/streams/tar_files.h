// Local files as a tar stream, and back. Neither direction holds more than a block in memory.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "streams/copy_plan.h"
#include "swarm/status.h"

namespace swarm::ctl {

// A callback for each file that is left out: a device, a socket or a named pipe.
using SkippedFile = std::function<void(const std::string& path)>;

// Packs a file, link or folder under `name`; a folder's contents if `name` is empty. Everything
// belongs to root, unless it `keeps_owners`. It stops without an error when `write` returns false.
Status PackFiles(const std::string& source, const std::string& name,
                 const std::function<bool(std::string_view)>& write, const SkippedFile& skipped,
                 bool keeps_owners = false);

// Unpacks as the plan says: the archive's top entry gets `plan.name`, unless that is empty. `read`
// returns the next bytes, which stay valid until its next call, or an empty view at the end.
//
// The archive is not trusted. Nothing is written outside the plan's destination, because ".." is
// refused and no link is ever followed. Files belong to the user, and lose set-id bits.
Status UnpackFiles(const CopyPlan& plan, const std::function<Result<std::string_view>()>& read,
                   const SkippedFile& skipped);

}  // namespace swarm::ctl
