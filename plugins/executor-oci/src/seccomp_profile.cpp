#include "seccomp_profile.h"

#include <sched.h>
#include <sys/socket.h>
#include <sys/utsname.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "base/json.h"

namespace swarm::executor_oci {
namespace {

using nlohmann::json;
using Names = std::vector<std::string>;

// As libseccomp names it, and as a profile's conditions do.
#if defined(__x86_64__)
constexpr const char* kSeccompArchitecture = "SCMP_ARCH_X86_64";
constexpr const char* kGoArchitecture = "amd64";
#elif defined(__aarch64__)
constexpr const char* kSeccompArchitecture = "SCMP_ARCH_AARCH64";
constexpr const char* kGoArchitecture = "arm64";
#else
constexpr const char* kSeccompArchitecture = "";
constexpr const char* kGoArchitecture = "";
#endif

bool Contains(const Names& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// Profiles write null for what is absent.
template <class T>
T Member(const json& object, const char* key) {
  const auto found = object.find(key);
  return found == object.end() || found->is_null() ? T() : found->get<T>();
}

std::pair<int, int> KernelVersion(const std::string& text) {
  std::pair<int, int> out;
  (void)std::sscanf(text.c_str(), "%4d.%4d", &out.first, &out.second);
  return out;
}

bool KernelIsAtLeast(const std::string& version) {
  utsname machine{};
  return uname(&machine) == 0 && KernelVersion(machine.release) >= KernelVersion(version);
}

// All of `includes` must hold, and nothing of `excludes`.
bool Applies(const json& rule, const Names& capabilities) {
  const auto has = [&](const std::string& name) { return Contains(capabilities, name); };
  const auto excludes = Member<json>(rule, "excludes");
  const auto newer = Member<std::string>(excludes, "minKernel");
  if (Contains(Member<Names>(excludes, "arches"), kGoArchitecture) ||
      std::ranges::any_of(Member<Names>(excludes, "caps"), has) ||
      (!newer.empty() && KernelIsAtLeast(newer))) {
    return false;
  }
  const auto includes = Member<json>(rule, "includes");
  const auto architectures = Member<Names>(includes, "arches");
  return (architectures.empty() || Contains(architectures, kGoArchitecture)) &&
         std::ranges::all_of(Member<Names>(includes, "caps"), has) &&
         KernelIsAtLeast(Member<std::string>(includes, "minKernel"));
}

void CopyMembers(const json& from, std::initializer_list<const char*> keys, json* to) {
  for (const char* key : keys) {
    if (const auto found = from.find(key); found != from.end() && !found->empty())
      (*to)[key] = *found;
  }
}

// Throws if a member has the wrong type.
json Translate(const json& profile, const Names& capabilities) {
  json out = {{"defaultAction", profile.at("defaultAction").get<std::string>()},
              {"syscalls", json::array()}};
  // Not listenerPath: a service must not make the runtime connect to a socket of the machine.
  CopyMembers(profile, {"defaultErrnoRet", "architectures", "flags"}, &out);
  for (const json& entry : Member<json::array_t>(profile, "archMap")) {
    if (Member<std::string>(entry, "architecture") != kSeccompArchitecture) continue;
    auto architectures = Member<Names>(entry, "subArchitectures");
    architectures.insert(architectures.begin(), kSeccompArchitecture);
    out["architectures"] = architectures;
  }
  for (const json& rule : Member<json::array_t>(profile, "syscalls")) {
    if (!Applies(rule, capabilities)) continue;
    auto names = Member<Names>(rule, "names");
    if (auto name = Member<std::string>(rule, "name"); !name.empty())
      names.push_back(std::move(name));
    json kept = {{"names", names}, {"action", rule.at("action").get<std::string>()}};
    CopyMembers(rule, {"errnoRet", "args"}, &kept);
    out["syscalls"].push_back(std::move(kept));
  }
  return out;
}

json Rule(const Names& names, int error, json argument = nullptr) {
  json out = {{"names", names}, {"action", error == 0 ? "SCMP_ACT_ALLOW" : "SCMP_ACT_ERRNO"}};
  if (error != 0) out["errnoRet"] = error;
  if (!argument.is_null()) out["args"] = json::array({std::move(argument)});
  return out;
}

// Sets new rules for the calls, if the profile allows them in some way.
void Restrict(const Names& calls, const std::vector<json>& replacements, json* rules) {
  bool allowed = false;
  for (const json& rule : *rules) {
    for (const json& name : rule["names"]) {
      allowed = allowed ||
                (rule["action"] == "SCMP_ACT_ALLOW" && Contains(calls, name.get<std::string>()));
    }
  }
  if (!allowed) return;
  json kept = json::array();
  for (json& rule : *rules) {
    std::erase_if(rule["names"].get_ref<json::array_t&>(), [&](const json& name) {
      return Contains(calls, name.get_ref<const std::string&>());
    });
    if (!rule["names"].empty()) kept.push_back(std::move(rule));
  }
  for (const json& rule : replacements) kept.push_back(rule);
  *rules = std::move(kept);
}

void DenyWhatDockerDenies(const Names& capabilities, json* rules) {
  const std::pair<const char*, Names> guarded[] = {
      {"",
       {"add_key", "keyctl", "pivot_root", "request_key", "io_uring_enter", "io_uring_register",
        "io_uring_setup"}},
      {"CAP_SYS_ADMIN",
       {"fsconfig", "fsmount", "fsopen", "fspick", "mount", "mount_setattr", "move_mount",
        "open_tree", "setns", "umount", "umount2", "unshare"}},
      {"CAP_SYS_BOOT", {"reboot"}},
      {"CAP_SYS_NICE", {"get_mempolicy", "mbind", "set_mempolicy"}},
      {"CAP_SYS_PTRACE", {"pidfd_getfd"}},
      {"CAP_SYSLOG", {"syslog"}}};
  Names denied;
  for (const auto& [capability, calls] : guarded) {
    if (!Contains(capabilities, capability))
      denied.insert(denied.end(), calls.begin(), calls.end());
  }
  Restrict(denied, {Rule(denied, EPERM)}, rules);
  const auto family = [](const char* op) {
    return json{{"index", 0}, {"value", AF_VSOCK}, {"op", op}};
  };
  Restrict(
      {"socket"},
      {Rule({"socket"}, 0, family("SCMP_CMP_NE")), Rule({"socket"}, EPERM, family("SCMP_CMP_EQ"))},
      rules);
  if (Contains(capabilities, "CAP_SYS_ADMIN")) return;
  constexpr int kNamespaces = CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER |
                              CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWCGROUP;
  const json none = {
      {"index", 0}, {"value", kNamespaces}, {"valueTwo", 0}, {"op", "SCMP_CMP_MASKED_EQ"}};
  // A filter cannot read the flags of clone3. With ENOSYS the C library falls back to clone.
  Restrict({"clone", "clone3"}, {Rule({"clone"}, 0, none), Rule({"clone3"}, ENOSYS)}, rules);
}

Result<std::string> Convert(std::string_view text, const Names& capabilities, bool restrict) {
  const auto invalid = [](const std::string& why) {
    return Status(Code::kInvalidArgument, "the seccomp profile is invalid: " + why);
  };
  if (text.size() > kLargestSeccompProfile) return invalid("it is larger than 1 MiB");
  std::string why;
  const json profile = base::ParseJson(text, &why);
  if (profile.is_discarded()) return invalid(why);
  try {
    json out = Translate(profile, capabilities);
    if (restrict) DenyWhatDockerDenies(capabilities, &out["syscalls"]);
    return base::WriteJson(out);
  } catch (const json::exception& error) {
    return invalid(std::string(error.what()).substr(0, 300));
  }
}

}  // namespace

Result<std::string> CustomSeccomp(std::string_view profile, const Names& capabilities) {
  return Convert(profile, capabilities, false);
}

Result<std::string> DefaultSeccomp(std::string_view profile, const Names& capabilities) {
  return Convert(profile, capabilities, true);
}

}  // namespace swarm::executor_oci
