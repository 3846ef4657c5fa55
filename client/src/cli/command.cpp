#include "cli/command.h"

#include <algorithm>
#include <map>
#include <set>

#include "cli/examples.h"
#include "gotext/gotext.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

bool TakesValue(const std::string& argument, const std::vector<FlagSpec>& global,
                const Command& command) {
  if (argument.find('=') != std::string::npos) return false;
  const auto needs = [&argument](const FlagSpec& spec) {
    if (spec.kind == FlagKind::kBool) return false;
    return argument == "--" + spec.name ||
           (spec.shorthand != 0 && argument == std::string("-") + spec.shorthand);
  };
  return std::any_of(global.begin(), global.end(), needs) ||
         std::any_of(command.flags.begin(), command.flags.end(), needs);
}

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

// The commands for a word that users know from Compose, kubectl or apt. They are written as they
// are typed after `path`, unless they belong to another group.
std::vector<std::string> Equivalents(const std::vector<const Command*>& path,
                                     std::string_view word) {
  static const std::map<std::string_view, std::vector<std::string>> kEquivalents = {
      {"apply", {"stack deploy"}},
      {"compose", {"stack"}},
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

const Command* Child(const Command& parent, std::string_view name) {
  for (const Command& child : parent.children) {
    const auto& aliases = child.aliases;
    if (child.name == name || std::find(aliases.begin(), aliases.end(), name) != aliases.end()) {
      return &child;
    }
  }
  return nullptr;
}

Command& GroupOf(Command& parent, std::string_view name) {
  return *std::ranges::find(parent.children, name, &Command::name);
}

void AddCommand(Command& parent, Command child, const std::string& section) {
  if (!section.empty()) {
    auto found =
        std::ranges::find(parent.sections, section, [](const auto& one) { return one.first; });
    if (found == parent.sections.end()) found = parent.sections.insert(found, {section, {}});
    found->second.push_back(child.name);
  }
  const auto next = std::ranges::find_if(
      parent.children, [&child](const Command& other) { return other.name > child.name; });
  parent.children.insert(next, std::move(child));
}

Result<std::string> Invocation::OneArgument(std::string_view missing, std::string_view too_many) {
  if (arguments.empty()) return Misused(std::string(missing));
  if (arguments.size() > 1) return Misused(std::string(too_many));
  return arguments[0];
}

Status Invocation::ForEach(const std::string& missing,
                           const std::function<Status(const std::string& argument)>& change) {
  if (arguments.empty()) return Misused(missing);
  for (const std::string& argument : arguments) {
    Status status = change(argument);
    const bool nobody_answers =
        status.code() == Code::kUnavailable || status.code() == Code::kDeadlineExceeded;
    if (nobody_answers || status.code() == Code::kCancelled || show_usage) return status;
    if (!status.ok()) Complain(std::move(status));
  }
  return Status::Ok();
}

std::size_t Invocation::Width() const {
  if (flags.Bool("no-trunc") || !environment.output_columns) return 0;
  return static_cast<std::size_t>(environment.output_columns());
}

void Invocation::Flush() {
  if (!environment.show) return;
  environment.show(out.Take(), err.Take());
}

Status Invocation::NoArguments(std::string_view command) {
  if (arguments.empty()) return Status::Ok();
  return Misused(std::string(command) + " command takes no arguments");
}

std::vector<std::string>::const_iterator FirstWord(const Command& command,
                                                   const std::vector<std::string>& arguments,
                                                   const std::vector<FlagSpec>& global) {
  for (auto it = arguments.begin(); it != arguments.end(); ++it) {
    if (*it == "--") break;
    if (it->size() < 2 || (*it)[0] != '-') return it;
    if (TakesValue(*it, global, command) && ++it == arguments.end()) break;
  }
  return arguments.end();
}

std::vector<const Command*> FindCommand(const Command& root, std::vector<std::string>& arguments,
                                        const std::vector<FlagSpec>& global) {
  std::vector<const Command*> path{&root};
  for (;;) {
    const auto word = FirstWord(*path.back(), arguments, global);
    const Command* child = word == arguments.end() ? nullptr : Child(*path.back(), *word);
    if (!child) return path;
    path.push_back(child);
    arguments.erase(word);
  }
}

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
