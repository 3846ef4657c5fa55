#include "compose/stack.h"

#include <algorithm>
#include <set>

#include "cli/ip_ranges.h"
#include "compose/map_reader.h"
#include "compose/ports.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

using config::Entry;
using config::Node;
using Kind = Node::Kind;

const Node* PartOf(const Node& root, const char* key) {
  const Node* part = root.Find(key);
  return part && part->kind == Kind::kMap ? part : nullptr;
}

// `external: true`, or the older `external: {name: x}`.
Status ReadExternal(MapReader* map, bool* external, std::string* name) {
  const Node* found = map->Get("external");
  if (!found) return Status::Ok();
  if (found->kind == Kind::kScalar) return map->Bool("external", external);
  *external = true;
  const Node* inside = found->Find("name");
  if (inside) *name = inside->scalar;
  return Status::Ok();
}

Status ReadAddresses(const Node* ipam, pb::IPAMOptions* out, std::vector<std::string>* warnings) {
  MapReader map(ipam, "ipam");
  if (map.Get("driver")) {
    SWARM_RETURN_IF_ERROR(map.Text("driver", out->mutable_driver()->mutable_name()));
  }
  if (const Node* configs = map.Get("config")) {
    for (const Node& item : configs->items) {
      MapReader one(&item, "ipam.config");
      auto* config = out->add_configs();
      SWARM_RETURN_IF_ERROR(one.Text("subnet", config->mutable_subnet()));
      SWARM_RETURN_IF_ERROR(one.Text("ip_range", config->mutable_range()));
      SWARM_RETURN_IF_ERROR(one.Text("gateway", config->mutable_gateway()));
      SWARM_RETURN_IF_ERROR(one.Finish({"aux_addresses"}, warnings));
    }
  }
  return map.Finish({"options"}, warnings);
}

Result<StackNetwork> ReadNetwork(const Node& node, const std::string& key, const std::string& scope,
                                 std::vector<std::string>* warnings) {
  StackNetwork out;
  MapReader map(&node, "networks." + key);
  pb::NetworkSpec& spec = out.spec;
  std::string* name = spec.mutable_annotations()->mutable_name();
  SWARM_RETURN_IF_ERROR(ReadExternal(&map, &out.external, name));
  SWARM_RETURN_IF_ERROR(map.Text("name", name));
  if (name->empty()) *name = out.external ? key : scope + "_" + key;
  SWARM_RETURN_IF_ERROR(map.Text("driver", spec.mutable_driver_config()->mutable_name()));
  if (spec.driver_config().name().empty()) spec.mutable_driver_config()->set_name("overlay");
  SWARM_RETURN_IF_ERROR(map.Pairs("driver_opts", spec.mutable_driver_config()->mutable_options()));
  bool attachable = false;
  bool internal = false;
  bool ipv6 = false;
  SWARM_RETURN_IF_ERROR(map.Bool("attachable", &attachable));
  SWARM_RETURN_IF_ERROR(map.Bool("internal", &internal));
  SWARM_RETURN_IF_ERROR(map.Bool("enable_ipv6", &ipv6));
  spec.set_attachable(attachable);
  spec.set_internal(internal);
  spec.set_ipv6_enabled(ipv6);
  SWARM_RETURN_IF_ERROR(map.Pairs("labels", spec.mutable_annotations()->mutable_labels()));
  (*spec.mutable_annotations()->mutable_labels())[kNamespace] = scope;
  if (const Node* ipam = map.Get("ipam")) {
    SWARM_RETURN_IF_ERROR(ReadAddresses(ipam, spec.mutable_ipam(), warnings));
  }
  SWARM_RETURN_IF_ERROR(map.Finish({"enable_ipv4"}, warnings));
  return out;
}

// `kind`: "secrets" or "configs".
Result<StackFile> ReadFile(const Node& node, const std::string& kind, const std::string& key,
                           const std::string& scope, const Sources& sources,
                           std::vector<std::string>* warnings) {
  StackFile out;
  MapReader map(&node, kind + "." + key);
  SWARM_RETURN_IF_ERROR(ReadExternal(&map, &out.external, &out.name));
  SWARM_RETURN_IF_ERROR(map.Text("name", &out.name));
  if (out.name.empty()) out.name = out.external ? key : scope + "_" + key;
  std::string file;
  std::string variable;
  SWARM_RETURN_IF_ERROR(map.Text("file", &file));
  SWARM_RETURN_IF_ERROR(map.Text("environment", &variable));
  SWARM_RETURN_IF_ERROR(map.Text("content", &out.data));
  SWARM_RETURN_IF_ERROR(map.Text("template_driver", &out.templating));
  if (kind == "secrets") SWARM_RETURN_IF_ERROR(map.Text("driver", &out.driver));
  SWARM_RETURN_IF_ERROR(map.Pairs("labels", &out.labels));
  out.labels[kNamespace] = scope;
  SWARM_RETURN_IF_ERROR(map.Finish({"driver_opts"}, warnings));
  if (!file.empty()) {
    auto data = sources.read(file);
    if (!data.ok()) return Wrong(*node.Find("file"), data.status().message());
    out.data = *std::move(data);
  } else if (!variable.empty()) {
    const auto value = sources.environment(variable);
    if (!value) return Wrong(*node.Find("environment"), "variable " + variable + " is not set");
    out.data = *value;
  }
  if (out.data.empty() && out.driver.empty() && !out.external) {
    return Wrong(node, kind + "." + key + " has no content: add file, environment or content");
  }
  return out;
}

