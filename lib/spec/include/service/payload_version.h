// Secrets and configs never change their content. A stack whose files have other content gets new
// ones beside the old.
#pragma once

#include <string>
#include <string_view>

namespace swarm::services {

// The name of the object with this content, where `name` is taken by one with other content. The
// same content leads to the same name.
std::string NameOfVersion(std::string_view name, std::string_view content);

}  // namespace swarm::services
