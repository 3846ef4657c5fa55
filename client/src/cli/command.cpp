#include "cli/command.h"

#include <algorithm>

#include "swarm/check.h"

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
  const auto group = std::ranges::find(parent.children, name, &Command::name);
  SWARM_CHECK(group != parent.children.end(), "a command is added to a group that exists");
  return *group;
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
  return ForEach(arguments, missing, change);
}

Status Invocation::ForEach(const std::vector<std::string>& names, const std::string& missing,
                           const std::function<Status(const std::string& argument)>& change) {
  if (names.empty()) return Misused(missing);
  for (const std::string& argument : names) {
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

}  // namespace swarm::ctl
