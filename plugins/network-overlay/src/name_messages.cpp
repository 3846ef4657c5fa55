#include "name_messages.h"

namespace swarm::network_overlay {
namespace {

Endpoint EndpointIn(const NameMessage& message) {
  const EndpointRecord& record = message.endpoint();
  Endpoint out;
  out.id = message.id();
  out.network = message.network();
  out.name = record.name();
  out.service = record.service_name();
  out.virtual_ip = record.virtual_ip();
  out.virtual_ip6 = record.virtual_ipv6();
  out.address = record.endpoint_ip();
  out.address6 = record.endpoint_ipv6();
  out.aliases.assign(record.aliases().begin(), record.aliases().end());
  out.task_names.assign(record.task_aliases().begin(), record.task_aliases().end());
  out.ready = !record.service_disabled();
  out.starting = record.starting();
  out.calls_as_service = record.calls_as_service();
  out.lost = message.lost();
  out.doubtful = message.doubtful();
  return out;
}

Asker AskerIn(const NameMessage& message) {
  Asker out{.networks = {message.networks().begin(), message.networks().end()},
            .servers = {message.servers().begin(), message.servers().end()},
            .outside = message.outside(),
            .stack = message.stack(),
            .space = {message.network_namespace(), message.namespace_inode()}};
  for (const OwnNameRecord& own : message.own_names()) {
    out.own_names.push_back(
        {own.name(), {own.addresses().begin(), own.addresses().end()}, own.last_resort()});
  }
  return out;
}

}  // namespace

NameMessage NameMessageOf(NameMessage::Kind kind, const std::string& network,
                          const std::string& id) {
  NameMessage out;
  out.set_kind(kind);
  out.set_network(network);
  out.set_id(id);
  return out;
}

NameMessage NameMessageOf(const Endpoint& endpoint) {
  NameMessage out = NameMessageOf(NameMessage::ENDPOINT, endpoint.network, endpoint.id);
  EndpointRecord& record = *out.mutable_endpoint();
  record.set_name(endpoint.name);
  record.set_service_name(endpoint.service);
  record.set_virtual_ip(endpoint.virtual_ip);
  record.set_virtual_ipv6(endpoint.virtual_ip6);
  record.set_endpoint_ip(endpoint.address);
  record.set_endpoint_ipv6(endpoint.address6);
  record.mutable_aliases()->Assign(endpoint.aliases.begin(), endpoint.aliases.end());
  record.mutable_task_aliases()->Assign(endpoint.task_names.begin(), endpoint.task_names.end());
  record.set_service_disabled(!endpoint.ready || endpoint.outranked);
  record.set_starting(StandingOf(endpoint) == Standing::kStarting);
  record.set_calls_as_service(endpoint.calls_as_service);
  out.set_remote(!endpoint.member.empty());
  out.set_lost(endpoint.lost);
  out.set_doubtful(endpoint.doubtful);
  return out;
}

NameMessage NameMessageOf(const std::string& gateway_address, const Asker& asker) {
  NameMessage out = NameMessageOf(NameMessage::ASKER, "", gateway_address);
  out.mutable_networks()->Assign(asker.networks.begin(), asker.networks.end());
  out.mutable_servers()->Assign(asker.servers.begin(), asker.servers.end());
  out.set_outside(asker.outside);
  out.set_stack(asker.stack);
  out.set_network_namespace(asker.space.path);
  out.set_namespace_inode(asker.space.inode);
  for (const OwnName& own : asker.own_names) {
    OwnNameRecord& record = *out.add_own_names();
    record.set_name(own.name);
    record.mutable_addresses()->Assign(own.addresses.begin(), own.addresses.end());
    record.set_last_resort(own.last_resort);
  }
  return out;
}

void ApplyNameMessage(const NameMessage& message, NameServer& server) {
  switch (message.kind()) {
    case NameMessage::NETWORK:
      return server.Change([message](Names& names) {
        message.removed() ? names.RemoveNetwork(message.network())
                          : names.SetNetwork(message.network(), message.text());
      });
    case NameMessage::ENDPOINT:
      return server.Change(
          [endpoint = EndpointIn(message), gone = message.removed()](Names& names) {
            gone ? names.Remove(endpoint.network, endpoint.id) : names.Set(endpoint);
          });
    case NameMessage::ASKER:
      if (message.removed()) return server.RemoveAsker(message.id());
      return server.SetAsker(message.id(), AskerIn(message));
    case NameMessage::INCOMPLETE:
      return server.SetIncomplete(!message.removed());
    default:
      return;
  }
}

std::string NameKey(const NameMessage& message) {
  return message.network() + "/" + std::to_string(message.kind()) + "/" + message.id();
}

void UpdateNameTable(NameTable& table, const NameMessage& message) {
  if (!message.removed()) {
    table.insert_or_assign(NameKey(message), message);
  } else if (message.kind() == NameMessage::NETWORK) {
    // '0' is the character after '/'.
    table.erase(table.lower_bound(message.network() + "/"),
                table.lower_bound(message.network() + "0"));
  } else {
    table.erase(NameKey(message));
  }
}

}  // namespace swarm::network_overlay
