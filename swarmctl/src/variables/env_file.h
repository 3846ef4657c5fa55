// Files of NAME=value lines: .env, env_file and label_file.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "swarm/status.h"
#include "variables/interpolation.h"

namespace swarm::ctl::variables {

using Variables = std::map<std::string, std::string>;

// Returns a lookup that tries `first`, and then `values`.
Lookup WithFallback(Lookup first, Variables values);

enum class EnvFormat {
  kCompose,  // with quotes, escapes, comments after values, and interpolation
  kRaw,      // `format: raw`: a value is the rest of its line
};

// Adds the variables of a file to `variables`, and replaces those that it has from earlier files. A
// variable in a value is looked up in `outside` first, then in `variables`. A name without a value
// gets its value from `outside`, if it is set there. An error begins with "file:line: ".
Status ReadEnvFile(std::string_view bytes, const std::string& file, EnvFormat format,
                   const Lookup& outside, Expansion* expansion, Variables* variables);

}  // namespace swarm::ctl::variables
