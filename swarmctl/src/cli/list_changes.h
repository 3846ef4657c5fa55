// Flags that change a part of a list: --env-add NAME=value, --env-rm NAME and so on.
#pragma once

#include <google/protobuf/map.h>
#include <google/protobuf/repeated_ptr_field.h>

#include <string>
#include <vector>

#include "cli/flags.h"
#include "swarm/status.h"

namespace swarm::ctl {

// Both functions return the flags --NAME-add and --NAME-rm. `what` is for the help: "a label".
std::vector<FlagSpec> PairChangeFlags(const std::string& name, const std::string& what);
std::vector<FlagSpec> TextChangeFlags(const std::string& name, const std::string& what);

// Whether the flag `name` is to replace its whole list: with --replace-lists, or if it is empty.
bool ReplacesList(const Flags& flags, const std::string& name);

struct ListChange {
  std::string what;  // the name of an item in flags and messages, such as "label"
  std::vector<std::string> remove;
  std::vector<std::string> add;

  bool any() const { return !remove.empty() || !add.empty(); }
};
// Returns the values of --NAME-add and --NAME-rm.
ListChange ChangeOf(const Flags& flags, const std::string& name);

// Applies `change` to `pairs`: first the removals, then the additions. Returns InvalidArgument if a
// key to remove is missing.
Status ChangePairs(const ListChange& change,
                   google::protobuf::Map<std::string, std::string>* pairs);
// Like ChangePairs, for a list. If `end_of_name` is set, an entry is identified by its text before
// that character, such as the '=' of NAME=value.
Status ChangeTexts(const ListChange& change, google::protobuf::RepeatedPtrField<std::string>* texts,
                   char end_of_name = '\0');

}  // namespace swarm::ctl
