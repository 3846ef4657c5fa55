// Paths on the machine that reads the files.
#pragma once

#include <string>
#include <string_view>

#include "compose/context.h"

namespace swarm::ctl::compose {

// Removes ".", ".." and needless slashes.
std::string CleanPath(const std::string& path);
std::string JoinPath(const std::string& folder, const std::string& path);
std::string FolderOf(const std::string& file);
// Whether `path` is `folder` or lies below it. Both are clean.
bool IsWithin(std::string_view path, std::string_view folder);

// Makes the scalar an absolute path. ~ stands for HOME. An absolute path stays as written.
Status MakeAbsolute(Node* path, const Scope& scope);

// Whether the context of a build is no folder, but a repository, an image or a service.
bool IsRemoteContext(std::string_view context);

}  // namespace swarm::ctl::compose
