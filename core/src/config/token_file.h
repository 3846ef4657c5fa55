// A join token or an unlock key in a file that a person has saved.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"
#include "swarm/status.h"

namespace swarm::config {

// Callers read one byte more, so that a larger file is noticed.
inline constexpr std::size_t kMaxTokenFileBytes = 65'536;

// The different words of the file that begin with `prefix`, in their order and without quotes. So
// the file may have any encoding that DecodeText knows, and text around the token. If no word
// begins so, the result is the first word, which the identity provider has to judge.
// InvalidArgument naming `file` if it is empty, too large or no text.
SWARM_EXPORT Result<std::vector<std::string>> FindTokens(std::string_view bytes,
                                                         const std::string& file,
                                                         std::string_view prefix);

}  // namespace swarm::config
