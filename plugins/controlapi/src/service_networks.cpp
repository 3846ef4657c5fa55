#include "service_networks.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "base/ip_address.h"
#include "errors.h"
#include "model/networking.h"

namespace swarm::controlapi {
namespace {

// The length of the suffix that a network gets when it becomes a spare version.
constexpr std::size_t kSpareSuffixLength = 10;

bool IsSameAddress(const std::string& text, const base::IpAddress& address) {
  const auto parsed = base::IpPrefix::Parse(text);
  return parsed && parsed->address == address;
}

const pb::NetworkAttachmentConfig* UseOfNetwork(const pb::TaskSpec& task, const std::string& id) {
  const auto found = std::ranges::find(task.networks(), id, &pb::NetworkAttachmentConfig::target);
  return found != task.networks().end() ? &*found : nullptr;
}

bool AsksForAddress(const pb::TaskSpec& task, const std::string& network_id,
                    const base::IpAddress& address) {
  const pb::NetworkAttachmentConfig* use = UseOfNetwork(task, network_id);
  return use != nullptr && !use->addresses().empty() && IsSameAddress(use->addresses(0), address);
}

template <class Attachments>
bool HoldsAddress(const Attachments& all, const std::string& network_id,
                  const base::IpAddress& address) {
  return std::ranges::any_of(all, [&](const pb::NetworkAttachment& one) {
    return one.network().id() == network_id && !one.addresses().empty() &&
           IsSameAddress(one.addresses(0), address);
  });
}

// Returns why no task can have the address on this subnet, or "".
std::string WhyNotForTasks(const pb::IPAMConfig& config, const base::IpPrefix& subnet,
                           const base::IpAddress& address) {
  const auto hosts = static_cast<std::uint32_t>(0xffffffffULL >> subnet.bits);
  const std::uint32_t number = address.number() & hosts;
  if (number == 0 || number == hosts) return "it is the first or the last address of the subnet";
  // By default, the gateway has the first usable address of the range.
  const auto range = base::IpPrefix::Parse(config.range());
  const std::uint32_t first = std::max(range ? range->address.number() & hosts : 0U, 1U);
  if (config.gateway().empty() ? number == first : IsSameAddress(config.gateway(), address))
    return "it is the gateway's address";
  for (const auto& [name, reserved] : config.reserved()) {
    if (!name.starts_with(model::kFixedAddressKey) && IsSameAddress(reserved, address))
      return "it is the auxiliary address " + name;
  }
  return "";
}

std::string WhyNotOnNetwork(const pb::Network& network, const base::IpAddress& address) {
  std::string subnets;
  for (const pb::IPAMConfig& config : network.spec().ipam().configs()) {
    const auto subnet = base::IpPrefix::Parse(config.subnet());
    if (!subnet || subnet->address.ipv6() || subnet->address.unspecified()) continue;
    if (subnet->Contains(address)) return WhyNotForTasks(config, *subnet, address);
    subnets += (subnets.empty() ? "" : ", ") + config.subnet();
  }
  if (!subnets.empty()) return "it is outside of " + subnets;
  // Only the nodes know the subnets of other networks.
  const std::string& driver = network.spec().driver_config().name();
  if (!driver.empty() && driver != "overlay") return "";
  return "the network has no subnet of your choice; give it one under ipam.config";
}

// Returns who keeps the address from the service `own_id`, or "".
Result<std::string> HolderOfAddress(const std::string& network_id, const base::IpAddress& address,
                                    const std::string& own_id, const Reader& reader) {
  std::string holder;
  SWARM_RETURN_IF_ERROR(
      reader.ForEach<pb::Service>(By::ReferencedNetwork(network_id), [&](const pb::Service& other) {
        const std::string& name = other.spec().annotations().name();
        if (other.id() != own_id && AsksForAddress(other.spec().task(), network_id, address))
          holder = "service " + name;
        for (const pb::Endpoint::VirtualIP& vip : other.endpoint().virtual_ips()) {
          if (vip.network_id() == network_id && IsSameAddress(vip.addr(), address))
            holder = "the virtual IP of service " + name;
        }
      }));
  SWARM_RETURN_IF_ERROR(reader.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (HoldsAddress(node.attachments(), network_id, address))
      holder = "node " + node.description().hostname();
  }));
  SWARM_RETURN_IF_ERROR(
      reader.FindTasks(By::ReferencedNetwork(network_id), [&](const TaskPtr& task) {
        const bool is_own = !own_id.empty() && task->service_id == own_id;
        // A task whose service no longer asks for its fixed address is about to be replaced.
        const bool leaves =
            task->desired_state > pb::RUNNING || IsTerminal(task->status.state) ||
            (!task->service_id.empty() && AsksForAddress(*task->spec, network_id, address));
        if (!is_own && !leaves && task->extras &&
            HoldsAddress(task->extras->networks, network_id, address))
          holder = "task " + task->id;
        return holder.empty();
      }));
  return holder;
}

