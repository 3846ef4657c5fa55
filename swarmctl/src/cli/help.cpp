#include "cli/help.h"

#include <algorithm>
#include <map>
#include <set>

#include "cli/examples.h"
#include "gotext/gotext.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

std::string PathText(const std::vector<const Command*>& path) {
  std::string out;
  for (const Command* command : path) out += (out.empty() ? "" : " ") + command->name;
  return out;
}

std::string ChildrenText(const Command& command) {
  constexpr std::size_t kLeastWidth = 10;
  std::size_t width = kLeastWidth;
  for (const Command& child : command.children) width = std::max(width, child.name.size());
  std::string out;
  std::set<const Command*> listed;
  const auto list = [&](const Command& child) {
    std::string name = child.name;
    name.resize(width + 2, ' ');
    if (listed.insert(&child).second) out += "  " + name + child.summary + "\n";
  };
  for (const auto& [heading, names] : command.sections) {
    out += "\n" + heading + ":\n";
    for (const std::string& name : names) list(*Child(command, name));
  }
  out += command.sections.empty() ? "\nAvailable Commands:\n" : "\nOther Commands:\n";
  for (const Command& child : command.children) list(child);
  return out;
}

std::string UsageLine(const std::vector<const Command*>& path) {
  const Command& command = *path.back();
  if (!command.run) return PathText(path) + " [command]";
  return PathText(path) + (command.arguments.empty() ? "" : " " + command.arguments) + " [flags]";
}

std::string UsageText(const std::vector<const Command*>& path,
                      const std::vector<FlagSpec>& global) {
  const Command& command = *path.back();
  const std::string name = PathText(path);
  std::string out = "Usage:\n  " + UsageLine(path) + "\n";
  if (!command.aliases.empty()) {
    out += "\nAliases:\n  " + command.name + ", " + Join(command.aliases, ", ") + "\n";
  }
  const std::string examples = ExamplesOf(PathText({path.begin() + 1, path.end()}));
  if (!examples.empty()) out += "\nExamples:\n" + examples;
  if (!command.children.empty()) out += ChildrenText(command);
  std::vector<FlagSpec> own = command.flags;
  own.push_back({"help", 'h', FlagKind::kBool, "", "Show this help"});
  const bool root = path.size() == 1;
  if (root) own.insert(own.end(), global.begin(), global.end());
  out += FormatFlags(own, "Flags");
  if (!root) out += FormatFlags(global, "Global Flags");
  if (!command.children.empty()) {
    out += "\nUse \"" + name + " [command] --help\" for more information about a command.\n";
  }
  return out;
}

// Returns the commands to suggest for a word that users know from Compose, kubectl or apt. Each
// suggestion is relative to `path`, or a whole command line if it belongs to another group.
std::vector<std::string> Equivalents(const std::vector<const Command*>& path,
                                     std::string_view word) {
  static const std::map<std::string_view, std::vector<std::string>> kEquivalents = {
      {"apply", {"stack deploy"}},
      {"delete", {"stack remove", "service remove"}},
      {"down", {"stack remove"}},
      {"up", {"stack deploy"}},
      {"upgrade", {"cluster upgrade", "stack deploy", "service update"}}};
  const auto found = kEquivalents.find(word);
  if (found == kEquivalents.end()) return {};
  if (path.size() == 1) return found->second;
  const Command* remove = Child(*path.back(), "rm");
  if (word == "delete") return remove ? std::vector{remove->name} : std::vector<std::string>();
  const std::string group = path.back()->name + " ";
  for (const std::string& command : found->second) {
    if (command.starts_with(group)) return {command.substr(group.size())};
  }
  if (group == "node " && word == "down") return {"drain"};
  if (group == "node " && word == "up") return {"activate"};
  return {path.front()->name + " " + found->second.front()};
}

}  // namespace

std::string UsageHint(const std::vector<const Command*>& path) {
  return "Usage: " + UsageLine(path) + "\nSee also: " + PathText(path) + " --help\n";
}

std::string HelpText(const std::vector<const Command*>& path, const std::vector<FlagSpec>& global) {
  const Command& command = *path.back();
  return command.summary + "\n\n" + (command.about.empty() ? "" : command.about + "\n\n") +
         UsageText(path, global);
}

std::string UnknownCommandText(const std::vector<const Command*>& path, std::string_view name) {
  const std::string out =
      "unknown command " + gotext::Quote(name) + " for " + gotext::Quote(PathText(path));
  std::vector<std::string> names;
  for (const Command& child : path.back()->children) names.push_back(child.name);
  std::vector<std::string> near;
  // Docker and Compose have `logs` and `ps` without a group.
  for (const char* group : {"stack", "service"}) {
    const Command* parent = Child(*path.back(), group);
    if (parent != nullptr && Child(*parent, name) != nullptr)
      near.push_back(parent->name + " " + std::string(name));
  }
  if (near.empty()) near = Equivalents(path, name);
  if (near.empty()) near = NearWords(name, names);
  return near.empty() ? out : out + "\n\nDid you mean this?\n\t" + Join(near, "\n\t") + "\n";
}

}  // namespace swarm::ctl
