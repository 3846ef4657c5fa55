// The tree of commands, and what a command works with while it runs.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/environment.h"
#include "cli/flags.h"
#include "manager/client.h"
#include "output/output.h"
#include "swarm/status.h"

namespace swarm::ctl {

// One run of a command.
class Invocation {
 public:
  Invocation(Client& client, const Environment& environment, Flags flags,
             std::vector<std::string> arguments)
      : client(client),
        environment(environment),
        flags(std::move(flags)),
        arguments(std::move(arguments)),
        now(environment.now()) {}

  // For a command that goes on after an error: it is shown at the end, and the command has failed.
  void Complain(Status error) { complaints.push_back(std::move(error)); }
  // Calls `change` with every argument, also after one that it fails with, as long as a manager
  // answers and the user does not interrupt. `missing`: the error if there is none.
  Status ForEach(const std::string& missing,
                 const std::function<Status(const std::string& argument)>& change);
  // Like the function above, for the arguments in another order.
  Status ForEach(const std::vector<std::string>& names, const std::string& missing,
                 const std::function<Status(const std::string& argument)>& change);
  // How many characters a line of a table may have; 0: any number.
  std::size_t Width() const;
  // The error, to be followed by the command's usage line.
  Status Misused(std::string text) {
    show_usage = true;
    return {Code::kInvalidArgument, std::move(text)};
  }
  // The only argument, or an error with one of the two texts.
  Result<std::string> OneArgument(std::string_view missing, std::string_view too_many);
  Status NoArguments(std::string_view command);
  // Adds one line to standard error.
  void Warn(std::string_view text) { err += "Warning: " + Escaped(text) + "\n"; }
  // Shows what has been printed so far.
  void Flush();
  // For a command that keeps printing until it is interrupted: from now on, it ends when the reader
  // of its output has gone. Other commands finish their work, so that none leaves half a change.
  void EndWithReader() const {
    if (environment.end_with_reader) environment.end_with_reader();
  }

  Client& client;
  const Environment& environment;
  const Flags flags;
  const std::vector<std::string> arguments;
  const WallTime now;
  Output out;
  Output err;
  std::vector<Status> complaints;
  bool show_usage = false;
  int exit_code = 0;  // of a command that has not failed
};

// What a compiled group adds to the commands that a .proto file of this program describes for it.
struct DescribedChildren {
  // Answers a call in place of a manager that lacks the method, or says why the call has failed.
  // May be null.
  std::function<Result<Payload>(Invocation&, std::string_view method, const Payload& request)>
      if_lacking = nullptr;
  std::string missing_argument = {};  // the error of a command with for_each
};

struct Command {
  std::string name;
  std::vector<std::string> aliases;
  std::string arguments;  // as the usage line shows them
  std::string summary;
  // The flags of a top-level group stand before the name of its child, whose own flags hide them.
  std::vector<FlagSpec> flags;
  std::vector<Command> children;
  std::function<Status(Invocation&)> run;     // null: a group
  Completes completes = Completes::kNothing;  // its arguments
  std::string about = {};                     // shown by its help, below the summary
  // No flags follow behind this many words and one more: the rest is the command of a container.
  std::size_t words_before_command = kAnyNumber;
  std::optional<Completes> completes_second = {};  // if it differs from the first argument
  // Headings of the help, each with names of children. The other children follow.
  std::vector<std::pair<std::string, std::vector<std::string>>> sections = {};
  // In place of `completes`: asks for the words that complete an argument.
  std::function<std::vector<std::string>(Invocation&)> list_arguments = nullptr;
  // Set if the group has more children, which described::AddShippedCommands adds.
  std::optional<DescribedChildren> described = {};
  // For a top-level group: the exit code with which its commands fail, if not the usual one.
  std::optional<int> failure_code = {};
};

// By name or alias. Null if there is none.
const Command* Child(const Command& parent, std::string_view name);
// The child of this name, which must exist.
Command& GroupOf(Command& parent, std::string_view name);
// Keeps the children in alphabetical order. `section` is a heading of the parent's help.
void AddCommand(Command& parent, Command child, const std::string& section = "");

// The first of `arguments` that is neither a flag nor a flag's value.
std::vector<std::string>::const_iterator FirstWord(const Command& command,
                                                   const std::vector<std::string>& arguments,
                                                   const std::vector<FlagSpec>& global);
// The path of commands that `arguments` names, taken out of them; at least the root.
std::vector<const Command*> FindCommand(const Command& root, std::vector<std::string>& arguments,
                                        const std::vector<FlagSpec>& global);

}  // namespace swarm::ctl
