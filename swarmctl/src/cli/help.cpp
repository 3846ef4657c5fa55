#include "cli/help.h"

#include <algorithm>
#include <map>
#include <set>

#include "cli/examples.h"
#include "compose_commands/other_verbs.h"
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
  if (path.size() > 2 && !path[1]->flags.empty())
    out += FormatFlags(path[1]->flags, "Flags before the command's name");
  if (!root) out += FormatFlags(UnshadowedFlags(global, command.flags), "Global Flags");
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
      {"system", {"image prune", "volume prune", "info"}},
      {"up", {"stack deploy"}},
      {"upgrade", {"cluster upgrade", "stack deploy", "service update"}}};
  const auto found = kEquivalents.find(word);
  if (found == kEquivalents.end()) return {};
  if (path.size() == 1) return found->second;
  if (word == "system") return {};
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

// Docker and Compose have commands such as `up` and `logs` without a group.
std::vector<std::string> SameWordInGroups(const Command& parent, std::string_view word) {
  std::vector<std::string> out;
  for (const char* name : {"compose", "stack", "service", "image", "volume"}) {
    const Command* group = Child(parent, name);
    if (group != nullptr && Child(*group, word) != nullptr)
      out.push_back(group->name + " " + std::string(word));
  }
  return out;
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

std::string UnknownCommandText(const std::vector<const Command*>& path, std::string_view name,
                               const std::string& otherwise) {
  const std::string out =
      "unknown command " + gotext::Quote(name) + " for " + gotext::Quote(PathText(path));
  if (path.size() == 1 && (name == "login" || name == "logout")) {
    return out +
           "\nhint: swarmctl reads the logins that `docker login` saves on this machine. "
           "--with-registry-auth passes them on to the nodes";
  }
  if (const char* advice = AdviceOnComposeVerb(name); advice && path.back()->name == "compose")
    return "compose " + std::string(name) + " is not supported: " + advice;
  const auto suggest = [&out](const std::vector<std::string>& meant) {
    return meant.empty() ? out : out + "\n\nDid you mean this?\n\t" + Join(meant, "\n\t") + "\n";
  };
  std::vector<std::string> meant = SameWordInGroups(*path.back(), name);
  if (meant.empty()) meant = Equivalents(path, name);
  if (!meant.empty()) return suggest(meant);
  std::vector<std::string> names;
  for (const Command& child : path.back()->children) names.push_back(child.name);
  return suggest(NearWords(name, names)) + otherwise;
}

std::string ComposeFlagHint(const std::vector<const Command*>& path,
                            const std::vector<std::string>& words) {
  const auto is_of_compose = [&command = *path.back()](const std::string& word) {
    const std::string flag = word.substr(0, word.find('='));
    if (flag == "--file" || flag == "--project-name") return true;
    return (flag == "-f" || flag == "-p") &&
           !std::ranges::contains(command.flags, flag[1], &FlagSpec::shorthand);
  };
  if (path.size() < 3 || path[1]->name != "stack" || std::ranges::none_of(words, is_of_compose))
    return "";
  return "\nhint: `stack` takes a Compose file with -c, and the project's name as an argument. "
         "`swarmctl compose` takes -f and -p";
}

std::vector<FlagSpec> UnshadowedFlags(std::vector<FlagSpec> global,
                                      const std::vector<FlagSpec>& own) {
  std::erase_if(global, [&own](const FlagSpec& flag) {
    return std::ranges::contains(own, flag.name, &FlagSpec::name);
  });
  for (FlagSpec& flag : global) {
    if (std::ranges::contains(own, flag.shorthand, &FlagSpec::shorthand)) flag.shorthand = 0;
  }
  return global;
}

}  // namespace swarm::ctl
