// Tells two projects apart that have the same stack, because their folders have the same name. A
// project's *marks* are hashes of where its files come from, such as "folder=1f2e,root=9a0c".
#pragma once

#include <string>
#include <string_view>

#include "cli/command.h"

namespace swarm::ctl {

// The marks are the machine with the path of `folder`, and in a git repository also its first
// commit and its origin, each with the folder's path in the repository.
std::string ProjectMarks(Invocation& run, const std::string& folder);

// If both projects are in repositories, one mark of these must agree, because a CI machine may
// check different projects out at one path. Otherwise the folder must be the same.
bool AreOfSameProject(std::string_view marks, std::string_view other);

// Whether they are also the same folder of the same machine.
bool AreOfSameCheckout(std::string_view marks, std::string_view other);

// Returns "host/team/shop" for each spelling of that repository's URL, without any login.
std::string RepositoryName(std::string_view url);

}  // namespace swarm::ctl
