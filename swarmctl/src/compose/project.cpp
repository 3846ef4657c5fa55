#include "compose/project.h"

#include <yaml-cpp/emitter.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <utility>

#include "output/output.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

namespace fs = std::filesystem;
using config::Entry;
using config::Node;
using Kind = Node::Kind;

constexpr int kDeepest = 20;  // files that include or extend each other

Status At(const config::Place& place, const std::string& why) {
  return {Code::kInvalidArgument, place.ToString() + ": " + why};
}

Node Text(const config::Place& place, std::string text) {
  Node out;
  out.kind = Kind::kScalar;
  out.place = place;
  out.scalar = std::move(text);
  return out;
}

bool Same(const Node& a, const Node& b) {
  if (a.kind != b.kind || a.scalar != b.scalar) return false;
  return std::equal(a.items.begin(), a.items.end(), b.items.begin(), b.items.end(), Same) &&
         std::equal(a.entries.begin(), a.entries.end(), b.entries.begin(), b.entries.end(),
                    [](const Entry& x, const Entry& y) {
                      return x.key == y.key && Same(x.value, y.value);
                    });
}

// What `over` says counts more. Lists grow, except those that are one command.
void Merge(const Node& over, const std::string& key, Node* base) {
  if (over.kind == Kind::kMap && base->kind == Kind::kMap) {
    for (const Entry& entry : over.entries) {
      if (Node* there = base->Find(entry.key)) {
        Merge(entry.value, entry.key, there);
      } else {
        base->entries.push_back(entry);
      }
    }
    return;
  }
  const bool whole = key == "command" || key == "entrypoint" || key == "test";
  if (over.kind != Kind::kList || base->kind != Kind::kList || whole) {
    *base = over;
    return;
  }
  for (const Node& item : over.items) {
    const bool there = std::any_of(base->items.begin(), base->items.end(),
                                   [&item](const Node& other) { return Same(item, other); });
    if (!there) base->items.push_back(item);
  }
}

// "A=1" in lists stands for A: 1 in maps, "web" for web without a value.
void ToMap(Node* node) {
  if (node->kind != Kind::kList) return;
  Node map;
  map.kind = Kind::kMap;
  map.place = node->place;
  for (const Node& item : node->items) {
    const std::size_t equal = item.scalar.find('=');
    Entry entry{item.scalar.substr(0, equal), item.place, {}};
    entry.value.place = item.place;
    if (equal != std::string::npos) entry.value = Text(item.place, item.scalar.substr(equal + 1));
    std::erase_if(map.entries, [&entry](const Entry& old) { return old.key == entry.key; });
    map.entries.push_back(std::move(entry));
  }
  *node = std::move(map);
}

class Reader {
 public:
  explicit Reader(const Sources& sources) : sources_(sources) {}

  Result<Project> Run() {
    SWARM_RETURN_IF_ERROR(ReadVariableFiles());
    Project out;
    out.root.kind = Kind::kMap;
    for (const std::string& file : sources_.files) {
      SWARM_ASSIGN_OR_RETURN(const Node root, ReadFile(file, 0));
      Merge(root, "", &out.root);
    }
    DropInactive(&out.root);
    for (const std::string& name : missing_) {
      out.warnings.push_back("variable " + name + " is not set, and taken as empty");
    }
    return out;
  }

 private:
  std::optional<std::string> Find(const std::string& name) const {
    if (auto value = sources_.environment(name)) return value;
    const auto found = variables_.find(name);
    return found == variables_.end() ? std::nullopt : std::optional(found->second);
  }

  Status ReadVariableFiles() {
    std::vector<std::string> files = sources_.variable_files;
    const bool wanted = !files.empty();
    if (!wanted && !sources_.files.empty()) {
      files.push_back((fs::path(sources_.files[0]).parent_path() / ".env").string());
    }
    for (const std::string& file : files) {
      const auto text = sources_.read(file);
      if (!text.ok() && !wanted) continue;
      if (!text.ok()) return text.status();
      SWARM_ASSIGN_OR_RETURN(Variables more,
                             ReadVariables(*text, file, [this](const auto& n) { return Find(n); }));
      for (auto& [name, value] : more) variables_[name] = std::move(value);
    }
    return Status::Ok();
  }

  Result<Node> ReadFile(const std::string& file, int depth) {
    if (depth > kDeepest) {
      return Status(Code::kInvalidArgument, file + ": files include or extend each other for ever");
    }
    SWARM_ASSIGN_OR_RETURN(const std::string bytes, sources_.read(file));
    const std::string shown = file.empty() ? "standard input" : file;
    SWARM_ASSIGN_OR_RETURN(Node root, config::ParseYaml(bytes, shown, config::Aliases::kCopied));
    if (root.kind == Kind::kNull) root.kind = Kind::kMap;
    if (root.kind != Kind::kMap) return At(root.place, "a Compose file is a map");
    SWARM_RETURN_IF_ERROR(Complete(&root));
    const fs::path folder = file.empty() ? fs::current_path() : fs::absolute(file).parent_path();
    if (Node* services = root.Find("services"); services && services->kind == Kind::kMap) {
      for (Entry& service : services->entries) {
        SWARM_RETURN_IF_ERROR(Arrange(folder, &service.value));
      }
      for (Entry& service : services->entries) {
        SWARM_RETURN_IF_ERROR(Extend(file, *services, depth, &service.value));
      }
    }
    for (const char* kind : {"secrets", "configs"}) FindFiles(folder, root.Find(kind));
    return Include(folder, depth, std::move(root));
  }

