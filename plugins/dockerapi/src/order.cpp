#include "order.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/json.h"
#include "classic/wishes.h"
#include "finder.h"
#include "sites.h"

namespace swarm::dockerapi {
namespace {

constexpr std::string_view kOfContainer = "container:";

bool IsOnEveryEngine(std::string_view network) {
  constexpr std::array<std::string_view, 6> kPredefined = {"",     "default", "bridge",
                                                           "host", "none",    "nat"};
  return std::find(kPredefined.begin(), kPredefined.end(), network) != kPredefined.end();
}

class OrderReader {
 public:
  OrderReader(const std::vector<EnginePtr>& engines, Json* body)
      : engines_(engines), body_(*body) {}

  Result<Order> Read() {
    SWARM_RETURN_IF_ERROR(ReadWishes());
    out_.image = TextIn(body_, "Image");
    if (Json* host = PartOf(body_, "HostConfig")) {
      Resident itself;
      ReadHostConfig(*host, &itself);
      out_.needs.ports = itself.ports;
      out_.needs.nano_cpus = itself.nano_cpus;
      out_.needs.memory = itself.memory;
      ReadNetworkMode(host);
      ReadNeighbours(*host);
      ReadVolumes(host);
    }
    Json* networking = PartOf(body_, "NetworkingConfig");
    Json* endpoints = networking != nullptr ? PartOf(*networking, "EndpointsConfig") : nullptr;
    if (endpoints != nullptr) {
      Json now = Json::object();
      for (auto& [name, settings] : endpoints->items()) {
        const std::string plain = Plain(name);
        AddNetwork(plain);
        now[plain] = settings;
      }
      *endpoints = std::move(now);
    }
    return std::move(out_);
  }

 private:
  static Json* PartOf(Json& object, const char* name) {
    const auto part = object.find(name);
    return part != object.end() && part->is_object() ? &*part : nullptr;
  }
  static std::vector<std::string> TextsIn(const Json& object, const char* name) {
    std::vector<std::string> out;
    const Json* list = FindField(object, name);
    if (list == nullptr || !list->is_array()) return out;
    for (const Json& text : *list) {
      if (text.is_string()) out.push_back(text.get<std::string>());
    }
    return out;
  }

  // "data" of "db7/data", if an engine is called so; it is remembered.
  std::string Plain(const std::string& text) {
    Place place = PlaceOf(text);
    const bool is_engine = !place.engine.empty() && !text.starts_with('/') &&
                           std::any_of(engines_.begin(), engines_.end(), [&](const auto& engine) {
                             return IsCalled(*engine, place.engine);
                           });
    if (!is_engine) return text;
    out_.engine = place.engine;
    return place.name;
  }

  void AddNetwork(const std::string& name) {
    auto& all = out_.needs.networks;
    if (!IsOnEveryEngine(name) && std::find(all.begin(), all.end(), name) == all.end()) {
      all.push_back(name);
    }
  }

  void ReadNetworkMode(Json* host) {
    const std::string mode = TextIn(*host, "NetworkMode");
    if (mode.empty() || mode.starts_with(kOfContainer)) return;
    const std::string plain = Plain(mode);
    AddNetwork(plain);
    (*host)["NetworkMode"] = plain;
  }

  // Containers whose namespaces, volumes or addresses it uses.
  void ReadNeighbours(const Json& host) {
    auto& all = out_.needs.containers;
    for (const char* mode : {"NetworkMode", "IpcMode", "PidMode"}) {
      const std::string text = TextIn(host, mode);
      if (text.starts_with(kOfContainer)) all.push_back(text.substr(kOfContainer.size()));
    }
    for (const char* list : {"VolumesFrom", "Links"}) {
      for (const std::string& text : TextsIn(host, list)) {
        const std::string name = text.substr(0, text.find(':'));
        all.push_back(name.starts_with('/') ? name.substr(1) : name);
      }
    }
  }

  void ReadVolumes(Json* host) {
    std::vector<std::string> binds = TextsIn(*host, "Binds");
    for (std::string& bind : binds) {
      const std::size_t colon = bind.find(':');
      if (colon == bind.npos || bind.starts_with('/') || bind.starts_with('.')) continue;
      const std::string volume = Plain(bind.substr(0, colon));
      out_.needs.volumes.push_back(volume);
      bind.replace(0, colon, volume);
    }
    if (!binds.empty()) (*host)["Binds"] = binds;
    const auto mounts = host->find("Mounts");
    if (mounts == host->end() || !mounts->is_array()) return;
    for (Json& mount : *mounts) {
      const std::string source = TextIn(mount, "Source");
      if (TextIn(mount, "Type") != "volume" || source.empty()) continue;
      mount["Source"] = Plain(source);
      out_.needs.volumes.push_back(mount["Source"].get<std::string>());
    }
  }

  Status ReadWishes() {
    classic::pb::ContainerSpec container;
    Json labels = Json::object();
    if (const Json* all = FindField(body_, "Labels"); all != nullptr && all->is_object()) {
      labels = *all;
    }
    for (const auto& [key, value] : labels.items()) {
      if (value.is_string()) (*container.mutable_labels())[key] = value.get<std::string>();
    }
    std::vector<std::string> rest;
    for (const std::string& entry : TextsIn(body_, "Env")) {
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
    SWARM_ASSIGN_OR_RETURN(out_.needs.wishes, classic::WishesOf({}, container));
    if (container.env().empty() && out_.warnings.empty()) return Status::Ok();
    // As labels they can be seen, and are kept when the container is made again.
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
  Order out_;
};

}  // namespace

Result<Order> ReadOrder(const std::vector<EnginePtr>& engines, Json* body) {
  return OrderReader(engines, body).Read();
}

}  // namespace swarm::dockerapi
