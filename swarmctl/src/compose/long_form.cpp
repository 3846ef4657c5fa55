#include "compose/long_form.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "compose/merge.h"
#include "compose/paths.h"
#include "compose/port_forms.h"
#include "compose/short_forms.h"
#include "compose/values.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

std::string Below(const std::string& what, const std::string& key) {
  return what.empty() ? key : what + "." + key;
}

Status UnknownKey(const Entry& entry, const Schema& schema, const std::string& what) {
  std::vector<std::string> known;
  known.reserve(schema.keys.size());
  for (const Schema& key : schema.keys) known.emplace_back(key.name);
  const auto near = NearWords(entry.key.substr(0, kMaxNameBytes), known);
  return ErrorAt(entry.place, "unknown key " + Below(what, entry.key) +
                                  (near.empty() ? "" : "; did you mean " + near[0] + "?"));
}

Status CheckName(const Entry& entry, const Schema& schema, const std::string& what) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  if (entry.key.empty() || entry.key.size() > kMaxNameBytes) {
    return ErrorAt(entry.place, "a name under " + what + " must have 1 to " +
                                    std::to_string(kMaxNameBytes) + " characters");
  }
  if (schema.name == "networks" || entry.key.find_first_not_of(kAllowed) == std::string::npos) {
    return Status::Ok();
  }
  return ErrorAt(entry.place, "a name under " + what +
                                  " may contain only letters, digits and ._-, not \"" + entry.key +
                                  "\"");
}

// Returns whether the key has no value. That is the case for null, and also for an empty text where
// a number or a word is expected, because an unset variable leaves an empty text.
bool CountsAsAbsent(const Node& node, const Key& key) {
  if (node.kind != Kind::kScalar || !node.scalar.empty()) return node.kind == Kind::kNull;
  return key.shape == Shape::kWord || key.shape == Shape::kCpus || key.shape == Shape::kMode ||
         key.shape == Shape::kNumber || key.shape == Shape::kDuration || key.shape == Shape::kSize;
}

// Replaces a node, but keeps its tag.
void Reshape(Node* node, Node shaped) {
  shaped.tag = std::move(node->tag);
  *node = std::move(shaped);
}

void WrapInList(Node* node) {
  Node list = EmptyNode(Kind::kList, node->place);
  list.tag = std::exchange(node->tag, "");
  list.items.push_back(std::move(*node));
  *node = std::move(list);
}

void WrapInMap(Node* node, std::string_view key) {
  Node map = EmptyNode(Kind::kMap, node->place);
  map.tag = std::exchange(node->tag, "");
  SetDefault(&map, key, std::move(*node));
  *node = std::move(map);
}

// Checks values against the schema and converts them to long form. Each method handles the shapes
// after which it is named. `what` is the dotted path of the key, for messages.
class LongFormConverter {
 public:
  LongFormConverter(const Scope& scope, Context* context) : scope_(scope), context_(context) {}

  Status Map(Node* map, const Schema& schema, const std::string& what) {
    if (map->kind == Kind::kScalar && !schema.short_key.empty()) WrapInMap(map, schema.short_key);
    if (map->kind == Kind::kNull) map->kind = Kind::kMap;
    if (map->kind != Kind::kMap) {
      return WrongShape(*map, what.empty() ? "a Compose file" : what, "a map");
    }
    if (schema.Find("external")) SWARM_RETURN_IF_ERROR(MoveExternalName(map, what));
    std::vector<Entry> kept;
    kept.reserve(map->entries.size());
    for (Entry& entry : map->entries) {
      const Schema* key = schema.Find(entry.key);
      if (!key && !IsExtension(entry.key)) return UnknownKey(entry, schema, what);
      if (key && CountsAsAbsent(entry.value, *key)) {
        if (entry.value.tag.empty() && key->merging != Merging::kWhole) continue;
        entry.value = EmptyNode(Kind::kNull, entry.place);
        entry.value.tag = kResetTag;
      } else if (key) {
        SWARM_RETURN_IF_ERROR(Value(&entry.value, *key, Below(what, entry.key)));
        if (key->merging != Merging::kWhole) RemoveRepeatedItems(&entry.value, *key);
      }
      kept.push_back(std::move(entry));
    }
    map->entries = std::move(kept);
    // `extends` is gone before files are merged.
    return schema.name == "extends" ? CheckRequiredKeys(*map, schema, what) : Status::Ok();
  }

