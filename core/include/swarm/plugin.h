// The contract between the core and a plugin.
//
// A plugin is a shared object libswarm_<id>.so that exports one symbol, the constant
// swarm_plugin_<id>; <id> is the plugin's name with `_` for `-`. The core reads the constant as
// data: no code of the plugin runs before the core calls its factory. The file stays mapped until
// the process exits.
//
//   static constexpr swarm::UnitDescriptor kUnits[] = {{...}};
//   SWARM_PLUGIN(my_proxy) = {SWARM_PLUGIN_HEADER, "my-proxy", "1.0.0", "Does this", ...};
//
// An instance is created, started, stopped and destroyed. Creating one must be quick and have no
// side effects, but it may look up what it requires. All of that happens many times in one process,
// so a plugin keeps no mutable static state.
//
// The core catches the exceptions of optional plugins (docs/plugin-bugs.md). Do not add `noexcept`
// to their overrides: an exception that leaves such a function ends the process.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/settings.h"
#include "swarm/status.h"
// Only descriptors need the ABI's number. It changes with every public header, so sources without a
// descriptor are compiled with this macro and need not be compiled again.
#ifndef SWARM_NO_DESCRIPTOR
#include "swarm/fingerprint.h"
#endif

namespace swarm {

class Network;
class Router;
class Instance;
class InstanceContext;

inline constexpr std::uint32_t kPluginMagic = 0x4d525753;  // "SWRM"

enum class Scope : std::uint8_t {
  kNode,      // as long as the node runs
  kManager,   // while this node is a manager
  kLeader,    // while this node leads the managers
  kInstance,  // created on demand, each with its own parameters
};

enum class Maturity : std::uint8_t { kStable, kAlpha, kWip };

// One role that a plugin provides. Most plugins have one unit. A plugin with several, say one for
// the node and one for the leader, lists them all, and the core creates each in its scope.
struct UnitDescriptor {
  const char* role;  // "store/1", "component/1" ...
  Scope scope;
  const char* requires_;  // roles it uses, separated by commas: "store/1,consensus/1"
  const char* after;      // plugins that start first if they are configured, separated by commas
  // Creates the instance. An error says what is missing or wrong.
  Result<std::unique_ptr<Instance>> (*create)(InstanceContext& context);
};

// New fields go to the end.
struct PluginDescriptor {
  std::uint32_t magic;
  std::uint32_t struct_size;
  std::uint32_t abi;
  const char* fingerprint;
  const char* name;
  const char* version;
  const char* summary;
  Maturity maturity;
  const SettingDescriptor* settings;  // the keys of the plugin's section in the YAML file
  std::size_t setting_count;
  const UnitDescriptor* units;
  std::size_t unit_count;
};

// Parameters of one instance of scope kInstance. Each such role derives its own type.
struct SWARM_EXPORT InstanceParameters {
  virtual ~InstanceParameters();
};

// What an instance may use. Everything it returns outlives the instance.
class SWARM_EXPORT InstanceContext {
 public:
  virtual ~InstanceContext();
  virtual const Logger& logger() const noexcept = 0;
  virtual Runtime& runtime() noexcept = 0;
  virtual Network& network() noexcept = 0;
  // Takes rpc handlers, usually in Start.
  virtual Router& router() noexcept = 0;
  // The plugin's section of the YAML file, checked and with defaults.
  virtual const Settings& settings() const noexcept = 0;
  // Valid in the scopes kManager and kLeader.
  virtual const NodeInfo& node() const noexcept = 0;
  // Null unless the scope is kInstance.
  virtual const InstanceParameters* parameters() const noexcept = 0;
  // The provider of a role that `requires_` names, or null if nothing provides it.
  virtual void* Find(std::string_view role) noexcept = 0;
  // Every provider of a role, in the order of the YAML file.
  virtual std::vector<void*> FindAll(std::string_view role) noexcept = 0;

  // The provider of Interface::kRole, or null if nothing provides it.
  template <class Interface>
  Interface* Find() noexcept {
    return static_cast<Interface*>(Find(Interface::kRole));
  }
  // The provider of Interface::kRole, or FailedPrecondition if nothing provides it.
  template <class Interface>
  Result<Interface*> Require() {
    return Require<Interface>(Interface::kRole);
  }
  // The same for a role given by name, which must be the role of `Interface`.
  template <class Interface>
  Result<Interface*> Require(std::string_view role) {
    if (void* found = Find(role)) return static_cast<Interface*>(found);
    return Status(Code::kFailedPrecondition, "no plugin provides " + std::string(role));
  }
};

// Threading: [main], so the core makes one call at a time.
class SWARM_EXPORT Instance {
 public:
  virtual ~Instance();
  // The provided role's interface, as `static_cast<Interface*>(this)`; null for components. Derive
  // from Provides<Interface> (swarm/provides.h), which does this right.
  virtual void* role() noexcept = 0;
  // Begins to work. `done` may run on any thread. The core calls Stop after an error, too.
  virtual void Start(Function<void(Status)> done) = 0;
  // Refuses new work, cancels what can be cancelled and waits for the rest. When `done` runs, no
  // thread, timer, stream or callback of the instance is left. May be called twice, without a Start
  // before, and before Start has called its `done`, which is then no longer needed.
  virtual void Stop(Function<void()> done) = 0;
};

// Reads events of the store and writes transactions; provides no interface.
inline constexpr std::string_view kComponentRole = "component/1";
// Serve rpc methods; provide no interface.
inline constexpr std::string_view kControlRole = "control/1";
inline constexpr std::string_view kDispatcherRole = "dispatcher/1";

}  // namespace swarm

#define SWARM_PLUGIN_HEADER                                                             \
  ::swarm::kPluginMagic, static_cast<std::uint32_t>(sizeof(::swarm::PluginDescriptor)), \
      ::swarm::kAbiVersion, ::swarm::kFingerprint

// The attribute is on the first declaration because g++ ignores it on a second one.
#define SWARM_PLUGIN(id)                             \
  extern "C" __attribute__((visibility("default")))  \
  const ::swarm::PluginDescriptor swarm_plugin_##id; \
  const ::swarm::PluginDescriptor swarm_plugin_##id
