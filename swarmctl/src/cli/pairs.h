// NAME=value entries, several in one text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"

namespace swarm::ctl {

// Separated by commas, quotes as in CSV. A comma separates only where another NAME= follows, so
// `LIST=1,2,B=3` is LIST=1,2 and B=3; text that is no CSV, such as JSON with its quotes, is taken
// as it is. The first entry may lack its =, which is for the caller to judge.
Result<std::vector<std::string>> ParsePairs(std::string_view text);

}  // namespace swarm::ctl
