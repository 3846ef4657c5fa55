#include "compose/loader.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "base/strings.h"
#include "compose/defaults.h"
#include "compose/expand.h"
#include "compose/extends.h"
#include "compose/long_form.h"
#include "compose/merge.h"
#include "compose/paths.h"

namespace swarm::ctl::compose {

Result<Node> Loader::Load(std::vector<Node> documents, const Scope& scope) {
  Node root = EmptyNode(Kind::kMap, documents.empty() ? Place() : documents[0].place);
  Extender extender(scope, files_, context_);
  for (Node& document : documents) {
    SWARM_RETURN_IF_ERROR(context_->budget.AddDocument(document.place));
    SWARM_RETURN_IF_ERROR(Expand(&document, scope, context_));
    SWARM_RETURN_IF_ERROR(ToLongForm(&document, FileSchema(), "", scope, context_));
    // Load the includes first, because a service may extend an included service.
    const Node includes = TakeEntry(&document, "include").value_or(Node());
    for (const Node& include : includes.items) {
      SWARM_ASSIGN_OR_RETURN(Node included, LoadIncluded(include, scope));
      Import(std::move(included), &document);
    }
    if (Node* services = document.Find("services")) SWARM_RETURN_IF_ERROR(extender.Apply(services));
    MergeMaps(std::move(document), FileSchema(), &root);
  }
  RemoveTags(&root);
  SWARM_RETURN_IF_ERROR(AddDefaults(&root, scope, context_));
  return root;
}

Result<Node> Loader::LoadIncluded(const Node& include, const Scope& outer) {
  const std::vector<Node>& paths = include.Find("path")->items;
  if (paths.empty()) return ErrorAt(include.place, "include does not name a file");
  const std::string first = CleanPath(paths[0].scalar);
  const auto again = std::ranges::find(including_, first);
  if (again != including_.end()) {
    return ErrorAt(include.place, "files include or extend each other in a cycle: " +
                                      base::Join(std::vector(again, including_.end()), ", ") +
                                      ", " + first);
  }
  if (including_.size() >= kMaxChainLength) {
    return ErrorAt(include.place, "files include each other at most " +
                                      std::to_string(kMaxChainLength) + " levels deep");
  }
  std::vector<Node> documents;
  for (const Node& path : paths) {
    if (!path.scalar.starts_with('/')) {
      return ErrorAt(path.place,
                     path.scalar + " is not on this machine; fetch it, and include the copy");
    }
    SWARM_ASSIGN_OR_RETURN(std::vector<Node> more, files_->ReadDocuments(path.scalar, path.place));
    if (more.empty()) more.push_back(EmptyNode(Kind::kNull, path.place));
    for (Node& document : more) documents.push_back(std::move(document));
  }
  Scope scope{ScalarOf(include, "project_directory"), {}};
  if (scope.folder.empty()) scope.folder = FolderOf(first);
  const Node* env_files = include.Find("env_file");
  SWARM_ASSIGN_OR_RETURN(scope.lookup, env_files && !env_files->items.empty()
                                           ? files_->AddVariables(outer.lookup, env_files->items)
                                           : files_->AddDotEnv(outer.lookup, scope.folder));
  including_.push_back(first);
  SWARM_ASSIGN_OR_RETURN(Node root, Load(std::move(documents), scope));
  including_.pop_back();
  SWARM_RETURN_IF_ERROR(InlineIncludedVariables(&root, scope, outer, context_));
  return root;
}

// Definitions that the document already has, its own or from an earlier include, take precedence.
void Loader::Import(Node included, Node* document) {
  for (Entry& section : included.entries) {
    const Schema* key = FileSchema().Find(section.key);
    if (!key || key->shape != Shape::kNamed) continue;
    Node& objects = SetDefault(document, section.key, EmptyNode(Kind::kMap, section.place));
    if (objects.tag == kResetTag) {
      objects.kind = Kind::kMap;
      objects.tag = kOverrideTag;
    }
    std::unordered_map<std::string, Entry*> added;
    for (Entry& entry : section.value.entries) added.emplace(entry.key, &entry);
    for (Entry& present : objects.entries) {
      const auto found = added.find(present.key);
      if (found == added.end()) continue;
      Entry& other = *found->second;
      added.erase(found);
      if (!present.value.tag.empty() || Fingerprint(present.value) == Fingerprint(other.value)) {
        continue;
      }
      if (!present.value.entries.empty() && !other.value.entries.empty()) {
        context_->Warn(present.place, section.key + "." + present.key + " is also defined at " +
                                          other.place.ToString() + "; the two are merged");
      }
      MergeMaps(std::move(present.value), *key, &other.value);
      present.value = std::move(other.value);
    }
    for (Entry& entry : section.value.entries) {
      if (added.contains(entry.key)) objects.entries.push_back(std::move(entry));
    }
  }
}

}  // namespace swarm::ctl::compose
