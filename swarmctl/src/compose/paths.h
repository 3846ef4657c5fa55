// Paths on the machine that reads the files.
#pragma once

#include <string>
#include <string_view>

#include "compose/context.h"

namespace swarm::ctl::compose {

// Removes ".", ".." and needless slashes. Unlike model::CleanPath, it leaves a path relative.
std::string CleanPath(const std::string& path);
std::string JoinPath(const std::string& folder, const std::string& path);
std::string FolderOf(const std::string& file);
// Returns the way from the absolute `folder` to `path`, which may start at the current folder.
std::string PathFrom(const std::string& folder, const std::string& path);

// Makes the scalar an absolute path. ~ stands for HOME. An absolute path stays as written.
Status MakeAbsolute(Node* path, const Scope& scope);

// Returns whether a build context is a repository, an image or a service rather than a folder.
bool IsRemoteContext(std::string_view context);

}  // namespace swarm::ctl::compose
