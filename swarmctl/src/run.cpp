#include "run.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "access/remote.h"
#include "cli/command.h"
#include "cli/completion.h"
#include "cli/errors.h"
#include "cli/help.h"
#include "cli/registration.h"
#include "compose_commands/group.h"
#include "contexts/contexts.h"
#include "described/commands.h"
#include "manager/adapter.h"
#include "output/words.h"
#include "output/wrap.h"
#include "stacks/short_names.h"

namespace swarm::ctl {
namespace {

// Clocks count nanoseconds in 64 bits, so a deadline cannot be much later.
constexpr Duration kMaxTimeout = std::chrono::years(100);

constexpr const char* kAboutConnecting =
    "\nCommands go to the current context. Without a context, they go to this machine's swarmd, "
    "or\n"
    "to the socket in SWARM_SOCKET. For a Docker Engine in swarm mode, that socket is\n"
    "/var/run/docker/swarm/control.sock.\n"
    "Refer to an object by its name, its ID, or at least the first four characters of its ID.\n";

std::size_t WidthOf(const std::function<int()>& columns) {
  return columns ? static_cast<std::size_t>(columns()) : 0;
}

std::string Explained(const Status& status, const std::string& socket) {
  const auto remote = RemoteErrorText(status, socket);
  return remote ? *remote : ErrorText(status, socket);
}

// One run from beginning to end.
class Session {
 public:
  Session(std::vector<std::string> arguments, const Environment& environment)
      : environment_(environment),
        global_(GlobalFlags(environment)),
        root_(CompiledCommands(environment.program)),
        arguments_(std::move(arguments)) {}

  Outcome Run() {
    if (!arguments_.empty() && arguments_[0] == kCompleteCommand) return Complete();
    if (arguments_.size() == 1 && arguments_[0] == "--version") arguments_ = {"version"};
    const Status looked_up = AddDescribedCommands();
    if (looked_up.code() == Code::kUnavailable) return Fail(looked_up.message(), false);
    const std::size_t leading = WordsBeforeChild();
    path_ = FindCommand(root_, arguments_, global_);
    const bool only_help = path_.size() > 1 && path_[1]->name == "help";
    if (only_help) path_ = FindCommand(root_, arguments_, global_);
    if (!path_.back()->run) {
      const auto word = FirstWord(*path_.back(), arguments_, global_);
      if (word != arguments_.end())
        return Fail(UnknownCommandText(path_, *word, WhyUnknown(looked_up)), true);
    }
    if (only_help) return Help();
    std::vector<FlagSpec> specs = global_;
    specs.push_back({"help", 'h', FlagKind::kBool, "", ""});
    Flags flags(std::move(specs));
    const std::vector<std::string> typed = arguments_;
    const Status bad = ParseFlags(leading, &flags);
    if (!bad.ok()) return Fail(bad.message() + ComposeFlagHint(path_, typed), true);
    if (flags.Given("help") && flags.Bool("help")) return Help();
    if (!path_.back()->run) return Help();
    for (const std::string& argument : arguments_) {
      if (const Status bad = CheckText(argument); !bad.ok()) return Fail(bad.message(), false);
    }
    if (const Status blank = CheckNames(flags); !blank.ok()) return Fail(blank.message(), true);
    if (flags.Time("timeout") > kMaxTimeout) {
      return Fail("--timeout is longer than 100 years: " + flags.String("timeout") +
                      "\nhint: leave it out to wait without a limit",
                  false);
    }
    return Execute(std::move(flags));
  }

 private:
  // Counts the arguments that precede the child of a top-level group, apart from the group's name.
  std::size_t WordsBeforeChild() const {
    std::vector<std::string> words = arguments_;
    const auto first = FirstWord(root_, words, global_);
    const Command* group = first == words.end() ? nullptr : Child(root_, *first);
    if (group == nullptr) return 0;
    words.erase(first);
    return static_cast<std::size_t>(FirstWord(*group, words, global_) - words.cbegin());
  }

  Status ParseFlags(std::size_t leading, Flags* flags) {
    if (path_.size() > 2 && !path_[1]->flags.empty()) {
      const auto end = arguments_.begin() + static_cast<std::ptrdiff_t>(leading);
      std::vector<std::string> before(arguments_.begin(), end);
      arguments_.erase(arguments_.begin(), end);
      flags->Shadow(path_[1]->flags);
      SWARM_RETURN_IF_ERROR(flags->Parse(before));
    }
    flags->Shadow(path_.back()->flags);
    return flags->Parse(arguments_, path_.back()->words_before_command);
  }

