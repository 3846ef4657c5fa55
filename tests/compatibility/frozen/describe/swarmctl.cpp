// Prints the commands and flags of swarmctl, and the keys of Compose files.
#include <algorithm>

#include "base/strings.h"
#include "cli/command.h"
#include "compose/schema.h"
#include "describe.h"
#include "run.h"

namespace swarm::frozen {
namespace {

const char* FlagKindName(ctl::FlagKind kind) {
  switch (kind) {
    case ctl::FlagKind::kBool:
      return "bool";
    case ctl::FlagKind::kString:
      return "string";
    case ctl::FlagKind::kStrings:
      return "strings";
    case ctl::FlagKind::kTexts:
      return "texts";
    case ctl::FlagKind::kPairs:
      return "pairs";
    case ctl::FlagKind::kRepeated:
      return "repeated";
    case ctl::FlagKind::kInt:
      return "int";
    case ctl::FlagKind::kUint:
      return "uint";
    case ctl::FlagKind::kDuration:
      return "duration";
  }
  return "";
}

void DescribeCommand(const std::string& words, const ctl::Command& command) {
  // A group may later become runnable itself, so "not a command" is not recorded.
  if (command.run || command.children.empty()) Fact(words, ": command");
  for (const std::string& alias : command.aliases) Fact(words, ": alias ", alias);
  for (const ctl::FlagSpec& flag : command.flags) {
    const std::string subject = words + " --" + flag.name + ": ";
    Fact(subject, FlagKindName(flag.kind), flag.default_text.empty() ? "" : ", default ",
         flag.default_text);
    if (flag.shorthand != 0) Fact(subject, "alias -", flag.shorthand);
    if (flag.may_be_empty) Fact(subject, "may be empty");
    for (const std::string& alias : flag.aliases) Fact(subject, "alias --", alias);
    for (const std::string& choice : flag.choices) Fact(subject, "choice ", choice);
  }
  for (const ctl::Command& child : command.children) {
    DescribeCommand(words + " " + child.name, child);
  }
}

// Prints only that a key is accepted or applied, never that it is not. A later release may thus
// accept a refused key, or apply a key that has no effect.
void DescribeKeysBelow(const std::string& prefix, const ctl::compose::Schema& parent,
                       bool applied) {
  using ctl::compose::Fate;
  for (const ctl::compose::Schema& key : parent.keys) {
    if (key.fate == Fate::kRefused) continue;
    const std::string path = prefix + std::string(key.name);
    const bool has_effect = applied && key.fate == Fate::kApplied;
    Fact(path, ": accepted");
    if (!key.keys.empty())
      RequiredKeys(path, std::ranges::count(key.keys, true, &ctl::compose::Key::required));
    if (has_effect) Fact(path, ": applied");
    for (const std::string& word : base::SplitNonEmpty(key.words, " "))
      Fact(path, ": choice ", word);
    DescribeKeysBelow(path + ".", key, has_effect);
  }
}

}  // namespace

void DescribeCommands() { DescribeCommand("swarmctl", ctl::RootCommand("swarmctl")); }

void DescribeComposeKeys() { DescribeKeysBelow("", ctl::compose::FileSchema(), true); }

}  // namespace swarm::frozen
