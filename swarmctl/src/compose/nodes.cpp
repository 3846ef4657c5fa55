#include "compose/nodes.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace swarm::ctl::compose {
namespace {

void AppendFingerprint(const Node& node, std::string* out) {
  const auto append = [out](const std::string& text) {
    out->append(std::to_string(text.size())).append(":").append(text);
  };
  out->append("(").append(std::to_string(static_cast<int>(node.kind)));
  append(node.scalar);
  for (const Node& item : node.items) AppendFingerprint(item, out);
  std::vector<const Entry*> entries;
  entries.reserve(node.entries.size());
  for (const Entry& entry : node.entries) entries.push_back(&entry);
  std::sort(entries.begin(), entries.end(),
            [](const Entry* a, const Entry* b) { return a->key < b->key; });
  for (const Entry* entry : entries) {
    append(entry->key);
    AppendFingerprint(entry->value, out);
  }
  out->append(")");
}

}  // namespace

Status ErrorAt(const Place& place, const std::string& why) {
  return {Code::kInvalidArgument, place.ToString() + ": " + why};
}

Node EmptyNode(Kind kind, const Place& place) {
  Node out;
  out.kind = kind;
  out.place = place;
  return out;
}

Node PlainNode(std::string text, const Place& place) {
  Node out = EmptyNode(Kind::kScalar, place);
  out.scalar = std::move(text);
  return out;
}

Node TextNode(std::string text, const Place& place) {
  Node out = PlainNode(std::move(text), place);
  out.quoted = true;
  return out;
}

Node& SetDefault(Node* map, std::string_view key, Node value) {
  if (Node* present = map->Find(key)) return *present;
  Place place = value.place;
  map->entries.push_back({std::string(key), std::move(place), std::move(value)});
  return map->entries.back().value;
}

std::optional<Node> TakeEntry(Node* map, std::string_view key) {
  const auto found = std::ranges::find(map->entries, key, &Entry::key);
  if (found == map->entries.end()) return std::nullopt;
  Node value = std::move(found->value);
  map->entries.erase(found);
  return value;
}

std::string ScalarOf(const Node& map, std::string_view key) {
  const Node* value = map.Find(key);
  return value ? value->scalar : "";
}

std::string Fingerprint(const Node& node) {
  std::string out;
  AppendFingerprint(node, &out);
  return out;
}

}  // namespace swarm::ctl::compose
