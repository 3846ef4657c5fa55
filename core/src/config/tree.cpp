#include "config/tree.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <utility>
#include <variant>

#include "config/explain.h"
#include "config/text.h"
#include "gotext/runes.h"

namespace swarm::config {
namespace {

// Whether the quoted scalar that begins at `at` ends. The parser takes the end of the file for a
// closing quote, and so would swallow all that follows a forgotten one.
bool QuoteIsClosed(std::string_view text, std::size_t at) {
  if (at >= text.size() || (text[at] != '"' && text[at] != '\'')) return true;
  const char quote = text[at];
  for (std::size_t i = at + 1; i < text.size(); ++i) {
    if (quote == '"' && text[i] == '\\') {
      ++i;
    } else if (text[i] == quote) {
      const bool doubled = quote == '\'' && i + 1 < text.size() && text[i + 1] == quote;
      if (!doubled) return true;
      ++i;
    }
  }
  return false;
}

// Whether the scalar that begins at `at` with a tag, and perhaps an anchor, is in quotes or a
// block. The parser tells this only of scalars without a tag.
bool IsQuotedBehindTag(std::string_view text, std::size_t at) {
  while (at < text.size() && (text[at] == '!' || text[at] == '&')) {
    at = text.find_first_not_of(" \t\n", text.find_first_of(" \t\n,]}", at));
  }
  return at < text.size() && std::string_view("\"'|>").find(text[at]) != std::string_view::npos;
}

// The parser gives "?" or "!" where no tag is written, and spells out YAML's own tags.
std::string WrittenTag(const std::string& tag) {
  constexpr std::string_view kOwn = "tag:yaml.org,2002:";
  if (tag == "?" || tag == "!") return "";
  return tag.starts_with(kOwn) ? "!!" + tag.substr(kOwn.size()) : tag;
}

// yaml-cpp misreads two things that Compose files have. It ends an unquoted text in brackets at a
// question mark, as in [http://host/?a], and it takes the colon of `*name: value` for a part of the
// name. So it is given other bytes in their place, which UTF-8 never has. Positions stay the same.
constexpr char kMaskedQuestion = '\xF8';
constexpr char kMaskedStar = '\xF9';

std::string Masked(std::string text) {
  const auto is_one_of = [&text](std::size_t at, std::string_view characters) {
    return at >= text.size() || characters.contains(text[at]);
  };
  for (std::size_t at = text.find_first_of("?*"); at != text.npos;
       at = text.find_first_of("?*", at + 1)) {
    if (text[at] == '?') {
      const bool begins_key = is_one_of(at - 1, " \t\n[{,") && is_one_of(at + 1, " \t\n");
      if (!begins_key) text[at] = kMaskedQuestion;
      continue;
    }
    const std::size_t end = text.find_first_of(": \t\n,[]{}*", at + 1);
    if (end != text.npos && end > at + 1 && text[end] == ':' && is_one_of(end + 1, " \t\n,]}"))
      text[at] = kMaskedStar;
  }
  return text;
}

std::string Unmasked(std::string text) {
  std::ranges::replace(text, kMaskedQuestion, '?');
  std::ranges::replace(text, kMaskedStar, '*');
  return text;
}

// yaml-cpp gives the escapes \_ and \N as single bytes of Latin-1.
std::string WithLatin1Encoded(std::string_view text) {
  std::string out;
  for (std::size_t valid; (valid = gotext::ValidUtf8Length(text)) < text.size();) {
    out.append(text.substr(0, valid));
    out += gotext::EncodeRune(static_cast<unsigned char>(text[valid]));
    text.remove_prefix(valid + 1);
  }
  return out.append(text);
}

// An exception is the only way to stop the parser.
struct LimitReached : std::exception {};

// Builds the tree; the innermost open list or map is the last of `open_`.
class TreeBuilder final : public YAML::EventHandler {
 public:
  TreeBuilder(std::string_view text, std::string_view file, Aliases aliases)
      : text_(text), file_(file), aliases_(aliases) {}

  Node TakeRoot() { return std::exchange(root_, {}); }
  const std::optional<Status>& error() const { return error_; }

