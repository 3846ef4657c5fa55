#include "cli/completion.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <optional>

#include "cli/candidates.h"
#include "cli/flags.h"
#include "cli/help.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

// Longer, and the user has typed on.
constexpr Duration kPatience = 2s;
constexpr std::string_view kFiles = ":files\n";

// A command or a flag that does not say what completes it gets what its usage or its name stands
// for everywhere in swarmctl.
Completes UsualCompletion(std::string_view placeholder) {
  static const std::map<std::string_view, Completes> kUsual = {
      {"context", Completes::kContexts}, {"domain", Completes::kDomains},
      {"image", Completes::kImages},     {"project-name", Completes::kStacks},
      {"release", Completes::kReleases}, {"service", Completes::kServices},
      {"stack", Completes::kStacks}};
  const auto found = kUsual.find(placeholder);
  return found == kUsual.end() ? Completes::kNothing : found->second;
}

// What completes the argument at `index`. In a usage such as "[stack] [release]" or "<stack...>",
// the last word stands for further arguments too if it has dots.
Completes ArgumentCompletion(const Command& command, std::size_t index) {
  if (index > 0 && command.completes_second) return *command.completes_second;
  if (index > 0 && index >= command.words_before_command) return Completes::kNothing;
  if (command.completes != Completes::kNothing) return command.completes;
  const std::vector<std::string> words = base::SplitNonEmpty(command.arguments, " ");
  if (words.empty() || (index >= words.size() && !words.back().contains("...")))
    return Completes::kNothing;
  std::string word = ToLower(words[std::min(index, words.size() - 1)]);
  std::erase_if(word, [](char c) { return std::string_view("[]<>.").contains(c); });
  return UsualCompletion(word);
}

// One line to complete.
class Line {
 public:
  Line(const Command& root, std::vector<FlagSpec> global, std::vector<std::string> words,
       const Environment& environment)
      : words_(std::move(words)), environment_(environment), flags_(std::move(global)) {
    if (words_.empty()) words_.emplace_back();
    last_ = words_.back();
    words_.pop_back();
    auto rest = words_;
    const std::vector<const Command*> path = FindCommand(root, rest, flags_);
    command_ = path.back();
    in_compose_ = path.size() > 1 && path[1]->name == "compose";
    if (path.size() > 2 && !path[1]->flags.empty()) TakeGroupFlags(*path[1], &rest);
    flags_ = UnshadowedFlags(flags_, command_->flags);
    for (auto word = FirstWord(*command_, rest, flags_); word != rest.end();
         word = FirstWord(*command_, rest, flags_)) {
      arguments_.push_back(*word);
      rest.erase(rest.cbegin(), word + 1);
    }
    listed_ = command_->list_arguments && (arguments_.empty() || !command_->completes_second);
    argument_ = ArgumentCompletion(*command_, arguments_.size());
    flags_.insert(flags_.end(), command_->flags.begin(), command_->flags.end());
    flags_.push_back({"help", 'h', FlagKind::kBool, "", "Help for " + command_->name});
  }

  std::string Complete() {
    if (const FlagSpec* flag = PendingFlag()) return Values(*flag, "", last_);
    if (last_.starts_with("--") && last_.find('=') != std::string::npos) return AfterEqual();
    if (last_.starts_with("-")) return FlagNames();
    if (!command_->children.empty()) return Children();
    if (argument_ == Completes::kFiles) return std::string(kFiles);
    if (listed_) return Print(Listed(), "", last_);
    return Print(Ask(argument_), "", last_);
  }

 private:
  // Takes the words before the group's child out of `rest`, and keeps what they say of the project.
  void TakeGroupFlags(const Command& group, std::vector<std::string>* rest) {
    std::vector<std::string> words = words_;
    words.erase(FirstWord(Command(), words, flags_));
    const auto count = FirstWord(group, words, flags_) - words.cbegin();
    words.resize(static_cast<std::size_t>(count));
    rest->erase(rest->begin(), rest->begin() + count);
    group_flags_ = Flags(flags_);
    group_flags_.Shadow(group.flags);
    // The flags before a mistake still count.
    (void)group_flags_.Parse(words);
    flags_.append_range(group.flags);
  }