  Outcome Help() const {
    const std::string text = HelpText(path_, global_) + (path_.size() == 1 ? kAboutConnecting : "");
    return {0, WrappedHelp(text, WidthOf(environment_.output_columns)), warnings_};
  }

  // Commands that pass on a container's standard error must not change it.
  std::string WrappedStandardError(std::string_view text) const {
    const std::string& command = path_.back()->name;
    if (command == "exec" || command == "logs" || command == "run") return std::string(text);
    return WrappedNotices(text, WidthOf(environment_.columns));
  }

  std::string WhyUnknown(const Status& looked_up) const {
    if (path_.size() > 1) return "";
    return (looked_up.ok() ? "" : "\n" + looked_up.message()) +
           (warnings_.empty() ? "" : "\n" + Trim(warnings_));
  }

  // The first word of `words` that is not `help`. Empty if there is none.
  std::string CommandWord(std::vector<std::string> words) const {
    std::erase(words, "help");
    const auto word = FirstWord(root_, words, global_);
    return word == words.end() ? "" : *word;
  }

  // Adds as many as the line needs. An error says why a command of a plugin may be missing.
  // Unavailable: it is known to exist, but the cluster does not answer.
  Status AddDescribedCommands() {
    const std::string word = CommandWord(arguments_);
    const Command* compiled = Child(root_, word);
    if (compiled != nullptr && !compiled->described) return Status::Ok();
    described::AddShippedCommands(root_);
    if (Child(root_, word) != nullptr) return Status::Ok();
    std::vector<std::string> words = arguments_;
    words.emplace_back();
    Flags flags = GlobalFlagsIn(words);
    const auto check = ApplyContext(environment_, &flags);
    SWARM_RETURN_IF_ERROR(check.status());
    const std::string socket = flags.String("socket");
    Command cached = root_;
    described::AddClusterCommands(cached, described::CachedDescriptions(environment_, socket));
    const bool known = Child(cached, word) != nullptr;
    const auto has = [&words](const char* one) { return std::ranges::count(words, one) > 0; };
    if (word.empty() ? !has("help") : known && (has("--help") || has("-h"))) {
      root_ = std::move(cached);
      return Status::Ok();
    }

    // A typing error must not wait for an election.
    ClientOptions options = Options(flags);
    if (!known && !options.timeout) options.timeout = std::chrono::seconds(5);
    const Status fetched = Fetch(Connected(flags, *check, options.timeout, !word.empty()), options);
    if (fetched.ok())
      return warnings_.empty() ? Bad("hint: if this command belongs to a plugin, the leader lacks "
                                     "that plugin: see `swarmctl plugin ls --cluster`")
                               : Status::Ok();
    if (IsLacking(fetched) && (known || flags.Given("socket")))
      return Bad("commands of plugins need swarmd on this manager and on the leader");
    if (known) return {Code::kUnavailable, Explained(fetched, socket)};
    if (!flags.Given("socket")) return Status::Ok();
    return Bad("cannot ask the cluster for the commands of its plugins: " +
               Explained(fetched, socket));
  }

  Status Fetch(const Environment& environment, const ClientOptions& options) {
    Client client([&environment] { return environment.connect(environment.default_socket); },
                  options);
    SWARM_ASSIGN_OR_RETURN(
        const std::string descriptions,
        described::FetchDescriptions(client, environment, environment.default_socket));
    for (const std::string& why : described::AddClusterCommands(root_, descriptions))
      warnings_ += "Warning: " + Escaped(why) + "\n";
    return Status::Ok();
  }

  // A blank argument is mostly a script's variable that is not set. As a prefix or a filter, it
  // would match every object. Only the words of a container's command are no names.
  Status CheckNames(const Flags& flags) const {
    const std::size_t names =
        flags.Given("image") ? 0 : std::max(path_.back()->words_before_command, 1UZ);
    for (std::size_t i = 0; i < std::min(names, arguments_.size()); ++i) {
      SWARM_RETURN_IF_ERROR(CheckNotBlank("argument " + std::to_string(i + 1), arguments_[i]));
    }
    return Status::Ok();
  }

