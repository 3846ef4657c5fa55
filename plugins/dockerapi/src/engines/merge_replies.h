// Makes one answer of the replies of several engines. engine_api.h declares more of these.
#pragma once

#include <vector>

#include "engines/fan_out.h"

namespace swarm::dockerapi {

// Adds the replies to `*whole`, which is an array or an object like them: lists are joined and
// numbers are summed. Engines that do not answer are left out, unless that is all of them.
Status MergeReplies(const Engines& engines, const EngineReplies& replies, Json* whole);

// Sorts containers or images, the newest first.
void SortByAge(std::vector<Json>* objects);

}  // namespace swarm::dockerapi
