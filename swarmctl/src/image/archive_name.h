// Reads the name of the image in an archive, before the archive is sent to a node.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "swarm/status.h"

namespace swarm::ctl {

using OpenFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

// Replaces a pipe with a temporary file that has its content. A null `*file` stands for standard
// input.
Status MakeSeekable(OpenFile* file, const std::string& source);

// Returns "" unless the archive has exactly one image with one name. The file must be positioned at
// its start, and is rewound afterwards.
std::string OnlyNameInArchive(std::FILE* file);

}  // namespace swarm::ctl