  void OnDocumentStart(const YAML::Mark&) override {
    anchors_.clear();
    anchors_by_name_.clear();
  }
  void OnDocumentEnd() override {}

  // The event of the marked node follows.
  void OnAnchor(const YAML::Mark&, const std::string& name) override { anchor_name_ = name; }
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    AddLeaf(Make(Node::Kind::kNull, mark), anchor);
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const auto marked = anchors_.find(anchor);
    if (aliases_ == Aliases::kRefused) {
      Refuse(At(mark), "aliases (*name) are not supported here; write the value out");
    } else if (marked == anchors_.end()) {
      Refuse(At(mark), "an alias refers to a value that contains it");
    } else {
      const Node& original = Follow(marked->second);
      Count(Measure(original), At(mark), "nested aliases expand to too much data: ");
      Attach(original);
      return;
    }
    AddLeaf(Make(Node::Kind::kNull, mark), YAML::NullAnchor);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& masked) override {
    if (tag == "?" && masked.starts_with(kMaskedStar)) {
      const auto named = anchors_by_name_.find(masked.substr(1));
      if (named != anchors_by_name_.end()) return OnAlias(mark, named->second);
      Refuse(At(mark), "not valid YAML: the referenced anchor is not defined");
    }
    const std::string value = WithLatin1Encoded(Unmasked(masked));
    const auto at = static_cast<std::size_t>(mark.pos);
    Node node = Make(Node::Kind::kScalar, mark);
    node.scalar = value;
    node.tag = WrittenTag(tag);
    node.quoted = node.tag.empty() ? tag == "!" : IsQuotedBehindTag(text_, at);
    if (!QuoteIsClosed(text_, at))
      Refuse(node.place, "not valid YAML: a quote that is never closed");
    if (text_.substr(at).starts_with(value)) {
      if (const std::string fault = PlainScalarFault(value); !fault.empty())
        Refuse(node.place, fault);
    }
    AddLeaf(std::move(node), anchor);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    Begin(Make(Node::Kind::kList, mark), tag, anchor);
  }
  void OnSequenceEnd() override { Close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    Begin(Make(Node::Kind::kMap, mark), tag, anchor);
  }
  void OnMapEnd() override { Close(); }

 private:
  struct Open {
    Node* node;
    YAML::anchor_t anchor;
    bool key_next = true;
  };
  // What an anchor marks: a copy of a scalar, or the positions that lead from the root to a list or
  // map. Copies of those would multiply the memory when anchors are nested.
  using Marked = std::variant<Node, std::vector<std::size_t>>;

  bool IsRemembered(YAML::anchor_t anchor) const {
    return anchor != YAML::NullAnchor && aliases_ == Aliases::kCopied;
  }
  const Node& Follow(const Marked& marked) const {
    if (const Node* leaf = std::get_if<Node>(&marked)) return *leaf;
    const Node* node = &root_;
    for (const std::size_t at : std::get<1>(marked)) {
      node = node->kind == Node::Kind::kList ? &node->items[at] : &node->entries[at].value;
    }
    return *node;
  }

  void NameAnchor(YAML::anchor_t anchor) {
    if (anchor != YAML::NullAnchor) anchors_by_name_[anchor_name_] = anchor;
  }
  void AddLeaf(Node node, YAML::anchor_t anchor) {
    NameAnchor(anchor);
    Count(Measure(node), node.place);
    if (IsRemembered(anchor)) anchors_[anchor] = node;
    Attach(std::move(node));
  }
  void Begin(Node node, const std::string& tag, YAML::anchor_t anchor) {
    NameAnchor(anchor);
    node.tag = WrittenTag(tag);
    Count(Measure(node), node.place);
    open_.push_back({Attach(std::move(node)), anchor});
  }
  void Close() {
    const YAML::anchor_t anchor = open_.back().anchor;
    open_.pop_back();
    // After an error, a list that stood for a key may have been replaced.
    if (!IsRemembered(anchor) || error_) return;
    std::vector<std::size_t> path;
    path.reserve(open_.size());
    for (const Open& open : open_) {
      path.push_back(open.node->items.size() + open.node->entries.size() - 1);
    }
    anchors_[anchor] = std::move(path);
  }

