// Whether an image that names another architecture really has it. Builders often write a wrong one.
#pragma once

#include <string>
#include <vector>

namespace swarm::images {

// [blocking] Whether these unpacked layers have programs, and the kernel runs or emulates none.
bool HasOnlyForeignPrograms(const std::vector<std::string>& layers);

}  // namespace swarm::images
