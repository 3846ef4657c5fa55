// Parses several NAME=value entries from one text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"

namespace swarm::ctl {

// Splits at commas, with quotes as in CSV. A comma separates entries only if another NAME= follows,
// so `LIST=1,2,B=3` is LIST=1,2 and B=3. Text that is not valid CSV, such as JSON, is returned
// unsplit. The first entry may lack its "="; the caller decides whether that is an error.
Result<std::vector<std::string>> ParsePairs(std::string_view text);

}  // namespace swarm::ctl
