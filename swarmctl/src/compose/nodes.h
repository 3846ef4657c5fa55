// Creates and changes the YAML nodes of a Compose project.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/tree.h"
#include "swarm/status.h"

namespace swarm::ctl::compose {

using config::Entry;
using config::Node;
using config::Place;
using Kind = Node::Kind;

// In a later file, !reset removes a value, and !override replaces it without merging.
inline constexpr std::string_view kResetTag = "!reset";
inline constexpr std::string_view kOverrideTag = "!override";

Status ErrorAt(const Place& place, const std::string& why);

Node EmptyNode(Kind kind, const Place& place);
// TextNode makes a string, and sets Node::quoted. PlainNode makes a number or a boolean.
Node TextNode(std::string text, const Place& place);
Node PlainNode(std::string text, const Place& place);

// Adds an entry unless the map has the key. Returns the key's value.
Node& SetDefault(Node* map, std::string_view key, Node value);
// Removes an entry and returns its value.
std::optional<Node> TakeEntry(Node* map, std::string_view key);
// Returns the scalar of a key, or an empty text.
std::string ScalarOf(const Node& map, std::string_view key);

// Returns a text that is equal for trees that differ only in source positions and key order.
std::string Fingerprint(const Node& node);

}  // namespace swarm::ctl::compose
