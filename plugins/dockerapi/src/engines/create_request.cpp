#include "engines/create_request.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/json.h"
#include "classic/wishes.h"
#include "engines/engine_inventory.h"
#include "engines/fan_out.h"
#include "engines/finder.h"

namespace swarm::dockerapi {
namespace {

constexpr std::string_view kContainerModePrefix = "container:";

Json* FindObjectField(Json& object, const char* name) {
  const auto field = object.find(name);
  return field != object.end() && field->is_object() ? &*field : nullptr;
}

class CreateRequestReader {
 public:
  CreateRequestReader(const std::vector<EnginePtr>& engines, Json* body)
      : engines_(engines), body_(*body) {}

  Result<CreateRequest> Read() {
    SWARM_RETURN_IF_ERROR(ReadExpressions());
    out_.image = TextIn(body_, "Image");
    if (Json* host = FindObjectField(body_, "HostConfig")) {
      ContainerInfo itself;
      ReadHostConfig(*host, &itself);
      out_.requirements.ports = itself.ports;
      out_.requirements.nano_cpus = itself.nano_cpus;
      out_.requirements.memory = itself.memory;
      ReadNetworkMode(host);
      ReadLinkedContainers(*host);
      ReadVolumes(host);
    }
    if (Json* endpoints = FindEndpointsConfig(body_)) {
      Json now = Json::object();
      for (auto& [name, settings] : endpoints->items()) {
        const std::string plain = Unqualified(name);
        AddNetwork(plain);
        now[plain] = settings;
      }
      *endpoints = std::move(now);
    }
    return std::move(out_);
  }

 private:
  // Returns "data" for "db7/data" if an engine is called db7, and pins the container to that
  // engine.
  std::string Unqualified(const std::string& text) {
    QualifiedName qualified = SplitName(text);
    const bool is_engine = !qualified.engine.empty() && !text.starts_with('/') &&
                           std::any_of(engines_.begin(), engines_.end(), [&](const auto& engine) {
                             return engine->IsCalled(qualified.engine);
                           });
    if (!is_engine) return text;
    out_.engine = qualified.engine;
    return qualified.name;
  }

  void AddNetwork(const std::string& name) {
    auto& all = out_.requirements.networks;
    if (!IsPredefinedNetworkName(name) && std::find(all.begin(), all.end(), name) == all.end()) {
      all.push_back(name);
    }
  }

  void ReadNetworkMode(Json* host) {
    const std::string mode = TextIn(*host, "NetworkMode");
    if (mode.empty() || mode.starts_with(kContainerModePrefix)) return;
    const std::string plain = Unqualified(mode);
    AddNetwork(plain);
    (*host)["NetworkMode"] = plain;
  }

  // Finds the containers whose namespaces, volumes or addresses the new container uses.
  void ReadLinkedContainers(const Json& host) {
    auto& all = out_.requirements.containers;
    for (const char* mode : {"NetworkMode", "IpcMode", "PidMode"}) {
      const std::string text = TextIn(host, mode);
      if (text.starts_with(kContainerModePrefix))
        all.push_back(text.substr(kContainerModePrefix.size()));
    }
    for (const char* list : {"VolumesFrom", "Links"}) {
      for (const std::string& text : StringListIn(host, list)) {
        const std::string name = text.substr(0, text.find(':'));
        all.push_back(name.starts_with('/') ? name.substr(1) : name);
      }
    }
  }

  void ReadVolumes(Json* host) {
    std::vector<std::string> binds = StringListIn(*host, "Binds");
    for (std::string& bind : binds) {
      const std::size_t colon = bind.find(':');
      if (colon == bind.npos || bind.starts_with('/') || bind.starts_with('.')) continue;
      const std::string volume = Unqualified(bind.substr(0, colon));
      out_.requirements.volumes.push_back(volume);
      bind.replace(0, colon, volume);
    }
    if (!binds.empty()) (*host)["Binds"] = binds;
    const auto mounts = host->find("Mounts");
    if (mounts == host->end() || !mounts->is_array()) return;
    for (Json& mount : *mounts) {
      const std::string source = TextIn(mount, "Source");
      if (TextIn(mount, "Type") != "volume" || source.empty()) continue;
      mount["Source"] = Unqualified(source);
      out_.requirements.volumes.push_back(mount["Source"].get<std::string>());
    }
  }

  Status ReadExpressions() {
    classic::pb::ContainerSpec container;
    Json labels = Json::object();
    if (const Json* all = FindField(body_, "Labels"); all != nullptr && all->is_object()) {
      labels = *all;
    }
    for (const auto& [key, value] : labels.items()) {
      if (value.is_string()) (*container.mutable_labels())[key] = value.get<std::string>();
    }
    std::vector<std::string> rest;
    for (const std::string& entry : StringListIn(body_, "Env")) {
      if (classic::AsLabelEntry(entry)) {
        container.add_env(entry);
      } else if (entry.starts_with("reschedule:")) {
        out_.warnings.push_back(entry +
                                " has no effect: containers stay on their engines. Use a service, "
                                "whose tasks are replaced");
      } else {
        rest.push_back(entry);
      }
    }
    SWARM_ASSIGN_OR_RETURN(out_.requirements.wishes, classic::WishesOf({}, container));
    if (container.env().empty() && out_.warnings.empty()) return Status::Ok();
    // Store expressions as labels, which are visible and survive when a client recreates the
    // container.
    for (const std::string& entry : container.env()) {
      const auto [label, expression] = *classic::AsLabelEntry(entry);
      const std::string key(label);
      Json list = base::ParseJson(TextIn(labels, key));
      if (!list.is_array()) list = Json::array();
      list.push_back(expression);
      labels[key] = base::WriteJson(list);
    }
    body_["Env"] = rest;
    body_["Labels"] = std::move(labels);
    return Status::Ok();
  }

  const std::vector<EnginePtr>& engines_;
  Json& body_;
  CreateRequest out_;
};

}  // namespace

Result<CreateRequest> ReadCreateRequest(const std::vector<EnginePtr>& engines, Json* body) {
  return CreateRequestReader(engines, body).Read();
}

bool IsPredefinedNetworkName(std::string_view name) {
  constexpr std::array<std::string_view, 6> kNames = {"",     "default", "bridge",
                                                      "host", "none",    "nat"};
  return std::ranges::find(kNames, name) != kNames.end();
}

Json* FindEndpointsConfig(Json& body) {
  Json* networking = FindObjectField(body, "NetworkingConfig");
  return networking != nullptr ? FindObjectField(*networking, "EndpointsConfig") : nullptr;
}

}  // namespace swarm::dockerapi
