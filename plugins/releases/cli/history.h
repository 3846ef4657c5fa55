// `stack history`, and what tells one release from another.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cli/command.h"
#include "manager/releases.h"

namespace swarm::ctl {

// One line for each service that came or went, and for each field that changed. `network_names`
// maps IDs to names.
std::vector<std::string> ReleaseChanges(const Release& before, const Release& after,
                                        const std::map<std::string, std::string>& network_names);
// "converged", "failed" and so on.
std::string OutcomeText(const Release& release);
// Like ListReleases, but a stack without releases is an error.
Result<Releases> HistoryOf(Client& client, const std::string& stack);

Command StackHistoryCommand();

}  // namespace swarm::ctl
