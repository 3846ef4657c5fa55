// Makes a copy of a folder equal to it, pass after pass. A pass reads only the files whose ctime
// has moved since the last one, so the copy is exact once nobody writes during a pass. A failure
// ends the process.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

namespace swarm::volumes::program {

enum class Pass : std::uint8_t {
  kLive,  // tasks may write, and another pass follows
  kLast,
  kPrinted,  // as kLast, and prints the steps of its TreeWriter
};

// The copy is `work`/data, and `work` also keeps what the next pass needs.
void CopyTree(const std::string& source, const std::string& work, Pass pass);
// One pass, which makes `target` equal to `source`. If `only` is not empty, no other entry of
// `source` is copied.
void CopyTreeOver(const std::string& source, const std::string& target, const std::string& work,
                  const std::string& only);

// Whether the first write through mmap to a page that is on the disk moves the file's ctime.
bool TimesShowAllWrites(int folder);
// Whether the error only means that a task has removed or replaced the entry.
bool HasVanished(int error);
// The first position from `from` on that is in no hole, or `end`.
off_t NextData(int file, off_t from, off_t end);

}  // namespace swarm::volumes::program
