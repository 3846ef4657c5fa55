// The keys `networks`, `network_mode`, `ports` and `expose` of a service.
#include <algorithm>
#include <cstdlib>
#include <map>

#include "base/strings.h"
#include "convert/conversion.h"
#include "convert/ports.h"
#include "model/compose_view.h"
#include "model/networking.h"
#include "model/options.h"
#include "privileges/publish_addresses.h"

namespace swarm::ctl::convert {
namespace {

void Attach(const StackNetwork& network, const Fields& options, ServiceDraft& service) {
  const std::string& name = network.spec.annotations().name();
  pb::NetworkAttachmentConfig* use = service.task().add_networks();
  use->set_target(name);
  options["aliases"].AppendTo(use->mutable_aliases());
  if (options["use_service_name_alias"].text() == "false") {
    option::Labels* labels = service.container().mutable_labels();
    const std::string* earlier = option::kWithoutAlias.TextIn(*labels);
    option::kWithoutAlias.Set(labels, earlier != nullptr ? *earlier + "," + name : name);
  } else if (TakesAliases(name)) {
    use->add_aliases(service.key);
  }
  if (const std::string& address = options["ipv4_address"].text(); !address.empty())
    use->add_addresses(address);
  options["driver_opts"].InsertInto(use->mutable_driver_attachment_opts());
}

Status JoinNetwork(Conversion& all, const std::string& key, const Fields& options,
                   ServiceDraft& service) {
  const auto [network, is_new] = all.stack.networks.try_emplace(key);
  if (is_new) {
    const auto definition = all.networks.find(key);
    const bool defined = definition != all.networks.end();
    if (!defined && key != "default") {
      return options.Error("network " + key + " is not defined under networks");
    }
    network->second = ToNetwork(all.stack.name, key, defined ? definition->second : Fields());
    if (!defined) network->second.place = service.out.place;
  }
  Attach(network->second, options, service);
  const Status fixed = model::CheckFixedAddresses(model::Of(service.out.spec));
  return fixed.ok() ? fixed : options["ipv4_address"].Error(fixed.message());
}

// Among networks with the same gw_priority, the first name wins. If all have the same, the node
// chooses.
void ChooseGatewayNetwork(Conversion& all, ServiceDraft& service) {
  std::map<std::string, double> priorities;
  for (const config::Entry& entry : service.fields["networks"].entries()) {
    const pb::NetworkSpec& network = all.stack.networks.at(entry.key).spec;
    if (network.internal()) continue;
    priorities[network.annotations().name()] =
        std::strtod(Fields(entry.value)["gw_priority"].text().c_str(), nullptr);
  }
  const auto priority_of = [](const auto& one) { return one.second; };
  const auto best = std::ranges::max_element(priorities, {}, priority_of);
  if (best != std::ranges::min_element(priorities, {}, priority_of))
    option::kGatewayNetwork.Set(service.container().mutable_labels(), best->first);
}

Status ConvertExpose(ServiceDraft& service) {
  std::vector<std::string> ports;
  for (const config::Node& item : service.fields["expose"].items()) {
    const Fields port(item);
    if (port.text().contains(',') || !model::ParseExposedPorts(port.text())) {
      return port.Error(service.Path("expose") +
                        ": write a port such as 80, 53/udp or 9000-9010, not " + port.text());
    }
    ports.push_back(port.text());
  }
  std::ranges::sort(ports);
  if (!ports.empty())
    option::kExpose.Set(service.container().mutable_labels(), base::Join(ports, ","));
  return Status::Ok();
}

Status ConvertNetworkMode(Conversion& all, const Fields& mode, ServiceDraft& service) {
  const std::string path = service.Path("network_mode");
  if (!service.fields["networks"].entries().empty()) {
    return mode.Error(path + " cannot be combined with networks; remove one of them");
  }
  if (mode.text() == "none") {
    option::kNetworkMode.Set(service.container().mutable_labels(), "none");
    return Status::Ok();
  }
  // The colon avoids a collision, because no network key in a file can contain a colon.
  StackNetwork& network = all.stack.networks["network_mode:" + mode.text()];
  network.place = mode.place();
  network.external = true;
  network.spec.mutable_annotations()->set_name(mode.text() == "default" ? "bridge" : mode.text());
  Attach(network, Fields(), service);
  return Status::Ok();
}

// Whether a program on the node's own network can be reached as this entry of `ports` says.
bool IsPublishedAsItIs(const config::Node& item) {
  const Fields port(item);
  const std::string& address = port["host_ip"].text();
  return (!port["published"] || port["published"].text() == port["target"].text()) &&
         (address.empty() || address == "0.0.0.0" || address == "::");
}

Status ConvertPorts(Conversion& all, ServiceDraft& service) {
  const Fields given = service.fields["ports"];
  if (given.items().empty()) return Status::Ok();
  const std::string& mode = service.fields["network_mode"].text();
  if (mode == "host" && !std::ranges::all_of(given.items(), IsPublishedAsItIs)) {
    all.Warn(given, service.Path("ports") +
                        ": as in Compose, network_mode: host lets the program choose its ports "
                        "and addresses on the node itself");
  }
  // Compose publishes nothing in these modes either.
  if (mode == "host" || mode == "none") return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(auto ports, ToPorts(given, all.ports));
  all.ports += ports.size();
  bool has_both_loopbacks = false;
  for (auto& one : ports) {
    // Clients of `localhost` also try 127.0.0.1.
    if (std::ranges::contains(one.addresses, "127.0.0.1") && std::erase(one.addresses, "::1") > 0)
      has_both_loopbacks = true;
    // On its own networks, a Docker Engine serves ::1 with a proxy.
    if (mode.empty() && std::ranges::contains(one.addresses, "::1")) {
      return given.Error(service.Path("ports") +
                         ": the kernel forwards nothing from ::1; publish the port at 127.0.0.1");
    }
    *service.out.spec.mutable_endpoint()->add_ports() = one.port;
  }
  if (has_both_loopbacks) {
    all.Warn(given, service.Path("ports") +
                        ": a port at both 127.0.0.1 and ::1 is open only at 127.0.0.1, because the "
                        "kernel forwards nothing from ::1");
  }
  const std::string addresses = privileges::FormatAddresses(ports);
  if (!addresses.empty()) option::kPublishAddress.Set(service.labels(), addresses);
  return Status::Ok();
}

}  // namespace

Status ConvertNetworking(Conversion& all, ServiceDraft& service) {
  SWARM_RETURN_IF_ERROR(ConvertPorts(all, service));
  SWARM_RETURN_IF_ERROR(ConvertExpose(service));
  const Fields mode = service.fields["network_mode"];
  if (NamesOtherService(mode)) return Status::Ok();
  if (!mode.text().empty()) return ConvertNetworkMode(all, mode, service);
  const auto networks = service.fields["networks"].entries();
  if (networks.empty()) return JoinNetwork(all, "default", Fields(), service);
  for (const config::Entry& entry : networks) {
    SWARM_RETURN_IF_ERROR(JoinNetwork(all, entry.key, Fields(entry.value), service));
  }
  ChooseGatewayNetwork(all, service);
  auto* uses = service.task().mutable_networks();
  std::sort(uses->begin(), uses->end(),
            [](const auto& a, const auto& b) { return a.target() < b.target(); });
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