  // Merge keys, variables and what a map must not have.
  Status Complete(Node* node) {
    if (node->kind == Kind::kScalar) {
      auto text = Substitute(
          node->scalar, [this](const std::string& name) { return Find(name); },
          [this](const std::string& name) { missing_.insert(name); });
      if (!text.ok()) return At(node->place, text.status().message());
      node->scalar = *std::move(text);
    }
    for (Node& item : node->items) SWARM_RETURN_IF_ERROR(Complete(&item));
    std::set<std::string> keys;
    std::vector<Node> bases;
    for (Entry& entry : node->entries) {
      SWARM_RETURN_IF_ERROR(Complete(&entry.value));
      if (entry.key == "<<") {
        const bool several = entry.value.kind == Kind::kList;
        if (several) bases = entry.value.items;
        if (!several) bases.push_back(entry.value);
      } else if (!keys.insert(entry.key).second) {
        return At(entry.place, entry.key + " is there twice");
      }
    }
    std::erase_if(node->entries, [](const Entry& entry) { return entry.key == "<<"; });
    for (const Node& base : bases) {
      if (base.kind != Kind::kMap) return At(base.place, "<< takes a map");
      for (const Entry& entry : base.entries) {
        if (keys.insert(entry.key).second) node->entries.push_back(entry);
      }
    }
    return Status::Ok();
  }

  // One form for each key of a service, so that files can be merged.
  Status Arrange(const fs::path& folder, Node* service) {
    if (service->kind == Kind::kNull) service->kind = Kind::kMap;
    if (service->kind != Kind::kMap) return At(service->place, "a service is a map");
    for (const char* key : {"environment", "labels", "sysctls", "depends_on", "networks"}) {
      if (Node* list = service->Find(key)) ToMap(list);
    }
    if (Node* deploy = service->Find("deploy")) {
      if (Node* labels = deploy->Find("labels")) ToMap(labels);
    }
    if (Node* volumes = service->Find("volumes")) {
      for (Node& volume : volumes->items) {
        Node* source = volume.kind == Kind::kMap ? volume.Find("source") : &volume;
        if (source && source->scalar.starts_with('.')) {
          source->scalar = (folder / source->scalar).lexically_normal().string();
        } else if (source && source->scalar.starts_with("~/")) {
          source->scalar = Find("HOME").value_or("") + source->scalar.substr(1);
        }
      }
    }
    return ReadEnvironment(folder, service);
  }

  // env_file becomes a part of environment, which counts more.
  Status ReadEnvironment(const fs::path& folder, Node* service) {
    Node environment;
    environment.kind = Kind::kMap;
    if (const Node* files = service->Find("env_file")) {
      std::vector<Node> list = files->kind == Kind::kList ? files->items : std::vector{*files};
      for (const Node& item : list) {
        const Node* path = item.kind == Kind::kMap ? item.Find("path") : &item;
        const Node* required = item.Find("required");
        if (!path) return At(item.place, "path is missing");
        const std::string file = (folder / path->scalar).lexically_normal().string();
        const auto text = sources_.read(file);
        if (!text.ok() && required && required->scalar == "false") continue;
        if (!text.ok()) return At(path->place, text.status().message());
        SWARM_ASSIGN_OR_RETURN(const Variables more,
                               ReadVariables(*text, file, [this](auto& n) { return Find(n); }));
        for (const auto& [name, value] : more) {
          Node map;
          map.kind = Kind::kMap;
          map.entries.push_back({name, path->place, Text(path->place, value)});
          Merge(map, "", &environment);
        }
      }
      std::erase_if(service->entries, [](const Entry& entry) { return entry.key == "env_file"; });
    }
    if (Node* given = service->Find("environment")) {
      for (Entry& entry : given->entries) {
        if (entry.value.kind != Kind::kNull) continue;
        if (const auto value = Find(entry.key)) entry.value = Text(entry.place, *value);
      }
      std::erase_if(given->entries, [](const Entry& e) { return e.value.kind == Kind::kNull; });
      Merge(*given, "", &environment);
      *given = std::move(environment);
    } else if (!environment.entries.empty()) {
      service->entries.push_back({"environment", service->place, std::move(environment)});
    }
    return Status::Ok();
  }

