// A network plugin for a single machine. Each network is a bridge, and a task gets an interface on
// each of its networks. Tasks on other nodes are unreachable, and there is no DNS and no port
// publishing.
//
// To make it your own, replace Plug and Unplug. The programs `ip` and `nsenter` do the work here,
// so the node must run as root.
#include <fcntl.h>
#include <net/if.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <swarm/provides.h>
#include <swarm/task_networks.h>

namespace {

using swarm::Code;
using swarm::ConnectedTask;
using swarm::Result;
using swarm::Status;
namespace pb = swarm::pb;

// The managers allocate addresses on networks with this driver.
constexpr std::string_view kDriver = "overlay";
// The prefixes of this plugin's interface names. A name has at most 15 characters.
constexpr std::string_view kTaskPrefix = "tpl-";
constexpr std::string_view kBridgePrefix = "tplbr-";

// Runs a program. If it fails, the returned error has its error output.
Status Run(std::vector<std::string> words) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  int complaints[2];
  if (pipe2(complaints, O_CLOEXEC) != 0) return {Code::kResourceExhausted, "cannot make a pipe"};
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, complaints[1], 2);
  pid_t pid = 0;
  const int error = posix_spawnp(&pid, arguments[0], &files, nullptr, arguments.data(), environ);
  posix_spawn_file_actions_destroy(&files);
  close(complaints[1]);
  std::string text;
  char part[512];
  for (ssize_t size = 0; (size = read(complaints[0], part, sizeof part)) > 0;) {
    text.append(part, static_cast<std::size_t>(size));
  }
  close(complaints[0]);
  if (error != 0) return {Code::kNotFound, "cannot run the program " + words[0]};
  int status = 0;
  waitpid(pid, &status, 0);
  if (status == 0) return Status::Ok();
  return {Code::kUnknown, words[0] + ": " + text.substr(0, text.find('\n'))};
}

// Interface names are derived from ids, so a restarted node finds its interfaces without any stored
// state.
std::string BridgeOf(const pb::Network& network) {
  return std::string(kBridgePrefix) + network.id().substr(0, 9);
}
std::string InterfacesOf(std::string_view task_id) {
  return std::string(kTaskPrefix) + std::string(task_id.substr(0, 9)) + "-";
}
bool Exists(const std::string& interface) { return if_nametoindex(interface.c_str()) != 0; }

bool IsOurs(const pb::NetworkAttachment& attachment) {
  return attachment.network().driver_state().name() == kDriver;
}

// Puts the task's interface number `number` on the network.
Status Plug(const pb::NetworkAttachment& attachment, const std::string& task_id, int number,
            const std::string& space) {
  const std::string bridge = BridgeOf(attachment.network());
  const std::string outer = InterfacesOf(task_id) + std::to_string(number);
  const std::string inner = "eth" + std::to_string(number);
  if (Exists(outer)) return Status::Ok();
  if (!Exists(bridge)) SWARM_RETURN_IF_ERROR(Run({"ip", "link", "add", bridge, "type", "bridge"}));
  SWARM_RETURN_IF_ERROR(Run({"ip", "link", "set", bridge, "up"}));
  SWARM_RETURN_IF_ERROR(
      Run({"ip", "link", "add", outer, "type", "veth", "peer", "name", inner, "netns", space}));
  SWARM_RETURN_IF_ERROR(Run({"ip", "link", "set", outer, "master", bridge, "up"}));
  const std::string enter = "--net=" + space;
  SWARM_RETURN_IF_ERROR(
      Run({"nsenter", enter, "ip", "address", "add", attachment.addresses(0), "dev", inner}));
  return Run({"nsenter", enter, "ip", "link", "set", inner, "up"});
}