  Status Value(Node* node, const Schema& key, const std::string& what) {
    switch (key.shape) {
      case Shape::kTexts:
        return Texts(node, key, what);
      case Shape::kCommand:
      case Shape::kTest:
        return Command(node, key, what);
      case Shape::kOptions:
      case Shape::kPairs:
      case Shape::kVariables:
        return Pairs(node, key, what);
      case Shape::kSshKeys:
        return SshKeys(node, key, what);
      case Shape::kHosts: {
        SWARM_ASSIGN_OR_RETURN(Node hosts, ListHosts(*node, what));
        Reshape(node, std::move(hosts));
        return context_->budget.AddValues(Measure(*node), node->place);
      }
      case Shape::kMap:
        return Map(node, key, what);
      case Shape::kMaps:
      case Shape::kPorts:
      case Shape::kMounts:
      case Shape::kDevices:
      case Shape::kGpus:
        return Maps(node, key, what);
      case Shape::kNamed:
      case Shape::kNames:
      case Shape::kDependencies:
      case Shape::kUlimits:
        return Named(node, key, what);
      case Shape::kAnything:
        return Status::Ok();
      default:
        if (KeepsVariable(*node)) return Status::Ok();
        SWARM_RETURN_IF_ERROR(CheckScalar(node, key, what, context_));
        return Path(node, key);
    }
  }

 private:
  // Whether the node, or one of its own values, has a variable that was not replaced.
  bool KeepsVariable(const Node& node) const {
    const auto has_one = [](const Entry& entry) { return entry.value.scalar.contains('$'); };
    return context_->keeps_variables &&
           (node.scalar.contains('$') || std::ranges::any_of(node.entries, has_one));
  }

  Status Resolve(Node* path) {
    if (KeepsVariable(*path)) return Status::Ok();
    const bool is_relative = !path->scalar.starts_with('/') && !path->scalar.starts_with('~');
    SWARM_RETURN_IF_ERROR(MakeAbsolute(path, scope_));
    if (is_relative) context_->relative_paths.insert(path->scalar);
    return Status::Ok();
  }

  Status Path(Node* node, const Key& key) {
    const bool context = key.path_kind == PathKind::kContext;
    if (key.path_kind == PathKind::kNone || node->kind != Kind::kScalar) return Status::Ok();
    if (context ? IsRemoteContext(node->scalar) : node->scalar.empty()) return Status::Ok();
    return Resolve(node);
  }

  static Status List(Node* node, const Key& key, const std::string& what) {
    // "-x" is probably a list item with a missing space, so do not accept it as a single item.
    if (node->kind != Kind::kList && key.or_one && !node->scalar.starts_with('-')) WrapInList(node);
    return node->kind == Kind::kList ? Status::Ok() : WrongShape(*node, what, "a list");
  }

  Status Texts(Node* node, const Key& key, const std::string& what) {
    if (node->kind == Kind::kMap) return WrongShape(*node, what, "a list");
    SWARM_RETURN_IF_ERROR(List(node, key, what));
    for (Node& item : node->items) {
      if (item.kind != Kind::kScalar) return WrongShape(item, "an item of " + what, "a string");
      item.quoted = true;
      SWARM_RETURN_IF_ERROR(Path(&item, key));
    }
    return Status::Ok();
  }

  Status Command(Node* node, const Key& key, const std::string& what) {
    if (node->kind != Kind::kScalar) return Texts(node, key, what);
    node->quoted = true;
    if (key.shape == Shape::kTest) {
      WrapInList(node);
      node->items.insert(node->items.begin(), TextNode("CMD-SHELL", node->place));
    }
    return Status::Ok();
  }

  // Turns a list of "NAME=value" and "NAME" into a map. The last value of a name counts.
  static Status SplitPairs(Node* list, const std::string& what) {
    Node map = EmptyNode(Kind::kMap, list->place);
    std::unordered_map<std::string, std::size_t> positions;
    for (const Node& item : list->items) {
      if (item.kind != Kind::kScalar) return WrongShape(item, "an item of " + what, "NAME=value");
      // ${OPTIONAL:+NAME=value} expands to an empty item if OPTIONAL is not set.
      if (item.scalar.empty()) continue;
      const std::size_t equal = item.scalar.find('=');
      const std::string name = item.scalar.substr(0, equal);
      const auto [position, added] = positions.emplace(name, map.entries.size());
      if (added) map.entries.emplace_back();
      map.entries[position->second] = {name, item.place,
                                       equal == std::string::npos
                                           ? EmptyNode(Kind::kNull, item.place)
                                           : TextNode(item.scalar.substr(equal + 1), item.place)};
    }
    Reshape(list, std::move(map));
    return Status::Ok();
  }