  // Counts what is about to be added. Keys are no nodes.
  void Count(const Extent& more, const Place& place, std::string_view cause = "") {
    const bool key =
        !open_.empty() && open_.back().node->kind == Node::Kind::kMap && open_.back().key_next;
    total_.nodes += more.nodes - (key ? 1 : 0);
    total_.bytes += more.bytes;
    std::string limit;
    if (total_.nodes > kMaxExtent.nodes) {
      limit = "a file can have at most " + std::to_string(kMaxExtent.nodes) + " values";
    } else if (total_.bytes > kMaxExtent.bytes) {
      limit = "a file can have at most " + std::to_string(kMaxExtent.bytes >> 20) + " MiB of text";
    } else if (open_.size() + more.depth > kMaxExtent.depth) {
      limit = "lists and maps nest at most " + std::to_string(kMaxExtent.depth) + " levels deep";
    } else {
      return;
    }
    Refuse(place, std::string(cause) + limit);
    throw LimitReached();
  }

  // The parser counts columns in bytes. Counting goes on from the last place in the same line,
  // since a whole file may be one line.
  Place At(const YAML::Mark& mark) {
    const auto pos = static_cast<std::size_t>(mark.pos);
    const auto end = std::min(pos, text_.size());
    const auto begin = std::min(pos - std::min(pos, static_cast<std::size_t>(mark.column)), end);
    if (begin != counted_.begin) counted_ = {begin, begin, 0};
    if (end >= counted_.end) {
      counted_.characters += CountCharacters(text_.substr(counted_.end, end - counted_.end));
    } else {
      counted_.characters -= CountCharacters(text_.substr(end, counted_.end - end));
    }
    counted_.end = end;
    return {file_, mark.line + 1, static_cast<int>(counted_.characters) + 1};
  }

  Node Make(Node::Kind kind, const YAML::Mark& mark) {
    Node node;
    node.kind = kind;
    node.place = At(mark);
    return node;
  }

  void Refuse(const Place& place, std::string_view why) {
    if (error_) return;
    error_ = Status(Code::kInvalidArgument, place.ToString() + ": " + std::string(why));
  }

  Node* Attach(Node node) {
    if (open_.empty()) {
      root_ = std::move(node);
      return &root_;
    }
    Open& open = open_.back();
    if (open.node->kind == Node::Kind::kList) {
      open.node->items.push_back(std::move(node));
      return &open.node->items.back();
    }
    if (!open.key_next) {
      open.key_next = true;
      Entry& entry = open.node->entries.back();
      // An absent value has no place of its own: the parser names where it gave up looking.
      if (node.kind == Node::Kind::kNull) node.place = entry.place;
      entry.value = std::move(node);
      return &entry.value;
    }
    if (node.kind != Node::Kind::kScalar) {
      Refuse(node.place, "a key must be a string, not " + Describe(node));
    }
    open.key_next = false;
    open.node->entries.push_back({node.scalar, node.place, {}});
    // A list or map as a key is swallowed by a node that nobody reads.
    if (node.kind == Node::Kind::kList || node.kind == Node::Kind::kMap) {
      open.node->entries.back().value = std::move(node);
      return &open.node->entries.back().value;
    }
    return &open.node->entries.back().value;
  }

