// Writes a project's tree as a Compose file.
#include <re2/re2.h>
#include <yaml-cpp/emitter.h>

#include <algorithm>
#include <cctype>

#include "compose/nodes.h"
#include "compose/project.h"
#include "compose/scalars.h"

namespace swarm::ctl::compose {
namespace {

// YAML parsers read many texts as numbers, dates or booleans, so only simple texts go without
// quotes. The emitter adds quotes where the syntax needs them.
void EmitText(const std::string& text, bool plain, YAML::Emitter* out) {
  // Durations, IPv4 addresses, images of registries at such an address, paths and variables.
  static const RE2 kAlsoSimple(
      R"((\d+[hms]+)+|\d+\.\d+\.\d+\.\d+([:/].*)?|\.\.?(/.*)?|\$.*|--?\pL.*)");
  const auto visible = [](char c) { return c >= ' ' && c <= '~'; };
  const bool simple = (std::isalpha(static_cast<unsigned char>(text[0])) != 0 || text[0] == '/' ||
                       (plain && RE2::FullMatch(text, kAlsoSimple))) &&
                      std::ranges::all_of(text, visible) && !ParseBoolean(text).has_value();
  *out << (simple ? YAML::Auto : YAML::DoubleQuoted) << text;
}

void EmitNode(const Node& node, bool plain, YAML::Emitter* out) {
  switch (node.kind) {
    case Kind::kNull:
      *out << YAML::Null;
      return;
    case Kind::kScalar:
      if (node.quoted)
        return EmitText(plain ? node.scalar : variables::EscapeDollars(node.scalar), plain, out);
      *out << node.scalar;
      return;
    case Kind::kList:
      *out << (node.items.empty() ? YAML::Flow : YAML::Block) << YAML::BeginSeq;
      for (const Node& item : node.items) EmitNode(item, plain, out);
      *out << YAML::EndSeq;
      return;
    case Kind::kMap:
      *out << (node.entries.empty() ? YAML::Flow : YAML::Block) << YAML::BeginMap;
      for (const Entry& entry : node.entries) {
        // Keys are not interpolated, so their dollars stay single.
        EmitText(entry.key, plain, &(*out << YAML::Key));
        EmitNode(entry.value, plain, &(*out << YAML::Value));
      }
      *out << YAML::EndMap;
      return;
  }
}

// The long form of a plain bind has an empty `bind`, whose meaning differs between versions of
// Compose. So write the short form, which means the same in all versions.
void ShortenBind(Node* mount) {
  const Node* options = mount->Find("bind");
  const bool read_only = ScalarOf(*mount, "read_only") == "true";
  const std::string target = ScalarOf(*mount, "target");
  const std::string text = ScalarOf(*mount, "source") + ":" + target;
  const bool plain = ScalarOf(*mount, "type") == "bind" && options && options->entries.empty() &&
                     mount->entries.size() == (read_only ? 5U : 4U);
  if (plain && target.starts_with('/') && std::ranges::count(text, ':') == 1) {
    *mount = TextNode(read_only ? text + ":ro" : text, mount->place);
  }
}

}  // namespace

std::string ToYaml(const Node& root) {
  Node shown = root;
  if (Node* services = shown.Find("services")) {
    for (Entry& service : services->entries) {
      Node* mounts = service.value.Find("volumes");
      if (!mounts) continue;
      for (Node& mount : mounts->items) ShortenBind(&mount);
    }
  }
  YAML::Emitter out;
  EmitNode(shown, false, &out);
  return std::string(out.c_str(), out.size()) + "\n";
}

std::string ToPlainYaml(const Node& root) {
  YAML::Emitter out;
  out.SetNullFormat(YAML::LowerNull);
  EmitNode(root, true, &out);
  return std::string(out.c_str(), out.size()) + "\n";
}

}  // namespace swarm::ctl::compose
