#include "cli/registration.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace swarm::ctl {
namespace {

// The registry is a local static, because other files may register their commands before this
// file's globals are initialized.
auto& CommandRegistry() {
  static std::vector<std::pair<Command (*)(), CommandPlace>> registry;
  return registry;
}

}  // namespace

RegisteredCommand::RegisteredCommand(Command (*make)(), CommandPlace place) {
  CommandRegistry().emplace_back(make, place);
}

void AddRegisteredCommands(Command& root) {
  std::vector<std::pair<Command, CommandPlace>> commands;
  for (const auto& [make, place] : CommandRegistry()) commands.emplace_back(make(), place);
  // Top-level commands sort first, so each group exists before its children are added.
  std::ranges::sort(commands, {}, [](const auto& entry) {
    return std::tie(entry.second.group, entry.first.name);
  });
  for (auto& [command, place] : commands) {
    AddCommand(place.group.empty() ? root : GroupOf(root, place.group), std::move(command),
               std::string(place.section));
  }
}

}  // namespace swarm::ctl
