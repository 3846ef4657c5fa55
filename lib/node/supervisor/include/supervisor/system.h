// Small wrappers of POSIX that executors and their supervisors share.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/fd.h"

namespace swarm::supervisor {

// "cannot do: <the text of errno>".
std::string WithErrno(const std::string& what);

// Returns nothing if the file cannot be opened.
std::string ReadWhole(const std::string& path);
// The file `lock` in a task's folder, which is made if it is missing.
base::Fd OpenLock(const std::string& folder);
// Fails if another holds it. It is held until all copies of the descriptor are closed.
bool TakeLock(const base::Fd& lock);
// Opens for writing without making the file, and writes in one call.
bool WriteFile(const std::string& path, std::string_view text);
// The file appears whole or not at all; with `durable` it survives a crash of the machine.
bool WriteAtomically(const std::string& path, const std::string& text, bool durable);
// Makes the folder and what is missing above it; existing is fine.
bool MakeFolders(const std::string& path, unsigned mode);

std::string FolderOf(const std::string& path);
std::int64_t SteadyNanos();
std::int64_t WallNanos();

}  // namespace swarm::supervisor