// Removes the interfaces for which `unwanted` returns true. Deleting one end of a veth pair deletes
// both.
template <class Unwanted>
void Unplug(const Unwanted& unwanted) {
  struct if_nameindex* all = if_nameindex();
  for (struct if_nameindex* one = all; one != nullptr && one->if_index != 0; ++one) {
    const std::string name = one->if_name;
    // Ignore errors: the interface may be disappearing together with its namespace.
    if (name.starts_with(kTaskPrefix) && unwanted(name)) (void)Run({"ip", "link", "delete", name});
  }
  if_freenameindex(all);
}

class BridgeNetworks final : public swarm::Provides<swarm::TaskNetworks> {
 public:
  static Result<std::unique_ptr<BridgeNetworks>> Create(swarm::InstanceContext& context) {
    return std::make_unique<BridgeNetworks>(context.runtime());
  }
  explicit BridgeNetworks(swarm::Runtime& runtime)
      : loop_(runtime.NewLoop("network-template", swarm::LoopKind::kBlocking)) {}
  ~BridgeNetworks() override { loop_->Stop(); }

  void Start(swarm::Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  // Tasks keep running when the node stops, so their networks stay.
  void Stop(swarm::Function<void()> done) noexcept override {
    loop_->Stop();
    done();
  }

  void Describe(pb::NodeDescription* description) noexcept override {
    auto* plugin = description->mutable_engine()->add_plugins();
    plugin->set_type("Network");
    plugin->set_name(std::string(kDriver));
  }
  void Configure(const pb::Node&) noexcept override {}  // nothing here depends on the node object
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>&) noexcept override {}

  bool Carries(const pb::Task& task) const noexcept override {
    return std::any_of(task.networks().begin(), task.networks().end(), IsOurs);
  }
  // Calls that wait for `ip` or `nsenter` run on the loop, one after the other.
  void Connect(swarm::ConnectRequest request,
               swarm::Function<void(Result<ConnectedTask>)> done) noexcept override {
    loop_->Post([request = std::move(request), done = std::move(done)]() mutable {
      done(ConnectNow(request));
    });
  }
  void Announce(std::string_view) noexcept override {}  // this plugin has no DNS
  void Withdraw(std::string_view, swarm::Function<void()> done) noexcept override { done(); }
  void Disconnect(std::string_view task_id, swarm::Function<void()> done) noexcept override {
    loop_->Post([mine = InterfacesOf(task_id), done = std::move(done)]() mutable {
      Unplug([&mine](const std::string& name) { return name.starts_with(mine); });
      done();
    });
  }
  void Retain(std::vector<std::string> task_ids) noexcept override {
    loop_->Post([task_ids = std::move(task_ids)] {
      std::set<std::string> kept;
      for (const std::string& id : task_ids) kept.insert(InterfacesOf(id));
      Unplug([&kept](const std::string& name) {
        return !kept.contains(name.substr(0, name.rfind('-') + 1));
      });
    });
  }

 private:
  static Result<ConnectedTask> ConnectNow(const swarm::ConnectRequest& request) {
    ConnectedTask out;
    const std::string& id = request.task.id();
    for (const pb::NetworkAttachment& attachment : request.task.networks()) {
      if (!IsOurs(attachment)) continue;
      const int number = static_cast<int>(out.addresses.size());
      const Status plugged = attachment.addresses().empty()
                                 ? Status(Code::kFailedPrecondition, "no manager gave an address")
                                 : Plug(attachment, id, number, request.network_namespace);
      if (!plugged.ok()) {
        Unplug([mine = InterfacesOf(id)](const auto& name) { return name.starts_with(mine); });
        return plugged.WithContext("network " + attachment.network().spec().annotations().name());
      }
      out.addresses.push_back(attachment.addresses(0));
    }
    return out;
  }

  const std::unique_ptr<swarm::Loop> loop_;
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<BridgeNetworks>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(network_template) = {SWARM_PLUGIN_HEADER,
                                  "network-template",
                                  "0.1.0",
                                  "Connects the tasks of one machine by bridges",
                                  swarm::Maturity::kAlpha,
                                  nullptr,
                                  0,
                                  kUnits,
                                  std::size(kUnits)};
