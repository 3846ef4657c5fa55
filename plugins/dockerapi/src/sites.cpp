#include "sites.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/json.h"
#include "everywhere.h"
#include "objects.h"

namespace swarm::dockerapi {
namespace {

constexpr const char* kProject = "com.docker.compose.project";
constexpr std::int64_t kMostCpus = 1'000'000;
// In microseconds. A larger one would not fit after its conversion.
constexpr std::int64_t kLargestQuota = 9'000'000'000;

// An engine that does not say has none.
std::vector<Json> EntriesOf(const Said& said, const char* key = "Id", const char* list = "") {
  auto entries = ListIn(said, key, list);
  return entries.ok() ? *std::move(entries) : std::vector<Json>();
}

std::string ProjectOf(const Json& object) {
  const Json* labels = FindField(object, "Labels");
  return labels != nullptr ? TextIn(*labels, kProject) : "";
}

Resident ReadResident(const Json& listed) {
  Resident out;
  out.id = TextIn(listed, "Id");
  if (const Json* names = FindField(listed, "Names"); names != nullptr) {
    for (const Json& name : *names) {
      const std::string text = name.is_string() ? name.get<std::string>() : "";
      if (text.rfind('/') == 0) out.name = text.substr(1);
    }
  }
  if (const Json* labels = FindField(listed, "Labels"); labels != nullptr) {
    for (const auto& [key, value] : labels->items()) {
      if (value.is_string()) out.labels[key] = value.get<std::string>();
    }
  }
  const std::string state = TextIn(listed, "State");
  out.begun = state != "created";
  out.ended = state == "exited" || state == "dead" || state == "removing";
  if (const Json* ports = FindField(listed, "Ports"); ports != nullptr) {
    for (const Json& port : *ports) {
      const auto number = NumberIn(port, "PublicPort");
      if (number != 0) {
        out.ports.push_back({TextIn(port, "IP"), static_cast<int>(number), TextIn(port, "Type")});
      }
    }
  }
  return out;
}

// The node of the cluster, with what the engine says of itself besides.
pb::Node NodeOf(const Engine& engine, const pb::ListNodesResponse* nodes) {
  pb::Node out;
  if (nodes != nullptr) {
    for (const pb::Node& node : nodes->nodes()) {
      if (node.id() == engine.node_id()) out = node;
    }
  }
  out.set_id(engine.node_id());
  auto* about = out.mutable_description();
  about->set_hostname(engine.name());
  const auto info = engine.info();
  if (!info) return out;
  about->mutable_platform()->set_os(TextIn(*info, "OSType"));
  about->mutable_resources()->set_nano_cpus(AmountIn(*info, "NCPU", kMostCpus) * 1'000'000'000);
  about->mutable_resources()->set_memory_bytes(AmountIn(*info, "MemTotal"));
  auto& labels = *about->mutable_engine()->mutable_labels();
  constexpr std::array<std::pair<const char*, const char*>, 3> kBuiltIn = {
      {{"storagedriver", "Driver"},
       {"kernelversion", "KernelVersion"},
       {"operatingsystem", "OperatingSystem"}}};
  for (const auto& [label, field] : kBuiltIn) labels[label] = TextIn(*info, field);
  if (const Json* own = FindField(*info, "Labels"); own != nullptr && own->is_array()) {
    for (const Json& label : *own) {
      const std::string text = label.is_string() ? label.get<std::string>() : "";
      const std::size_t equal = text.find('=');
      if (equal != text.npos) labels[text.substr(0, equal)] = text.substr(equal + 1);
    }
  }
  return out;
}

class Look {
 public:
  Look(Engines& engines, const Needs& needs) : engines_(engines), needs_(needs) {}

  Sites Take(const pb::ListNodesResponse* nodes) {
    const std::vector<EnginePtr> ready = engines_.Ready();
    const bool with_rest =
        !needs_.networks.empty() || !needs_.volumes.empty() || !needs_.project.empty();
    const auto& affinities = needs_.wishes.affinities;
    const bool with_images = std::any_of(affinities.begin(), affinities.end(),
                                         [](const auto& one) { return one.key == "image"; });
    const auto ask = [&ready](bool wanted, const char* path) {
      return AskAll(wanted ? ready : std::vector<EnginePtr>(),
                    [path](const Engine&) { return engine::Request::Get(path).Query("all", "1"); });
    };
    auto containers = ask(true, "/containers/json");
    auto images = ask(with_images, "/images/json");
    auto networks = ask(with_rest, "/networks");
    auto volumes = ask(with_rest, "/volumes");
    const auto listed = containers.get();
    sites_.silence = Silence(engines_, listed);
    for (const Said& said : listed) {
      const auto residents = ListIn(said);
      if (!residents.ok()) {
        if (said.reply.http_status != 0) {
          sites_.silence += " (" + residents.status().message() + ")";
        }
        continue;
      }
      Site site;
      site.node = NodeOf(*said.engine, nodes);
      for (const Json& one : *residents) {
        site.containers.push_back(ReadResident(one));
        site.projects.insert(ProjectOf(one));
      }
      sites_.engines.push_back(said.engine);
      sites_.all.push_back(std::move(site));
    }
    for (const Said& said : images.get()) AddImages(said);
    for (const Said& said : networks.get()) AddNetworks(said);
    for (const Said& said : volumes.get()) AddVolumes(said);
    AddDetails();
    return std::move(sites_);
  }

 private:
  // Null if the engine has not answered everything.
  Site* SiteOf(const Said& said) {
    const auto place = std::find(sites_.engines.begin(), sites_.engines.end(), said.engine);
    return place == sites_.engines.end()
               ? nullptr
               : &sites_.all[static_cast<std::size_t>(place - sites_.engines.begin())];
  }

  void AddImages(const Said& said) {
    Site* site = SiteOf(said);
    if (site == nullptr) return;
    for (const Json& image : EntriesOf(said)) {
      site->images.push_back(TextIn(image, "Id"));
      for (const char* field : {"RepoTags", "RepoDigests"}) {
        const Json* names = FindField(image, field);
        if (names == nullptr) continue;
        for (const Json& name : *names) {
          if (name.is_string()) site->images.push_back(name.get<std::string>());
        }
      }
    }
  }

  void AddNetworks(const Said& said) {
    Site* site = SiteOf(said);
    if (site == nullptr) return;
    for (const Json& network : EntriesOf(said)) {
      if (TextIn(network, "Scope") != "local") continue;
      site->networks.insert({TextIn(network, "Name"), TextIn(network, "Id")});
      site->projects.insert(ProjectOf(network));
    }
  }

  void AddVolumes(const Said& said) {
    Site* site = SiteOf(said);
    if (site == nullptr) return;
    for (const Json& volume : EntriesOf(said, "Name", "Volumes")) {
      site->volumes.insert(TextIn(volume, "Name"));
      site->projects.insert(ProjectOf(volume));
    }
  }

  // What lists do not tell: what containers may take up, and the ports of those that have not
  // begun. Each engine is asked for one after another.
  void AddDetails() {
    const bool all = needs_.nano_cpus > 0 || needs_.memory > 0;
    if (!all && needs_.ports.empty()) return;
    std::map<const Engine*, std::vector<Resident*>> open;
    for (std::size_t i = 0; i < sites_.all.size(); ++i) {
      for (Resident& container : sites_.all[i].containers) {
        if (!container.begun || (all && !container.ended)) {
          open[sites_.engines[i].get()].push_back(&container);
        }
      }
    }
    while (!open.empty()) {
      std::vector<EnginePtr> asked;
      for (const EnginePtr& engine : sites_.engines) {
        if (open.contains(engine.get())) asked.push_back(engine);
      }
      const auto said = AskAll(asked, [&open](const Engine& engine) {
                          return engine::Request::Get(
                              "/containers/" + engine::Escape(open[&engine].back()->id) + "/json");
                        }).get();
      for (const Said& one : said) {
        auto& rest = open[one.engine.get()];
        if (one.reply.ok()) {
          const Json about = base::ParseJson(one.reply.body);
          const Json* host = FindField(about, "HostConfig");
          if (host != nullptr) ReadHostConfig(*host, rest.back());
        }
        rest.pop_back();
        // One that has stopped answering keeps nobody waiting.
        if (rest.empty() || one.engine->silent()) open.erase(one.engine.get());
      }
    }
  }

  Engines& engines_;
  const Needs& needs_;
  Sites sites_;
};

}  // namespace

void ReadHostConfig(const Json& host, Resident* out) {
  out->nano_cpus = AmountIn(host, "NanoCpus");
  const auto period = NumberIn(host, "CpuPeriod");
  if (out->nano_cpus == 0 && period > 0) {
    out->nano_cpus = std::min(AmountIn(host, "CpuQuota", kLargestQuota) * 1'000'000'000 / period,
                              kLargestAmount);
  }
  out->memory = AmountIn(host, "Memory");
  const Json* bindings = FindField(host, "PortBindings");
  if (bindings == nullptr || !bindings->is_object() || !out->ports.empty()) return;
  for (const auto& [port, places] : bindings->items()) {
    if (!places.is_array()) continue;
    const std::size_t slash = port.find('/');
    for (const Json& place : places) {
      // "8000-8010" leaves the choice to the engine.
      const std::string text = TextIn(place, "HostPort");
      int number = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
      if (error != std::errc() || end != text.data() + text.size()) continue;
      out->ports.push_back(
          {TextIn(place, "HostIp"), number, slash == port.npos ? "tcp" : port.substr(slash + 1)});
    }
  }
}

Sites LookAround(Api& api, const Needs& needs) {
  const SteadyTime since = api.clock.SteadyNow();
  // Without a leader, placement goes on with what the engines say.
  const auto nodes = List<Nodes>(api.manager, {});
  Sites out = Look(*api.engines, needs).Take(nodes.ok() ? nodes->get() : nullptr);
  out.since = since;
  return out;
}

}  // namespace swarm::dockerapi