Status Missing(const std::string& key, const std::string& needed) {
  return {Code::kInvalidArgument,
          "service " + key + " depends on " + needed + ", which is not in the stack"};
}

// Puts each service behind those it needs.
class Order {
 public:
  explicit Order(std::map<std::string, StackService> services) : services_(std::move(services)) {}

  Status Add(const std::string& key, std::vector<std::pair<std::string, StackService>>* out) {
    if (done_.contains(key)) return Status::Ok();
    if (!under_way_.insert(key).second) {
      return {Code::kInvalidArgument, "service " + key + " depends on itself"};
    }
    const StackService& service = services_.at(key);
    for (const auto& [needed, condition] : service.needs) {
      if (!services_.contains(needed)) {
        return Missing(key, needed);
      }
      SWARM_RETURN_IF_ERROR(Add(needed, out));
    }
    done_.insert(key);
    out->emplace_back(key, service);
    return Status::Ok();
  }

 private:
  const std::map<std::string, StackService> services_;
  std::set<std::string> under_way_;
  std::set<std::string> done_;
};

std::string AloneOnDefault(const std::map<std::string, StackService>& services) {
  std::string out;
  for (const auto& [key, service] : services) {
    const auto& uses = service.spec.task().networks();
    if (std::ranges::none_of(uses, [](const auto& use) { return use.target() == "default"; })) {
      continue;
    }
    if (!out.empty() || uses.size() > 1) return "";
    out = key;
  }
  return out;
}

Status ReadServices(const Node& root, Stack* out) {
  const Node* services = PartOf(root, "services");
  if (!services || services->entries.empty()) {
    return {Code::kInvalidArgument, "there are no services to deploy"};
  }
  std::map<std::string, StackService> all;
  std::set<std::string> networks;
  std::size_t ports = 0;
  for (const Entry& entry : services->entries) {
    SWARM_ASSIGN_OR_RETURN(all[entry.key],
                           ToService(entry.value, entry.key, root, out->name, &out->warnings));
    ports += all[entry.key].spec.endpoint().ports_size();
    SWARM_RETURN_IF_ERROR(CheckPortCount(entry.value, ports));
    for (const auto& use : all[entry.key].spec.task().networks()) networks.insert(use.target());
  }
  for (const std::string& key : networks) {
    const Node* given = PartOf(root, "networks") ? root.Find("networks")->Find(key) : nullptr;
    // Services that name no network meet in one of this name.
    if (!given && key != "default") {
      return {Code::kInvalidArgument, "network " + key + " is not defined under networks"};
    }
    if (!given) out->alone_on_default = AloneOnDefault(all);
    SWARM_ASSIGN_OR_RETURN(out->networks[key],
                           ReadNetwork(given ? *given : Node(), key, out->name, &out->warnings));
  }
  for (auto& [key, service] : all) {
    for (auto& use : *service.spec.mutable_task()->mutable_networks()) {
      use.set_target(out->networks.at(use.target()).spec.annotations().name());
    }
    auto* uses = service.spec.mutable_task()->mutable_networks();
    std::sort(uses->begin(), uses->end(),
              [](const auto& a, const auto& b) { return a.target() < b.target(); });
  }
  Order order(all);
  for (const Entry& entry : services->entries) {
    SWARM_RETURN_IF_ERROR(order.Add(entry.key, &out->services));
  }
  return Status::Ok();
}

}  // namespace

Result<Stack> ToStack(const Project& project, const std::string& name, const Sources& sources) {
  Stack out;
  out.warnings = project.warnings;
  const Node& root = project.root;
  MapReader top(&root, "");
  SWARM_RETURN_IF_ERROR(top.Text("name", &out.name));
  if (!name.empty()) out.name = name;
  if (IsBlank(out.name)) {
    return Status(Code::kInvalidArgument, "the stack has no name: add one to the command");
  }
  for (const char* key : {"version", "services", "networks", "volumes", "secrets", "configs"}) {
    (void)top.Get(key);
  }
  SWARM_RETURN_IF_ERROR(top.Finish({"models"}, &out.warnings));
  SWARM_RETURN_IF_ERROR(ReadServices(root, &out));
  std::set<std::string> used_secrets;
  std::set<std::string> used_configs;
  for (const auto& [key, service] : out.services) {
    const pb::ContainerSpec& container = service.spec.task().container();
    for (const auto& use : container.secrets()) used_secrets.insert(use.secret_name());
    for (const auto& use : container.configs()) used_configs.insert(use.config_name());
  }
  for (const auto& [kind, used, files] : {std::tuple("secrets", &used_secrets, &out.secrets),
                                          std::tuple("configs", &used_configs, &out.configs)}) {
    for (const std::string& key : *used) {
      const Node* given = PartOf(root, kind) ? root.Find(kind)->Find(key) : nullptr;
      if (!given) {
        return Status(Code::kInvalidArgument,
                      key + " is used by a service, and not defined under " + kind);
      }
      SWARM_ASSIGN_OR_RETURN((*files)[key],
                             ReadFile(*given, kind, key, out.name, sources, &out.warnings));
    }
  }
  return out;
}

}  // namespace swarm::ctl::compose