  Status Pairs(Node* node, const Key& key, const std::string& what) {
    const bool listed = key.shape != Shape::kOptions;
    if (listed && node->kind == Kind::kList) SWARM_RETURN_IF_ERROR(SplitPairs(node, what));
    if (node->kind != Kind::kMap) {
      return WrongShape(*node, what, listed ? "a list or a map" : "a map");
    }
    for (Entry& entry : node->entries) {
      Node& value = entry.value;
      if (entry.key.empty()) return ErrorAt(entry.place, what + " has an entry without a name");
      if (value.kind == Kind::kScalar) {
        KeepAsText(&value, context_);
        SWARM_RETURN_IF_ERROR(Path(&value, key));
      } else if (value.kind != Kind::kNull) {
        return WrongShape(value, Below(what, entry.key), "a string");
      } else if (key.shape == Shape::kPairs && value.tag != kResetTag) {
        Reshape(&value, TextNode("", entry.place));
        SWARM_RETURN_IF_ERROR(Path(&value, key));
      }
    }
    return Status::Ok();
  }

  Status SshKeys(Node* node, const Key& key, const std::string& what) {
    SWARM_RETURN_IF_ERROR(Pairs(node, key, what));
    Node list = EmptyNode(Kind::kList, node->place);
    for (const Entry& entry : node->entries) {
      if (entry.value.tag == kResetTag) continue;
      const std::string& path = entry.value.scalar;
      list.items.push_back(TextNode(entry.key + (path.empty() ? "" : "=" + path), entry.place));
    }
    Reshape(node, std::move(list));
    return Status::Ok();
  }

  Status Maps(Node* node, const Schema& key, const std::string& what) {
    if (key.shape == Shape::kGpus && node->kind == Kind::kScalar) {
      WrapInMap(node, "count");
      WrapInList(node);
    }
    SWARM_RETURN_IF_ERROR(List(node, key, what));
    std::vector<Node> items;
    items.reserve(node->items.size());
    for (Node& item : node->items) {
      const bool is_kept = KeepsVariable(item);
      if (!is_kept || item.kind != Kind::kScalar || !key.short_key.empty())
        SWARM_RETURN_IF_ERROR(Item(&item, key, what));
      if (key.shape == Shape::kPorts && !is_kept) {
        SWARM_RETURN_IF_ERROR(AppendPorts(item, &context_->budget, &items));
      } else {
        items.push_back(std::move(item));
      }
    }
    node->items = std::move(items);
    return Status::Ok();
  }

  Status Item(Node* item, const Schema& key, const std::string& what) {
    const bool text = item->kind == Kind::kScalar;
    if (item->kind == Kind::kNull) return ErrorAt(item->place, "an item of " + what + " is empty");
    if (text && key.shape == Shape::kPorts) return Status::Ok();
    if (text && key.shape == Shape::kMounts) {
      SWARM_ASSIGN_OR_RETURN(*item, ParseShortMount(*item));
    } else if (text && key.shape == Shape::kDevices) {
      SWARM_ASSIGN_OR_RETURN(*item, ParseShortDevice(*item));
    } else if (item->kind != Kind::kMap && (!text || key.short_key.empty())) {
      return WrongShape(*item, "an item of " + what, "a map");
    }
    // Items are replaced whole, so tags inside them have nothing to act on.
    SWARM_RETURN_IF_ERROR(Map(item, key, what));
    RemoveTags(item);
    SWARM_RETURN_IF_ERROR(CheckRequiredKeys(*item, key, what));
    const Place place = item->place;
    if (key.shape == Shape::kMounts) {
      const bool bind = SetDefault(item, "type", TextNode("volume", place)).scalar == "bind";
      if (!bind) return Status::Ok();
      if (ScalarOf(*item, "source").empty()) return ErrorAt(place, "a bind mount needs a source");
      WrittenBind written{ScalarOf(*item, "source"), text};
      SWARM_RETURN_IF_ERROR(Resolve(item->Find("source")));
      context_->binds.try_emplace({place.ToString(), ScalarOf(*item, "source")},
                                  std::move(written));
      return Status::Ok();
    }
    if (key.shape == Shape::kDevices) {
      SetDefault(item, "target", TextNode(ScalarOf(*item, "source"), place));
      SetDefault(item, "permissions", TextNode("rwm", place));
    } else if (key.Find("device_ids") && !item->Find("device_ids")) {
      SetDefault(item, "count", PlainNode("-1", place));
    }
    return Status::Ok();
  }

