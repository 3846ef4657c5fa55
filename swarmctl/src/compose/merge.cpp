#include "compose/merge.h"

#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "compose/paths.h"

namespace swarm::ctl::compose {
namespace {

std::string Identity(const Node& item, const Key& key) {
  // An item with a variable that is kept has no long form.
  if (item.kind == Kind::kScalar && key.merging != Merging::kByPrefix) return Fingerprint(item);
  switch (key.merging) {
    case Merging::kByPort: {
      const std::string address = ScalarOf(item, "host_ip");
      return (address == "0.0.0.0" ? "" : address) + " " + ScalarOf(item, "published") + " " +
             ScalarOf(item, "target") + " " + ScalarOf(item, "protocol");
    }
    case Merging::kByTarget:
    case Merging::kBySecret: {
      const std::string target = ScalarOf(item, "target");
      return JoinPath(key.merging == Merging::kBySecret ? "/run/secrets" : "/",
                      target.empty() ? ScalarOf(item, "source") : target);
    }
    case Merging::kByPath:
      return ScalarOf(item, "path");
    case Merging::kByPrefix:
      return item.scalar.substr(0, item.scalar.find_first_of(":="));
    default:
      return Fingerprint(item);
  }
}

// Calls `merge(name, over, base)` for each key that both maps have, unless !reset or !override
// applies. The other entries of `over` are appended.
template <class Merge>
void MergeEntries(Node over, Node* base, const Merge& merge) {
  std::unordered_map<std::string, Entry*> added;
  for (Entry& entry : over.entries) added.emplace(entry.key, &entry);
  for (Entry& entry : base->entries) {
    const auto found = added.find(entry.key);
    if (found == added.end()) continue;
    Entry& later = *found->second;
    added.erase(found);
    if (later.value.kind == Kind::kScalar) entry.place = later.place;
    if (!later.value.tag.empty() || entry.value.kind == Kind::kNull) {
      entry.value = std::move(later.value);
    } else {
      merge(entry.key, std::move(later.value), &entry.value);
    }
  }
  for (Entry& entry : over.entries) {
    if (added.contains(entry.key)) base->entries.push_back(std::move(entry));
  }
}

bool ChangesDriver(const Node& over, const Node& base) {
  const std::string before = ScalarOf(base, "driver");
  const std::string after = ScalarOf(over, "driver");
  return !before.empty() && !after.empty() && before != after;
}

void MergeSubnets(Node over, const Schema& key, Node* base) {
  std::unordered_map<std::string, Node> earlier;
  for (Node& item : base->items) {
    std::string subnet = ScalarOf(item, "subnet");
    earlier.emplace(std::move(subnet), std::move(item));
  }
  for (Node& item : over.items) {
    auto same = earlier.extract(ScalarOf(item, "subnet"));
    if (same.empty()) continue;
    MergeMaps(std::exchange(item, {}), key, &same.mapped());
    item = std::move(same.mapped());
  }
  *base = std::move(over);
}

void RemoveResetHosts(const Node& over, Node* base) {
  std::unordered_set<std::string> reset;
  for (const Node& item : over.items) {
    if (item.tag == kResetTag) reset.insert(item.scalar);
  }
  std::erase_if(base->items, [&reset](const Node& item) {
    return reset.contains(item.scalar.substr(0, item.scalar.find('=')));
  });
}

void MergeValues(Node over, const Schema& key, Node* base) {
  if (over.kind == Kind::kScalar || key.merging == Merging::kWhole ||
      key.shape == Shape::kAnything ||
      (key.merging == Merging::kLogging && ChangesDriver(over, *base))) {
    *base = std::move(over);
  } else if (key.merging == Merging::kBySubnet) {
    MergeSubnets(std::move(over), key, base);
  } else if (over.kind == Kind::kList) {
    if (key.shape == Shape::kHosts) RemoveResetHosts(over, base);
    for (Node& item : over.items) base->items.push_back(std::move(item));
    RemoveRepeatedItems(base, key);
  } else if (key.shape == Shape::kMap) {
    MergeMaps(std::move(over), key, base);
  } else {
    MergeEntries(std::move(over), base, [&key](const std::string&, Node later, Node* earlier) {
      if (later.kind == Kind::kMap && earlier->kind == Kind::kMap) {
        MergeMaps(std::move(later), key, earlier);
      } else if (later.kind != Kind::kNull || key.shape == Shape::kVariables) {
        *earlier = std::move(later);
      }
    });
  }
}

}  // namespace

void MergeMaps(Node over, const Schema& schema, Node* base) {
  MergeEntries(std::move(over), base,
               [&schema](const std::string& name, Node later, Node* earlier) {
                 if (const Schema* key = schema.Find(name)) {
                   MergeValues(std::move(later), *key, earlier);
                 } else {
                   *earlier = std::move(later);
                 }
               });
}

void RemoveRepeatedItems(Node* list, const Schema& key) {
  if (list->items.size() < 2) return;
  std::unordered_map<std::string, std::size_t> positions;
  std::vector<Node> items;
  items.reserve(list->items.size());
  for (Node& item : list->items) {
    const auto [position, added] = positions.emplace(Identity(item, key), items.size());
    if (added) {
      items.push_back(std::move(item));
    } else {
      items[position->second] = std::move(item);
    }
  }
  list->items = std::move(items);
}

void RemoveTags(Node* node) {
  node->tag.clear();
  std::erase_if(node->entries, [](const Entry& entry) { return entry.value.tag == kResetTag; });
  std::erase_if(node->items, [](const Node& item) { return item.tag == kResetTag; });
  for (Entry& entry : node->entries) RemoveTags(&entry.value);
  for (Node& item : node->items) RemoveTags(&item);
}

}  // namespace swarm::ctl::compose