Status CheckFixedAddress(const pb::Network& network, const base::IpAddress& address,
                         const std::string& own_id, const Reader& reader) {
  const std::string subject = fmt::format("the address {} cannot be used on network {}",
                                          address.ToString(), model::NameInStack(network.spec()));
  if (const std::string why = WhyNotOnNetwork(network, address); !why.empty())
    return Invalid(fmt::format("{}: {}", subject, why));
  SWARM_ASSIGN_OR_RETURN(const std::string holder,
                         HolderOfAddress(network.id(), address, own_id, reader));
  if (holder.empty()) return Status::Ok();
  return Precondition(fmt::format("{}: {} has it; choose another address", subject, holder));
}

struct NetworkUsers {
  bool any = false;
  std::string outsider;  // describes a user that is not in the network's stack
};

Result<NetworkUsers> UsersOfNetwork(const pb::Network& network, const Reader& reader) {
  NetworkUsers out;
  const By by = By::ReferencedNetwork(network.id());
  SWARM_RETURN_IF_ERROR(reader.ForEach<pb::Service>(by, [&](const pb::Service& service) {
    out.any = true;
    if (model::StackOf(service) != model::StackOf(network))
      out.outsider = "service " + service.spec().annotations().name();
  }));
  SWARM_RETURN_IF_ERROR(reader.FindTasks(by, [&out](const TaskPtr& task) {
    if (task->spec->has_attachment() && !IsTerminal(task->status.state)) {
      out.any = true;
      out.outsider = "container " + task->spec->attachment().container_id().substr(0, 12);
    }
    return out.outsider.empty();
  }));
  return out;
}

Status RenameNetwork(const pb::Network& network, const std::string& plain, const std::string& name,
                     Transaction& tx) {
  auto renamed = std::make_shared<pb::Network>(network);
  pb::Annotations& annotations = *renamed->mutable_spec()->mutable_annotations();
  annotations.set_name(name);
  option::kNetworkOf.Set(annotations.mutable_labels(), plain);
  return tx.Update(std::move(renamed));
}

// `moves` is false if the service is on the spare version already. It may not have been moved to
// the current version yet, so it takes the name only from a version without users.
Status PromoteSpare(const pb::Network& spare, bool moves, Transaction& tx) {
  const std::string plain = model::NameInStack(spare.spec());
  SWARM_ASSIGN_OR_RETURN(const auto named, tx.Find<pb::Network>(By::Name(plain)));
  if (named.empty() || model::StackOf(*named.front()) != model::StackOf(spare)) return Status::Ok();
  const pb::Network& current = *named.front();
  SWARM_ASSIGN_OR_RETURN(const NetworkUsers users, UsersOfNetwork(current, tx));
  if (!moves && users.any) return Status::Ok();
  if (!users.outsider.empty()) {
    return Precondition(
        fmt::format("network {} has to be created again, but {} uses it from outside the stack; "
                    "detach that first, or give the network another name",
                    plain, users.outsider));
  }
  const std::string aside = plain + "-" + current.id().substr(0, kSpareSuffixLength);
  SWARM_RETURN_IF_ERROR(RenameNetwork(current, plain, aside, tx));
  return RenameNetwork(spare, plain, plain, tx);
}

}  // namespace

Status AttachToNetworks(const pb::ServiceSpec& spec, const pb::Service* stored, Transaction& tx) {
  SWARM_RETURN_IF_ERROR(model::CheckFixedAddresses(model::Of(spec)));
  const pb::Service& before = stored != nullptr ? *stored : pb::Service::default_instance();
  for (const pb::NetworkAttachmentConfig& use : spec.task().networks()) {
    const auto network = tx.Get<pb::Network>(use.target());
    if (!network) continue;
    if (!use.addresses().empty()) {
      const base::IpAddress address = *base::IpAddress::Parse(use.addresses(0));
      if (!AsksForAddress(before.spec().task(), use.target(), address))
        SWARM_RETURN_IF_ERROR(CheckFixedAddress(*network, address, before.id(), tx));
    }
    // A one-off job copies the networks of its service, which may not have been moved yet.
    if (model::IsSpare(network->spec()) &&
        model::Of(spec).deployed_stack() == model::StackOf(*network)) {
      const bool moves = UseOfNetwork(before.spec().task(), use.target()) == nullptr;
      SWARM_RETURN_IF_ERROR(PromoteSpare(*network, moves, tx));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::controlapi
