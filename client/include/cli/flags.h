// Command-line flags with the notation and the error texts of Go's pflag, which SwarmKit's tools
// use: anywhere on the line, `--flag=v`, `--flag v`, `-fv`, `--` ends them.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "gotext/gotext.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::ctl {

enum class FlagKind : unsigned char {
  kBool,  // --flag or --flag=true
  kString,
  kStrings,   // each occurrence is one CSV record; an empty one gives an empty list
  kTexts,     // the same, white space around the strings kept
  kPairs,     // the same of NAME=value; see ParsePairs
  kRepeated,  // each occurrence is one value as it is
  kInt,
  kUint,
  kDuration,
};

// What a shell can complete a word with.
enum class Completes : unsigned char {
  kNothing,
  kNodes,
  kServices,
  kTasks,
  kClusters,
  kNetworks,
  kSecrets,
  kConfigs,
  kClusterVolumes,
  kLocalVolumes,
  kVolumes,          // both kinds
  kProjectServices,  // as the project's Compose files name them
  kStacks,
  kReleases,  // of the stack in the first argument, or else of the project
  kContexts,
  kGrants,
  kDomains,
  kImages,
  kRoles,
  kFiles,
};

struct FlagSpec {
  std::string name;
  char shorthand = 0;
  FlagKind kind = FlagKind::kString;
  std::string default_text;  // as help shows it; empty: the zero value, not shown
  std::string help;
  std::string group = {};  // the heading in the help; empty: "Flags"
  std::vector<std::string> choices = {};
  Completes completes = Completes::kNothing;
  std::vector<std::string> aliases = {};  // other names, which help does not show
  // An empty value clears what the flag sets. Without this it is an error, but for kTexts and
  // kPairs.
  bool may_be_empty = false;
  // The name by which code asks for the value, if that is not `name`. So two commands can spell one
  // flag differently, and a command's own flag can have the name of a global flag.
  std::string key = {};
  // The letter means this flag only before a number or "all", and otherwise the flag that it hides.
  bool shorthand_needs_count = false;
};

// Sets `may_be_empty` of the named flags.
void AllowEmpty(std::initializer_list<std::string_view> names, std::vector<FlagSpec>* specs);

inline constexpr std::size_t kAnyNumber = static_cast<std::size_t>(-1);

class Flags {
 public:
  explicit Flags(std::vector<FlagSpec> specs);

  // Takes the flags out of `arguments` and leaves what is no flag; also everything behind the first
  // `words` words and one more.
  Status Parse(std::vector<std::string>& arguments, std::size_t words = kAnyNumber);

  // Adds flags, which hide the present flags of the same name or letter from later calls of Parse.
  void Shadow(const std::vector<FlagSpec>& specs);
  // Takes over the values that `other` has for these flags.
  void Inherit(const Flags& other, const std::vector<FlagSpec>& specs);

  // Gives a flag the value that a context has for it.
  Status Imply(const std::string& name, const std::string& value) {
    std::vector<std::string> words = {"--" + name + "=" + value};
    implied_.insert(name);
    return Parse(words);
  }

  // Whether the flag was given or implied.
  bool Given(std::string_view name) const;
  bool Typed(std::string_view name) const { return Given(name) && !implied_.contains(name); }
  bool Bool(std::string_view name) const;
  std::string String(std::string_view name) const;
  std::vector<std::string> Strings(std::string_view name) const;
  std::int64_t Int(std::string_view name) const;
  std::uint64_t Uint(std::string_view name) const;
  Duration Time(std::string_view name) const;

  const std::vector<FlagSpec>& specs() const { return specs_; }

 private:
  struct Value {
    std::string text;
    std::vector<std::string> list;
    std::int64_t number = 0;  // also nanoseconds, and the bits of kUint
  };
  const FlagSpec* Find(std::string_view name) const;
  const FlagSpec* Find(char shorthand) const;
  Status Set(const FlagSpec& spec, const std::string& text);
  // "did you mean --x?" on a line of its own, or nothing.
  std::string Nearest(std::string_view name) const;
  Status ParseLong(const std::vector<std::string>& arguments, std::size_t& at);
  Status ParseShort(const std::vector<std::string>& arguments, std::size_t& at);

  std::vector<FlagSpec> specs_;
  std::map<std::string, Value, std::less<>> given_;
  std::set<std::string, std::less<>> implied_;
};

using gotext::ParseCsv;

// An error when a manager could not keep it.
Status CheckText(const std::string& text);
// For names, ids and filters. `what`: the subject of the error, such as "argument 1".
Status CheckNotBlank(const std::string& what, std::string_view text);

// Numbers as Go's strconv reads them, with its texts: `strconv.ParseUint: parsing "-1": invalid
// syntax`. Base 0 also knows 0x, 0o and 0b.
Result<std::uint64_t> ParseUint(std::string_view text, int base, int bits);
Result<std::int64_t> ParseInt(std::string_view text, int base, int bits);

// The help lines, one a flag: a block for each group, the blocks in the order of `specs`, their
// lines in alphabetical order. `title` heads the flags of no group, which come first.
std::string FormatFlags(std::vector<FlagSpec> specs, const std::string& title);

}  // namespace swarm::ctl
