// The field TmpfsOptions.options of a mount.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace swarm::mount_options {

// Returns one text per option: "exec", "uid=1000". Docker's managers store options as JSON,
// [["exec"],["uid","1000"]], and "null" when there are none. Any other text is read as plain mount
// options, separated by commas.
std::vector<std::string> ParseTmpfsOptions(std::string_view text);

}  // namespace swarm::mount_options