  Status Extend(const std::string& file, const Node& services, int depth, Node* service) {
    const Node* extends = service->Find("extends");
    if (!extends) return Status::Ok();
    const Node* name = extends->kind == Kind::kMap ? extends->Find("service") : extends;
    if (!name || name->scalar.empty()) return At(extends->place, "it names no service");
    if (depth > kDeepest) return At(extends->place, "services extend each other for ever");
    Node base;
    const config::Place place = name->place;
    const std::string wanted = name->scalar;
    const Node* elsewhere = extends->kind == Kind::kMap ? extends->Find("file") : nullptr;
    Node other;
    if (elsewhere) {
      const fs::path path = fs::path(file).parent_path() / elsewhere->scalar;
      SWARM_ASSIGN_OR_RETURN(other, ReadFile(path.string(), depth + 1));
    }
    const Node* there = elsewhere ? other.Find("services") : &services;
    const Node* found = there ? there->Find(wanted) : nullptr;
    if (!found) return At(place, "there is no service " + wanted + " to extend");
    base = *found;
    SWARM_RETURN_IF_ERROR(Extend(file, services, depth + 1, &base));
    std::erase_if(service->entries, [](const Entry& entry) { return entry.key == "extends"; });
    // Who depends on whom is not taken over.
    std::erase_if(base.entries, [](const Entry& entry) { return entry.key == "depends_on"; });
    Merge(*service, "", &base);
    *service = std::move(base);
    return Status::Ok();
  }

  static void FindFiles(const fs::path& folder, Node* objects) {
    if (!objects) return;
    for (Entry& object : objects->entries) {
      Node* file = object.value.Find("file");
      if (file) file->scalar = (folder / file->scalar).lexically_normal().string();
    }
  }

  Result<Node> Include(const fs::path& folder, int depth, Node root) {
    const Node* include = root.Find("include");
    if (!include) return root;
    Node out;
    out.kind = Kind::kMap;
    for (const Node& item : include->items) {
      const Node* path = item.kind == Kind::kMap ? item.Find("path") : &item;
      if (!path) return At(item.place, "path is missing");
      const auto paths = path->kind == Kind::kList ? path->items : std::vector{*path};
      for (const Node& one : paths) {
        SWARM_ASSIGN_OR_RETURN(const Node other,
                               ReadFile((folder / one.scalar).lexically_normal(), depth + 1));
        Merge(other, "", &out);
      }
    }
    std::erase_if(root.entries, [](const Entry& entry) { return entry.key == "include"; });
    Merge(root, "", &out);
    return out;
  }

  void DropInactive(Node* root) const {
    Node* services = root->Find("services");
    if (!services) return;
    std::set<std::string> active(sources_.profiles.begin(), sources_.profiles.end());
    std::string more = Find("COMPOSE_PROFILES").value_or("");
    for (std::size_t comma = 0; !more.empty();
         more.erase(0, comma == more.npos ? comma : comma + 1)) {
      comma = more.find(',');
      active.insert(Trim(more.substr(0, comma)));
    }
    std::erase_if(services->entries, [&active](const Entry& entry) {
      const Node* profiles = entry.value.Find("profiles");
      if (!profiles || profiles->items.empty() || active.contains("*")) return false;
      return std::none_of(profiles->items.begin(), profiles->items.end(),
                          [&](const Node& profile) { return active.contains(profile.scalar); });
    });
  }

  const Sources& sources_;
  Variables variables_;
  std::set<std::string> missing_;
};

void Emit(const Node& node, YAML::Emitter* out, bool text = false) {
  switch (node.kind) {
    case Kind::kNull:
      *out << YAML::Null;
      return;
    case Kind::kScalar: {
      // What stood in quotes keeps them: without, it could be read as something else.
      const bool plain = !node.scalar.empty() && Trim(node.scalar) == node.scalar &&
                         Escaped(node.scalar) == node.scalar;
      *out << (plain && !text && !node.quoted ? YAML::Auto : YAML::DoubleQuoted) << node.scalar;
      return;
    }
    case Kind::kList:
      *out << YAML::BeginSeq;
      for (const Node& item : node.items) Emit(item, out);
      *out << YAML::EndSeq;
      return;
    case Kind::kMap:
      *out << YAML::BeginMap;
      for (const Entry& entry : node.entries) {
        *out << YAML::Key << (Escaped(entry.key) == entry.key ? YAML::Auto : YAML::DoubleQuoted)
             << entry.key << YAML::Value;
        // Docker's client wants it to be text.
        Emit(entry.value, out, entry.key == "version");
      }
      *out << YAML::EndMap;
      return;
  }
}

}  // namespace

Result<Project> ReadProject(const Sources& sources) { return Reader(sources).Run(); }

std::string ToYaml(const Node& root) {
  YAML::Emitter out;
  Emit(root, &out);
  return std::string(out.c_str()) + "\n";
}

}  // namespace swarm::ctl::compose