  const std::string_view text_;
  const std::string file_;
  const Aliases aliases_;
  std::map<YAML::anchor_t, Marked> anchors_;  // what is complete
  std::map<std::string, YAML::anchor_t> anchors_by_name_;
  std::string anchor_name_;
  Extent total_;
  struct {
    std::size_t begin = 0;
    std::size_t end = 0;
    std::size_t characters = 0;
  } counted_;
  Node root_;
  std::vector<Open> open_;
  std::optional<Status> error_;
};

// Reads the documents of a file, or fails at the second one unless `several`.
Result<std::vector<Node>> Parse(std::string_view bytes, std::string_view file, Aliases aliases,
                                bool several) {
  SWARM_ASSIGN_OR_RETURN(const std::string text, DecodeText(bytes, file));
  // The parser may hold all that is between two brackets before it tells of the first value.
  const auto separates = [](char c) { return c == ',' || c == '[' || c == '{'; };
  if (static_cast<std::size_t>(std::ranges::count_if(text, separates)) > kMaxExtent.nodes) {
    return Status(Code::kInvalidArgument, std::string(file) + ": a file can have at most " +
                                              std::to_string(kMaxExtent.nodes) +
                                              " commas and opening brackets");
  }
  TreeBuilder builder(text, file, aliases);
  try {
    std::istringstream in{Masked(text)};
    YAML::Parser parser(in);
    std::vector<Node> documents;
    while (parser.HandleNextDocument(builder)) {
      if (builder.error()) return *builder.error();
      documents.push_back(builder.TakeRoot());
      const Place& place = documents.back().place;
      if (documents.size() > 1 && !several) {
        return Status(
            Code::kInvalidArgument,
            place.ToString() + ": a second document; the file must contain only one YAML document");
      }
      // The parser does not get past a comma outside of brackets, and finds documents there for
      // ever.
      const std::size_t count = documents.size();
      if (count > 1 && documents[count - 2].place.ToString() == place.ToString()) {
        return Status(Code::kInvalidArgument,
                      place.ToString() + ": not valid YAML: no value can begin here");
      }
    }
    return documents;
  } catch (const LimitReached&) {
    return *builder.error();
  } catch (const YAML::Exception& error) {
    if (builder.error()) return *builder.error();  // the cause, where the parser saw a result
    const auto fault =
        ExplainSyntax(text, error.mark.line + 1)
            .value_or(SyntaxFault{error.mark.line + 1, error.mark.column + 1, Unmasked(error.msg)});
    const Place place{std::string(file), fault.line, fault.column};
    return Status(Code::kInvalidArgument, place.ToString() + ": not valid YAML: " + fault.text);
  } catch (const std::exception& error) {
    return Status(Code::kInvalidArgument, std::string(file) + ": not valid YAML: " + error.what());
  }
}

}  // namespace

std::string Place::ToString() const {
  if (line == 0) return source;
  return source + ":" + std::to_string(line) + ":" + std::to_string(column);
}

const Node* Node::Find(std::string_view key) const {
  for (const Entry& entry : entries) {
    if (entry.key == key) return &entry.value;
  }
  return nullptr;
}

Node* Node::Find(std::string_view key) { return const_cast<Node*>(std::as_const(*this).Find(key)); }

std::string Describe(const Node& node) {
  switch (node.kind) {
    case Node::Kind::kNull:
      return "nothing";
    case Node::Kind::kScalar:
      return "\"" + node.scalar + "\"";
    case Node::Kind::kList:
      return "a list";
    case Node::Kind::kMap:
      return "a map";
  }
  return "nothing";
}

Extent Measure(const Node& node) {
  Extent out{1, node.scalar.size() + node.tag.size(), 0};
  const auto add = [&out](const Node& child) {
    const Extent more = Measure(child);
    out = {out.nodes + more.nodes, out.bytes + more.bytes, std::max(out.depth, more.depth)};
  };
  for (const Node& item : node.items) add(item);
  for (const Entry& entry : node.entries) {
    add(entry.value);
    out.bytes += entry.key.size();
  }
  if (node.kind == Node::Kind::kList || node.kind == Node::Kind::kMap) ++out.depth;
  return out;
}

Result<Node> ParseYaml(std::string_view bytes, std::string_view file, Aliases aliases) {
  SWARM_ASSIGN_OR_RETURN(std::vector<Node> documents, Parse(bytes, file, aliases, false));
  return documents.empty() ? Node() : std::move(documents[0]);
}

Result<std::vector<Node>> ParseYamlDocuments(std::string_view bytes, std::string_view file,
                                             Aliases aliases) {
  return Parse(bytes, file, aliases, true);
}

}  // namespace swarm::config
