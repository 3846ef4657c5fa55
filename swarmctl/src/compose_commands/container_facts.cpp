#include "compose_commands/container_facts.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "builder/build_names.h"
#include "output/words.h"
#include "privileges/publish_addresses.h"
#include "registry/reference.h"
#include "rollout/objects.h"

namespace swarm::ctl {
namespace {

bool NameSameImage(const registry::Reference& wanted, const swarmd::v1::Image& image) {
  if (!wanted.digest.empty())
    return image.digest() == wanted.digest || image.manifest() == wanted.digest;
  const auto name = registry::ParseReference(image.name());
  return name.ok() && name->digest.empty() && name->tag == wanted.tag &&
         name->FamiliarName() == wanted.FamiliarName();
}

// Returns "" if the task runs whatever has the tag on its node.
std::string PinnedDigestOf(const pb::Task& task, const swarmd::v1::StackImageFacts& facts) {
  const auto service = facts.services().find(task.service_annotations().name());
  if (service == facts.services().end()) return "";
  const swarmd::v1::ImagePin& pin = service->second.pin();
  if (pin.image() != task.spec().container().image()) return "";
  const auto own = pin.node_digests().find(task.node_id());
  return own == pin.node_digests().end() ? pin.digest() : own->second;
}

swarmd::v1::Image ImageOfEngine(const swarmd::v1::EngineReport::Tag& tag) {
  swarmd::v1::Image out;
  out.set_id(tag.id());
  out.set_size(tag.size());
  *out.mutable_defaults() = tag.defaults();
  if (tag.has_created_at()) *out.mutable_created_at() = tag.created_at();
  if (tag.has_named_at()) *out.mutable_named_at() = tag.named_at();
  return out;
}

// A node reports the host-mode ports of a task, with the numbers that it has chosen.
privileges::PortConfigs PublishedPortsOf(const ComposeContainer& container) {
  privileges::PortConfigs out = container.task().status().port_status().ports();
  for (pb::PortConfig& port : out) port.set_publish_mode(pb::PortConfig::HOST);
  for (const pb::PortConfig& port : container.service->endpoint().ports()) {
    if (port.publish_mode() != pb::PortConfig::HOST) *out.Add() = port;
  }
  return out;
}

}  // namespace

swarmd::v1::ListImagesRequest ContainerImages::RequestFor(
    const std::string& stack, const std::vector<ComposeContainer>& containers) {
  std::set<std::string> names;
  for (const ComposeContainer& one : containers)
    names.insert(one.task().spec().container().image());
  swarmd::v1::ListImagesRequest out;
  out.set_stack(stack);
  out.mutable_names()->Assign(names.begin(), names.end());
  return out;
}

swarmd::v1::Image ContainerImages::Of(const ComposeContainer& container) const {
  const pb::Task& task = container.task();
  const std::string& name = task.spec().container().image();
  const auto& engines = listed_.of_stack().engines();
  const auto engine =
      std::ranges::find(engines, task.node_id(), &swarmd::v1::EngineReport::node_id);
  // Under the other executors, a container has its task's ID.
  if (engine != engines.end() && container.id() != task.id()) {
    const auto tag = std::ranges::find(engine->tags(), name, &swarmd::v1::EngineReport::Tag::name);
    if (tag != engine->tags().end()) return ImageOfEngine(*tag);
  }
  auto wanted = registry::ParseReference(name);
  if (!wanted.ok()) return {};
  if (wanted->digest.empty()) wanted->digest = PinnedDigestOf(task, listed_.of_stack());
  const swarmd::v1::Image* found = nullptr;
  for (const swarmd::v1::Image& image : listed_.images()) {
    if (!NameSameImage(*wanted, image)) continue;
    if (found == nullptr || std::ranges::contains(image.nodes(), task.node_id())) found = &image;
  }
  return found != nullptr ? *found : swarmd::v1::Image();
}

std::string WrittenImage(const ComposeContainer& container) {
  const pb::ContainerSpec& spec = container.task().spec().container();
  const auto& labels = container.task().service_annotations().labels();
  const auto written = labels.find(rollout::kImageLabel);
  std::string name = written == labels.end() ? spec.image() : written->second;
  if (const std::string id = BuildIdIn(name); !id.empty()) {
    // The build's suffix follows "-", or ":" if the tag is "latest".
    name.resize(std::min(name.size(), name.find_last_of("-:", name.rfind("build-" + id))));
  }
  return name;
}

std::vector<ContainerPort> PortsOfContainer(const ComposeContainer& container,
                                            const swarmd::v1::ImageDefaults& image) {
  if (container.state() != model::ContainerState::kRunning) return {};
  const pb::Task& task = container.task();
  model::ExposedPorts exposed = model::ExposedPortsOf(task);
  const std::vector<std::string> of_image(image.exposed_ports().begin(),
                                          image.exposed_ports().end());
  exposed.merge(model::ParseExposedPorts(Join(of_image, ",")).value_or(model::ExposedPorts()));

  // The label names a port whose number the node chooses by its target.
  std::map<std::tuple<std::uint32_t, int, std::uint32_t>, std::vector<std::string>> addresses;
  const auto addressed = privileges::ResolveAddresses(
      model::Of(task).Value(option::kPublishAddress), task.endpoint().ports());
  for (const auto& one : addressed.ok() ? *addressed : std::vector<privileges::AddressedPort>()) {
    addresses[{one.port.target_port(), one.port.protocol(), one.port.published_port()}] =
        one.addresses;
  }
  std::vector<ContainerPort> out;
  for (const pb::PortConfig& port : PublishedPortsOf(container)) {
    exposed.erase({port.target_port(), port.protocol()});
    auto own = addresses.find({port.target_port(), port.protocol(), port.published_port()});
    if (own == addresses.end()) own = addresses.find({port.target_port(), port.protocol(), 0});
    if (own == addresses.end() || own->second.empty()) {
      out.push_back({port, "0.0.0.0"});
      continue;
    }
    for (const std::string& address : own->second) out.push_back({port, address});
  }
  for (const auto& [number, protocol] : exposed) {
    pb::PortConfig& port = out.emplace_back().port;
    port.set_target_port(number);
    port.set_protocol(protocol);
  }
  std::ranges::stable_sort(out, {}, [](const ContainerPort& one) {
    return std::pair(one.port.target_port(), one.port.published_port());
  });
  return out;
}

std::string HostOfPort(const ContainerPort& port) {
  return port.address.contains(':') ? "[" + port.address + "]" : port.address;
}

}  // namespace swarm::ctl