  // The line has flags of a command that is not known yet, so each word is tried by itself. The
  // last word is unfinished.
  Flags GlobalFlagsIn(const std::vector<std::string>& words) const {
    Flags flags(global_);
    for (auto word = words.begin(); words.end() - word > 1 && *word != "--"; ++word) {
      std::vector<std::string> alone = {*word};
      std::vector<std::string> with_value = {word[0], word[1]};
      if (!flags.Parse(alone).ok() && words.end() - word > 2) (void)flags.Parse(with_value);
    }
    return flags;
  }

  // The environment whose default socket leads to the managers that `flags` name.
  Environment Connected(const Flags& flags, const CheckCluster& check,
                        std::optional<Duration> timeout, bool interactive) const {
    const SteadyTime deadline = environment_.steady() + timeout.value_or(kMaxTimeout);
    Environment environment = WithCredentials(
        environment_, flags.String("credentials"),
        {.timed_out = [this, deadline] { return environment_.steady() >= deadline; },
         .interactive = interactive},
        check);
    environment.default_socket = flags.String("socket");
    return environment;
  }

  Outcome Complete() {
    constexpr Duration kCompletionTimeout = std::chrono::seconds(2);
    const std::vector<std::string> words(arguments_.begin() + 1, arguments_.end());
    Flags flags = GlobalFlagsIn(words);
    const auto check = ApplyContext(environment_, &flags);
    Environment environment =
        Connected(flags, check.ok() ? *check : nullptr, kCompletionTimeout, false);
    if (!check.ok()) {
      environment.connect = [&check](const std::string&) -> Result<std::shared_ptr<Channel>> {
        return check.status();
      };
    }
    described::AddShippedCommands(root_);
    described::AddClusterCommands(
        root_, described::CachedDescriptions(environment, environment.default_socket));
    const std::string word = CommandWord(words);
    const auto fits = [&word](const Command& command) { return command.name.starts_with(word); };
    if (Child(root_, word) == nullptr && std::ranges::none_of(root_.children, fits))
      (void)Fetch(environment, {.timeout = kCompletionTimeout, .clock = environment.steady});
    return {0, CompleteWords(root_, global_, words, environment), ""};
  }

  Outcome Fail(const std::string& text, bool usage) const {
    std::string err =
        WrappedError("Error: " + Escaped(text, "\n\t") + "\n", WidthOf(environment_.columns));
    if (usage) err += UsageHint(path_);
    return {path_.size() > 1 ? path_[1]->failure_code.value_or(kFailure) : kFailure, "",
            std::move(err)};
  }

  ClientOptions Options(const Flags& flags) const {
    ClientOptions out;
    // Given at all counts, even as --no-resolve=false.
    out.resolve_names = !flags.Given("no-resolve");
    if (flags.Time("timeout") > Duration(0)) out.timeout = flags.Time("timeout");
    out.clock = environment_.steady;
    return out;
  }

  // ApplyContext, for the commands that a context concerns.
  Result<CheckCluster> ChooseManagers(Flags* flags) const {
    static const std::set<std::string> kOffline = {"completion", "context", "version"};
    static const std::set<std::string> kOfMachine = {"init",   "join",  "leave",
                                                     "plugin", "ready", "unlock"};
    const std::string& command = path_[1]->name;
    // With a machine as its argument, `init` makes a context.
    if (kOffline.contains(command) || (command == "init" && !arguments_.empty()))
      return CheckCluster();
    SWARM_ASSIGN_OR_RETURN(CheckCluster check, ApplyContext(environment_, flags));
    // Neither this machine nor whichever manager answers first may be taken for the one that is
    // meant.
    const std::string socket = flags->String("socket");
    const bool several = IsRemoteAddress(socket) && socket.find(',') != std::string::npos;
    const bool of_cluster = command == "plugin" && path_.size() > 2 && path_[2]->name != "ls" &&
                            path_[2]->name != "restart";
    if (kOfMachine.contains(command) && !of_cluster && (several || check)) {
      // The table of `plugin ls` has a part for the whole cluster.
      if (path_.back()->name == "ls") {
        std::vector<std::string> whole = {"--cluster"};
        const bool table = !flags->Given("format") && !flags->Given("quiet");
        if (table) SWARM_RETURN_IF_ERROR(flags->Parse(whole));
        if (flags->Bool("cluster")) return check;
      }
      return Bad(command +
                 " acts on one machine, but the selected connection is to a whole cluster\n"
                 "hint: name the machine with -s, or add --context default for this machine" +
                 (command == "init" ? "\nto install another machine, run `swarmctl init ssh://HOST`"
                                    : "\nor log in to it, and run the command there with sudo"));
    }
    return check;
  }