  const FlagSpec* Find(const std::string& word) const {
    const auto found = std::find_if(flags_.begin(), flags_.end(), [&word](const FlagSpec& f) {
      return word == "--" + f.name || (f.shorthand && word == std::string("-") + f.shorthand);
    });
    return found == flags_.end() ? nullptr : &*found;
  }

  // The flag before the word, when the word is its value.
  const FlagSpec* PendingFlag() const {
    if (words_.empty()) return nullptr;
    const FlagSpec* flag = Find(words_.back());
    return flag && flag->kind != FlagKind::kBool ? flag : nullptr;
  }

  std::string AfterEqual() {
    const auto equal = last_.find('=');
    const FlagSpec* flag = Find(last_.substr(0, equal));
    return flag ? Values(*flag, last_.substr(0, equal + 1), last_.substr(equal + 1)) : "";
  }

  std::string Values(const FlagSpec& flag, const std::string& before, const std::string& start) {
    if (flag.completes == Completes::kFiles) return std::string(kFiles);
    Candidates candidates;
    for (const std::string& choice : flag.choices) candidates.push_back({choice, ""});
    if (flag.choices.empty())
      candidates =
          Ask(flag.completes == Completes::kNothing ? UsualCompletion(flag.name) : flag.completes);
    return Print(candidates, before, start);
  }

  std::string FlagNames() const {
    Candidates candidates;
    for (const FlagSpec& flag : flags_) candidates.push_back({"--" + flag.name, flag.help});
    return Print(candidates, "", last_);
  }

  std::string Children() const {
    Candidates candidates;
    for (const Command& child : command_->children) {
      candidates.push_back({child.name, child.summary});
    }
    return Print(candidates, "", last_);
  }

  static std::string Print(Candidates candidates, const std::string& before,
                           const std::string& start) {
    std::stable_sort(candidates.begin(), candidates.end(),
                     [](const Candidate& a, const Candidate& b) { return a.word < b.word; });
    std::string out;
    std::string previous;
    for (const Candidate& candidate : candidates) {
      if (candidate.word.empty() || !candidate.word.starts_with(start)) continue;
      // A line end in a name would make another candidate.
      if (candidate.word == previous || Escaped(candidate.word) != candidate.word) continue;
      previous = candidate.word;
      out += before + candidate.word;
      if (!candidate.description.empty()) out += "\t" + candidate.description;
      out += "\n";
    }
    return out;
  }

  Client Connect() const {
    return {[this] { return environment_.connect(environment_.default_socket); },
            {.timeout = kPatience, .clock = environment_.steady}};
  }

  Candidates Ask(Completes kind) const {
    Client client = Connect();
    // Standard input is the terminal, and so must not be read for "-f -".
    Environment environment = environment_;
    environment.read = [this](const std::string& path) -> Result<std::string> {
      return path.empty() ? Result<std::string>(std::string()) : environment_.read(path);
    };
    Invocation run(client, environment, group_flags_, arguments_);
    return CandidatesOf(
        run, in_compose_ && kind == Completes::kServices ? Completes::kProjectServices : kind);
  }

  Candidates Listed() const {
    Client client = Connect();
    Invocation run(client, environment_, Flags({}), {});
    Candidates out;
    for (std::string& word : command_->list_arguments(run)) {
      // A shell puts the word on the line without quotes.
      const auto plain = [](unsigned char c) {
        return std::isalnum(c) != 0 ||
               std::string_view("_.:/@=-").find(static_cast<char>(c)) != std::string_view::npos;
      };
      if (std::ranges::all_of(word, plain) && word.find_first_of("-:") != 0)
        out.push_back({std::move(word), ""});
    }
    return out;
  }

  std::vector<std::string> words_;  // before the one to complete
  std::string last_;
  const Environment& environment_;
  std::vector<FlagSpec> flags_;
  Flags group_flags_{std::vector<FlagSpec>()};
  std::vector<std::string> arguments_;  // the finished ones
  const Command* command_ = nullptr;
  bool in_compose_ = false;
  Completes argument_ = Completes::kNothing;
  bool listed_ = false;  // the command lists the candidates itself
};

}  // namespace

std::string CompleteWords(const Command& root, const std::vector<FlagSpec>& global,
                          std::vector<std::string> words, const Environment& environment) {
  return Line(root, global, std::move(words), environment).Complete();
}

}  // namespace swarm::ctl