  // Turns a list of names into a map.
  Status NameItems(Node* list, const Schema& key, const std::string& what) {
    SWARM_RETURN_IF_ERROR(Texts(list, key, what));
    RemoveRepeatedItems(list, key);
    Node map = EmptyNode(Kind::kMap, list->place);
    for (const Node& item : list->items) {
      Node value = EmptyNode(Kind::kMap, item.place);
      // These defaults override the values of an earlier file, as they do in Compose.
      if (key.shape == Shape::kDependencies) {
        SetDefault(&value, "condition", TextNode("service_started", item.place));
        SetDefault(&value, "required", PlainNode("true", item.place));
      }
      map.entries.push_back({item.scalar, item.place, std::move(value)});
    }
    Reshape(list, std::move(map));
    return Status::Ok();
  }

  Status Named(Node* node, const Schema& key, const std::string& what) {
    const bool listed = key.shape == Shape::kNames || key.shape == Shape::kDependencies;
    if (listed && node->kind == Kind::kList) SWARM_RETURN_IF_ERROR(NameItems(node, key, what));
    if (node->kind != Kind::kMap) {
      return WrongShape(*node, what, listed ? "a list or a map" : "a map");
    }
    for (Entry& entry : node->entries) {
      Node& value = entry.value;
      if (value.tag == kResetTag) continue;
      SWARM_RETURN_IF_ERROR(CheckName(entry, key, what));
      const std::string inner = Below(what, entry.key);
      const bool number = key.shape == Shape::kUlimits && value.kind == Kind::kScalar;
      SWARM_RETURN_IF_ERROR(number ? Ulimit(&value, key, inner) : Map(&value, key, inner));
    }
    return Status::Ok();
  }

  // A number, or "soft:hard" as in the flag --ulimit.
  Status Ulimit(Node* node, const Schema& key, const std::string& what) {
    if (KeepsVariable(*node)) return Status::Ok();
    const std::size_t colon = node->scalar.find(':');
    if (colon == std::string::npos) return CheckScalar(node, *key.Find("soft"), what, context_);
    Node both = EmptyNode(Kind::kMap, node->place);
    SetDefault(&both, "soft", TextNode(node->scalar.substr(0, colon), node->place));
    SetDefault(&both, "hard", TextNode(node->scalar.substr(colon + 1), node->place));
    Reshape(node, std::move(both));
    return Map(node, key, what);
  }

  // `external: {name: x}` is the older form of `external: true` with `name: x`.
  static Status MoveExternalName(Node* map, const std::string& what) {
    Node* external = map->Find("external");
    if (!external || external->kind != Kind::kMap) return Status::Ok();
    const std::optional<Node> name = TakeEntry(external, "name");
    for (const Entry& entry : external->entries) {
      if (!IsExtension(entry.key)) return UnknownKey(entry, {}, what + ".external");
    }
    *external = PlainNode("true", external->place);
    if (!name || SetDefault(map, "name", *name).scalar == name->scalar) return Status::Ok();
    return ErrorAt(name->place, what + ".external.name differs from name; remove one of them");
  }

  const Scope& scope_;
  Context* const context_;
};

}  // namespace

Status ToLongForm(Node* map, const Schema& schema, const std::string& what, const Scope& scope,
                  Context* context) {
  return LongFormConverter(scope, context).Map(map, schema, what);
}

Status CheckRequiredKeys(const Node& map, const Schema& schema, const std::string& what) {
  if (map.kind != Kind::kMap) return Status::Ok();
  for (const Schema& key : schema.keys) {
    const Node* value = key.required ? map.Find(key.name) : &map;
    if (!value || value->kind == Kind::kNull)
      return ErrorAt(map.place, what + " needs the key " + std::string(key.name));
  }
  for (const Entry& entry : map.entries) {
    const Schema* key = schema.Find(entry.key);
    if (!key || key->keys.empty()) continue;
    const std::string inner = Below(what, entry.key);
    if (key->shape == Shape::kMap) {
      SWARM_RETURN_IF_ERROR(CheckRequiredKeys(entry.value, *key, inner));
      continue;
    }
    for (const Entry& named : entry.value.entries)
      SWARM_RETURN_IF_ERROR(CheckRequiredKeys(named.value, *key, Below(inner, named.key)));
  }
  return Status::Ok();
}

Result<Node> LongPorts(const Node& list, const std::string& what) {
  const Scope scope;
  Context context;
  Node ports = list;
  const Schema& key = *FileSchema().Find("services")->Find("ports");
  SWARM_RETURN_IF_ERROR(LongFormConverter(scope, &context).Value(&ports, key, what));
  return ports;
}

}  // namespace swarm::ctl::compose
