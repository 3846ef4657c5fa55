#include "cli/completion.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include "cli/flags.h"
#include "output/words.h"
#include "storage/local_volumes.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;

// Longer, and the user has typed on.
constexpr Duration kPatience = 2s;
constexpr std::string_view kFiles = ":files\n";

struct Candidate {
  std::string word;
  std::string description;
};
using Candidates = std::vector<Candidate>;

template <class Request, class Response, class List, class Name>
Candidates Names(Client& client, UnaryMethod<Request, Response> method, List list, Name name) {
  Candidates out;
  const auto found = client.Call(method, Request());
  if (!found.ok()) return out;
  for (const auto& object : list(*found)) out.push_back({name(object), object.id()});
  return out;
}

// "web.1", which only the task that is meant to run there is known by.
std::string NameOfPlace(const pb::Task& task) {
  if (task.desired_state() > pb::COMPLETE) return task.id();
  return task.service_annotations().name() + "." +
         (task.slot() != 0 ? std::to_string(task.slot()) : task.node_id());
}

Candidates WithLocalVolumes(Client& client, Candidates out) {
  const auto found = ListLocalVolumes(client, {});
  if (!found.ok()) return out;
  for (const LocalVolume& copy : found->volumes()) out.push_back({copy.volume().name(), "local"});
  return out;
}

Candidates Objects(Client& client, Completes kind) {
  const auto named = [](const auto& object) { return object.spec().annotations().name(); };
  switch (kind) {
    case Completes::kNodes:
      return Names(
          client, pb::Control::kListNodes, [](const auto& r) { return r.nodes(); },
          [](const pb::Node& node) { return node.description().hostname(); });
    case Completes::kServices:
      return Names(
          client, pb::Control::kListServices, [](const auto& r) { return r.services(); }, named);
    case Completes::kTasks:
      return Names(
          client, pb::Control::kListTasks, [](const auto& r) { return r.tasks(); }, NameOfPlace);
    case Completes::kClusters:
      return Names(
          client, pb::Control::kListClusters, [](const auto& r) { return r.clusters(); }, named);
    case Completes::kNetworks:
      return Names(
          client, pb::Control::kListNetworks, [](const auto& r) { return r.networks(); }, named);
    case Completes::kSecrets:
      return Names(
          client, pb::Control::kListSecrets, [](const auto& r) { return r.secrets(); }, named);
    case Completes::kConfigs:
      return Names(
          client, pb::Control::kListConfigs, [](const auto& r) { return r.configs(); }, named);
    case Completes::kVolumes:
      return WithLocalVolumes(client, Objects(client, Completes::kClusterVolumes));
    case Completes::kLocalVolumes:
      return WithLocalVolumes(client, {});
    case Completes::kClusterVolumes:
      return Names(
          client, pb::Control::kListVolumes, [](const auto& r) { return r.volumes(); }, named);
    case Completes::kRoles:
      return {{"manager", ""}, {"worker", ""}};
    default:
      break;
  }
  return {};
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
    command_ = FindCommand(root, rest, flags_).back();
    const bool second =
        command_->completes_second && FirstWord(*command_, rest, flags_) != rest.end();
    listed_ = command_->list_arguments && !second;
    argument_ = second ? *command_->completes_second : command_->completes;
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
    if (flag.choices.empty()) candidates = Ask(flag.completes);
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
    return Objects(client, kind);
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
  const Command* command_ = nullptr;
  Completes argument_ = Completes::kNothing;
  bool listed_ = false;  // the command lists the candidates itself
};

}  // namespace

std::string CompleteWords(const Command& root, const std::vector<FlagSpec>& global,
                          std::vector<std::string> words, const Environment& environment) {
  return Line(root, global, std::move(words), environment).Complete();
}

}  // namespace swarm::ctl