  Outcome Execute(Flags flags) {
    const auto check = ChooseManagers(&flags);
    if (!check.ok()) return Fail(check.status().message(), false);
    const std::string socket = flags.String("socket");
    const std::string timeout = flags.String("timeout");
    // The client knows the time that is left, since a rollback gets the timeout anew.
    const Client* timed = nullptr;
    const SshOptions ssh{.timed_out = [&timed] { return timed->TimeLeft() == Duration(0); }};
    Environment environment =
        WithCredentials(environment_, flags.String("credentials"), ssh, *check);
    if (environment.show) {
      environment.show = [this](std::string_view out, std::string_view err) {
        environment_.show(out, WrappedStandardError(err));
      };
    }
    Client client([&] { return environment.connect(socket); }, Options(flags));
    timed = &client;
    Status status = ExpandServiceFlags(client, environment, &flags);
    Invocation run(client, environment, std::move(flags), arguments_);
    if (status.ok() && path_[1]->name == kComposePlace.group) status = CheckComposeFlags(run.flags);
    if (status.ok()) status = path_.back()->run(run);
    for (const Status& complaint : run.complaints) {
      if (status.ok() && &complaint == &run.complaints.back()) {
        status = complaint;
      } else {
        run.err += "Error: " + Explained(complaint, socket) + "\n";
      }
    }
    if (status.ok()) return {run.exit_code, run.out.Take(), WrappedStandardError(run.err.Take())};
    std::string text = Explained(status, socket);
    if (status.code() == Code::kDeadlineExceeded && !timeout.empty()) {
      text += "\ntimed out after " + timeout + " (--timeout)";
    } else if (status.code() == Code::kDeadlineExceeded && client.timeout()) {
      text +=
          "\nthe default time limit has passed; give a longer one with --timeout, or 0s for none";
    }
    Outcome failed = Fail(text, run.show_usage);
    failed.out = run.out.Take();
    failed.err = WrappedStandardError(run.err.Take()) + failed.err;
    return failed;
  }

  const Environment& environment_;
  const std::vector<FlagSpec> global_;
  Command root_;
  std::string warnings_;  // about the descriptions of commands
  std::vector<std::string> arguments_;
  std::vector<const Command*> path_;
};

}  // namespace

std::vector<FlagSpec> GlobalFlags(const Environment& environment) {
  std::vector<FlagSpec> out = {
      {"socket", 's', FlagKind::kString, environment.default_socket,
       "Manager to connect to: a socket path, ssh://USER@HOST or tcp://HOST:PORT"},
      {"credentials", 0, FlagKind::kString, environment.default_credentials,
       "Folder with an access grant, for tcp:// or ssh://"},
      {"context", 0, FlagKind::kString, "",
       "Context to use instead of the current context; see `swarmctl context`"},
      {"no-resolve", 'n', FlagKind::kBool, "", "Show IDs instead of names"},
      {"timeout", 0, FlagKind::kDuration, "", "Time limit, e.g. 30s (0s = none)"}};
  out[0].completes = Completes::kFiles;
  out[1].completes = Completes::kFiles;
  out[1].may_be_empty = true;
  return out;
}

Command CompiledCommands(const std::string& program) {
  Command help{"help", {}, "[command]", "Help about any command", {}, {}, nullptr};
  Command root{program, {}, "", "Deploy and manage containers on a cluster", {}, {help}, nullptr};
  root.about =
      "To get started:\n"
      "  swarmctl init ssh://root@m1        # create a cluster on the machine m1\n"
      "  swarmctl compose up -d             # deploy the project in this folder\n"
      "  swarmctl status                    # see whether anything is wrong";
  root.sections = {
      {"Application Commands",
       {"compose", "stack", "service", "task", "image", "volume", "network", "secret", "config"}},
      {"Troubleshooting Commands",
       {"status", "top", "stats", "events", "web", "exec", "run", "cp", "port-forward"}},
      {"Cluster Commands", {"info", "cluster", "node", "engine", "access", "audit"}},
      {"Machine Commands", {"init", "join", "leave", "unlock", "ready", "plugin"}}};
  AddRegisteredCommands(root);
  return root;
}

Command RootCommand(const std::string& program) {
  Command root = CompiledCommands(program);
  described::AddShippedCommands(root);
  return root;
}

Outcome RunCtl(std::vector<std::string> arguments, const Environment& environment) {
  return Session(std::move(arguments), environment).Run();
}

}  // namespace swarm::ctl
