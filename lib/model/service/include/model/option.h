// An *option* is a label with the prefix `swarm.` on an object that users define. This header says
// what the declaration of an option contains. The declarations are in option_list.inc.
// Threading: [any].
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "swarm/runtime.h"
#include "swarm/task.h"

namespace swarm::option {

using Labels = google::protobuf::Map<std::string, std::string>;

// The kinds of object on which an option has an effect, as bits.
enum Place : std::uint8_t {
  kService = 1,
  kContainer = 2,  // the service's own label takes precedence
  kNode = 4,
  kCluster = 8,
  kPayload = 16,  // secrets and configs
  kNetwork = 32,
};

// What a deployer needs in order to set an option. Administrators may set all.
enum class Needs : std::uint8_t { kNothing, kExecPermission, kLabelPermission };

// The type of an option's value. It follows from the C++ type of the option.
enum class Type : std::uint8_t { kText, kFlag, kChoice, kCount, kTime, kNumber };

// How a plan describes the change of an option that deployments derive from the Compose file.
struct Derived {
  std::string_view compose_key = {};  // for a prefix, "{}" stands for the member
  // If these are not empty, they are shown in place of the values. "{}" stands for the new value.
  std::string_view when_set = {};
  std::string_view when_removed = {};  // also shown if the new value is "false"
  bool hidden = false;
};

struct Declaration {
  // A key that ends with a dot or a colon declares all labels with that prefix.
  std::string_view key;
  unsigned places = kService;
  std::string_view plugin = {};  // the plugin that acts on it, unless every node does
  Needs needs = Needs::kNothing;
  bool written = false;  // swarmd or swarmctl sets it for its own use
  // Nodes act on it. A task keeps the labels of its creation, so a change replaces the tasks.
  bool replaces_tasks = false;
  bool inherited = false;  // by the job that `swarmctl run` copies from the service
  // The executors that act on it, separated by spaces, or "any" if another part of the node does.
  // If this is set, its tasks run only on nodes that report the option, and with these executors.
  // A new meaning needs a new option, because earlier releases report the old one.
  std::string_view executors = {};

  // For an enumeration: the word of each enumerator after kUnset, separated by spaces.
  std::string_view choices = {};
  std::uint64_t least = 0;  // for a count
  std::uint64_t most = 0;   // for a count, or for a time in seconds
  bool may_be_empty = false;
  std::string_view by_default = {};  // empty if there is no default, or if it varies

  Derived derived = {};
  // For docs/reference/labels.md, in Markdown. Flags and choices need no example.
  std::string_view example = {};
  std::string_view sentence = {};

  Type type = Type::kText;

  bool IsPrefix() const { return key.ends_with('.') || key.ends_with(':'); }
  bool Covers(std::string_view label) const {
    return IsPrefix() ? label.starts_with(key) : label == key;
  }
  bool WorksWith(std::string_view executor) const;
  // Returns advice such as "use true or false", or "" if the value is valid.
  std::string WhyInvalid(std::string_view value) const;

  // Returns the value as it was written, valid or not, or null.
  const std::string* TextIn(const Labels& labels) const;
  // For a prefix: returns the values by the rest of their keys.
  std::map<std::string, std::string> MembersIn(const Labels& labels) const;
  // `member` completes the key of a prefix.
  void Set(Labels* labels, std::string_view value, std::string_view member = {}) const;
  // Removes the label. For a prefix, it removes that member, or else all of them.
  void Erase(Labels* labels, std::string_view member = {}) const;
};

namespace detail {
std::optional<std::uint64_t> ParseChoice(const Declaration& option, std::string_view text);
std::optional<std::uint64_t> ParseCount(const Declaration& option, std::string_view text);
std::optional<Duration> ParseTime(const Declaration& option, std::string_view text);
std::optional<double> ParseNumber(std::string_view text);
}  // namespace detail

// T is bool, an enumeration, std::uint64_t, Duration, double or std::string_view. A text borrows
// from the labels that it was read from.
template <class T>
struct Option : Declaration {
  constexpr explicit Option(const Declaration& declared) : Declaration(declared) {
    if constexpr (std::is_same_v<T, bool>) {
      type = Type::kFlag;
      choices = "true false";
    }
    if constexpr (std::is_enum_v<T>) type = Type::kChoice;
    if constexpr (std::is_same_v<T, std::uint64_t>) type = Type::kCount;
    if constexpr (std::is_same_v<T, Duration>) type = Type::kTime;
    if constexpr (std::is_same_v<T, double>) type = Type::kNumber;
  }

  // Returns nothing for an invalid value, which a Docker Engine may have stored.
  std::optional<T> Parse(std::string_view text) const {
    if constexpr (std::is_same_v<T, bool>) {
      return detail::ParseChoice(*this, text).transform([](auto index) { return index == 0; });
    } else if constexpr (std::is_enum_v<T>) {
      return detail::ParseChoice(*this, text).transform([](auto index) { return T(index + 1); });
    } else if constexpr (std::is_same_v<T, std::uint64_t>) {
      return detail::ParseCount(*this, text);
    } else if constexpr (std::is_same_v<T, Duration>) {
      return detail::ParseTime(*this, text);
    } else if constexpr (std::is_same_v<T, double>) {
      return detail::ParseNumber(text);
    } else {
      return text.empty() && !may_be_empty ? std::nullopt : std::optional<T>(text);
    }
  }

  // Reads the option of a node, the cluster, a secret or a config. For services and tasks, use
  // model/service.h.
  std::optional<T> In(const pb::Annotations& object) const {
    const std::string* text = TextIn(object.labels());
    return text != nullptr ? Parse(*text) : std::nullopt;
  }

  // Returns the declared default, or else the type's zero.
  T Default() const { return by_default.empty() ? T() : Parse(by_default).value_or(T()); }
};

}  // namespace swarm::option
