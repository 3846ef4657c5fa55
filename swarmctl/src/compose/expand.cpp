#include "compose/expand.h"

#include <algorithm>
#include <array>
#include <unordered_set>
#include <utility>

#include "compose/scalars.h"

namespace swarm::ctl::compose {
namespace {

constexpr std::array<std::string_view, 7> kTypeTags = {"!!str", "!!int", "!!float",    "!!bool",
                                                       "!!map", "!!seq", "!!timestamp"};

Status ApplyTag(Node* node) {
  if (node->tag.empty()) return Status::Ok();
  const std::string tag = std::exchange(node->tag, "");
  const std::string& text = node->scalar;
  const bool null = node->kind == Kind::kScalar && !node->quoted &&
                    (text.empty() || text == "~" || text == "null");
  if (tag == kResetTag || (tag == kOverrideTag && null) || tag == "!!null") {
    *node = EmptyNode(Kind::kNull, node->place);
  } else if (tag == kOverrideTag || tag == "!!str") {
    node->quoted = true;
  } else if (std::ranges::contains(kTypeTags, tag)) {
    node->quoted = false;
  } else {
    return ErrorAt(node->place, "unknown tag " + tag +
                                    "; Compose files have !reset and !override, and a text that "
                                    "begins with ! needs quotes");
  }
  if (tag == kResetTag || tag == kOverrideTag) node->tag = tag;
  return Status::Ok();
}

Status ExpandScalar(Node* node, const Scope& scope, Context* context) {
  // An interpolated value is always a text, even if it looks like a number.
  node->quoted = node->quoted || !ResolvePlain(node->scalar);
  if (context->keeps_variables || !node->scalar.contains('$')) return Status::Ok();
  auto text = variables::Interpolate(node->scalar, scope.lookup, &context->expansion);
  if (!text.ok()) return ErrorAt(node->place, text.status().message());
  context->NoteLookups(node->place);
  node->scalar = *std::move(text);
  return Status::Ok();
}

// The map's own keys take precedence. Among the maps listed under <<, earlier maps win.
Status ApplyMergeKeys(Node* map) {
  std::unordered_set<std::string> keys;
  std::vector<Node> bases;
  for (Entry& entry : map->entries) {
    if (entry.key != "<<") {
      if (!keys.insert(entry.key).second)
        return ErrorAt(entry.place, entry.key + " is defined twice");
    } else if (entry.value.kind == Kind::kList) {
      for (Node& item : entry.value.items) bases.push_back(std::move(item));
    } else {
      bases.push_back(std::move(entry.value));
    }
  }
  std::erase_if(map->entries, [](const Entry& entry) { return entry.key == "<<"; });
  for (Node& base : bases) {
    if (base.kind != Kind::kMap)
      return ErrorAt(base.place, "<< takes a map, not " + Describe(base));
    SWARM_RETURN_IF_ERROR(ApplyTag(&base));
    SWARM_RETURN_IF_ERROR(ApplyMergeKeys(&base));
    for (Entry& entry : base.entries) {
      if (keys.insert(entry.key).second) map->entries.push_back(std::move(entry));
    }
  }
  return Status::Ok();
}

}  // namespace

Status Expand(Node* node, const Scope& scope, Context* context) {
  SWARM_RETURN_IF_ERROR(ApplyTag(node));
  if (node->kind == Kind::kScalar) return ExpandScalar(node, scope, context);
  SWARM_RETURN_IF_ERROR(ApplyMergeKeys(node));
  for (Entry& entry : node->entries) SWARM_RETURN_IF_ERROR(Expand(&entry.value, scope, context));
  for (Node& item : node->items) SWARM_RETURN_IF_ERROR(Expand(&item, scope, context));
  std::erase_if(node->items, [](const Node& item) { return item.tag == kResetTag; });
  return Status::Ok();
}

}  // namespace swarm::ctl::compose
