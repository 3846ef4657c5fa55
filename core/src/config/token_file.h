// Extracts a join token or an unlock key from a file that a person has saved.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::config {

// Callers read one byte more than this limit, so that FindTokens notices a larger file.
inline constexpr std::size_t kMaxTokenFileBytes = 65'536;

// Returns the distinct words of the file that begin with `prefix`, in order and without quotes. The
// file may have any encoding that DecodeText knows, and other text around the token. If no word has
// the prefix, returns the first word, and leaves its validation to the caller. Returns
// InvalidArgument, naming `file`, if the file is empty, too large or not text.
SWARM_EXPORT Result<std::vector<std::string>> FindTokens(std::string_view bytes,
                                                         const std::string& file,
                                                         std::string_view prefix);

}  // namespace swarm::config
