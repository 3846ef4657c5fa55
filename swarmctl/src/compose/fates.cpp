#include "compose/fates.h"

#include <string>

#include "compose/schema.h"

namespace swarm::ctl::compose {
namespace {

bool AsksForSomething(const Node& value, const Key& key) {
  if (value.kind == Kind::kScalar) return !value.scalar.empty() && value.scalar != key.neutral;
  return !value.items.empty() || !value.entries.empty();
}

// `prefix` is the map's path, with a trailing dot.
Status VisitKeys(Node* map, const Schema& schema, const std::string& prefix) {
  for (Entry& entry : map->entries) {
    const Schema* key = schema.Find(entry.key);
    if (!key) continue;
    const std::string what = prefix + entry.key;
    if (key->fate == Fate::kRefused && AsksForSomething(entry.value, *key)) {
      return ErrorAt(entry.place,
                     std::string(what).append(" cannot work in a swarm: ").append(key->reason));
    }
    if (key->shape == Shape::kOptions) {
      for (Entry& option : entry.value.entries) {
        if (option.value.kind == Kind::kNull) option.value = TextNode("", option.place);
      }
    } else if (key->shape == Shape::kMap) {
      SWARM_RETURN_IF_ERROR(VisitKeys(&entry.value, *key, what + "."));
    } else if (!key->keys.empty()) {
      for (Node& item : entry.value.items) {
        SWARM_RETURN_IF_ERROR(VisitKeys(&item, *key, what + "."));
      }
      for (Entry& named : entry.value.entries) {
        SWARM_RETURN_IF_ERROR(VisitKeys(&named.value, *key, what + "." + named.key + "."));
      }
    }
  }
  return Status::Ok();
}

}  // namespace

Status RefuseUnsupportedKeys(Node* root) { return VisitKeys(root, FileSchema(), ""); }

}  // namespace swarm::ctl::compose
