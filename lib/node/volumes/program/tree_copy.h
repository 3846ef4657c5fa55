// Makes a copy of a folder equal to it, pass after pass. A pass reads only the files whose ctime
// has moved since the last one, so the copy is exact once nobody writes during a pass. A failure
// ends the process.
#pragma once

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

}  // namespace swarm::volumes::program
