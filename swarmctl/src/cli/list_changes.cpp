#include "cli/list_changes.h"

#include <algorithm>

#include "output/words.h"

namespace swarm::ctl {
namespace {

Status NotThere(const ListChange& change, const std::string& text) {
  return {Code::kInvalidArgument, "there is no " + change.what + " " + text + " to remove"};
}

std::vector<FlagSpec> ChangeFlags(const std::string& name, const std::string& what, FlagKind kind,
                                  const std::string& form) {
  return {{name + "-add", 0, kind, "", "Add or replace " + what + form},
          {name + "-rm", 0, FlagKind::kStrings, "", "Remove " + what}};
}

}  // namespace

std::vector<FlagSpec> PairChangeFlags(const std::string& name, const std::string& what) {
  return ChangeFlags(name, what, FlagKind::kPairs, " (key=value)");
}

std::vector<FlagSpec> TextChangeFlags(const std::string& name, const std::string& what) {
  return ChangeFlags(name, what, FlagKind::kStrings, "");
}

bool ReplacesList(const Flags& flags, const std::string& name) {
  return flags.Given(name) && (flags.Bool("replace-lists") || flags.Strings(name).empty());
}

ListChange ChangeOf(const Flags& flags, const std::string& name) {
  return {name, flags.Strings(name + "-rm"), flags.Strings(name + "-add")};
}

Status ChangePairs(const ListChange& change,
                   google::protobuf::Map<std::string, std::string>* pairs) {
  for (const std::string& key : change.remove) {
    if (pairs->erase(key) == 0) return NotThere(change, key);
  }
  for (const std::string& pair : change.add) {
    const auto equal = pair.find('=');
    if (equal == std::string::npos) {
      return {Code::kInvalidArgument, "--" + change.what + "-add must be key=value: " + pair};
    }
    (*pairs)[Trim(pair.substr(0, equal))] = Trim(pair.substr(equal + 1));
  }
  return Status::Ok();
}

Status ChangeTexts(const ListChange& change, google::protobuf::RepeatedPtrField<std::string>* texts,
                   char end_of_name) {
  const auto has_name = [end_of_name](const std::string& name) {
    return [=](const std::string& text) {
      return text == name ||
             (end_of_name != '\0' && text.substr(0, text.find(end_of_name)) == name);
    };
  };
  for (const std::string& name : change.remove) {
    const auto end = std::remove_if(texts->begin(), texts->end(), has_name(name));
    if (end == texts->end()) return NotThere(change, name);
    texts->erase(end, texts->end());
  }
  for (const std::string& text : change.add) {
    const std::string name = end_of_name == '\0' ? text : text.substr(0, text.find(end_of_name));
    const auto same = std::find_if(texts->begin(), texts->end(), has_name(name));
    if (same == texts->end()) {
      *texts->Add() = text;
    } else {
      *same = text;
    }
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
