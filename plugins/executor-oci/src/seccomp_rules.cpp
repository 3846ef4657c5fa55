#include "seccomp_rules.h"

#include <sched.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "base/json.h"

namespace swarm::executor_oci {
namespace {

using nlohmann::json;
using Calls = std::vector<std::string>;

constexpr int kLastFamily = 45;  // AF_MCTP, the highest address family that the rules cover
constexpr int kNamespaceFlags = CLONE_NEWNS | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER |
                                CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWCGROUP;

// Calls that need one of `capabilities`. If that list is empty, the calls are always denied.
struct GuardedCalls {
  std::vector<std::string> capabilities;
  Calls calls;
};

json Rule(const Calls& calls, int error, json conditions = json::array()) {
  json out = {{"names", calls}, {"action", error == 0 ? "SCMP_ACT_ALLOW" : "SCMP_ACT_ERRNO"}};
  if (error != 0) out["errnoRet"] = error;
  if (!conditions.empty()) out["args"] = std::move(conditions);
  return out;
}

json FirstArgument(const char* op, int value, int masked = 0) {
  return json::array({{{"index", 0}, {"op", op}, {"value", value}, {"valueTwo", masked}}});
}

int ErrorOfFamily(int family) { return family == AF_ALG || family == AF_VSOCK ? EPERM : 0; }
bool Allows(const json& rule) { return rule.at("action") == "SCMP_ACT_ALLOW"; }
json ConditionsOf(const json& rule) { return rule.value("args", json::array()); }

// Removes `calls` from the rules that `wanted` selects. Returns copies of those rules that contain
// only the removed calls.
template <class Wanted>
std::vector<json> Extract(const Calls& calls, Wanted wanted, json* rules) {
  std::vector<json> out;
  const auto named = [&](const json& name) {
    return std::ranges::find(calls, name.get_ref<const std::string&>()) != calls.end();
  };
  for (json& rule : *rules) {
    auto& names = rule.at("names").get_ref<json::array_t&>();
    if (std::ranges::none_of(names, named) || !wanted(rule)) continue;
    std::erase_if(out.emplace_back(rule)["names"].get_ref<json::array_t&>(), std::not_fn(named));
    std::erase_if(names, named);
  }
  std::erase_if(rules->get_ref<json::array_t&>(),
                [](const json& rule) { return rule.at("names").empty(); });
  return out;
}

std::vector<json> ExtractAll(const Calls& calls, json* rules) {
  return Extract(calls, [](const json&) { return true; }, rules);
}

void Deny(const Calls& calls, int error, json* rules) {
  for (const json& rule : Extract(calls, Allows, rules))
    rules->push_back(Rule(rule.at("names").get<Calls>(), error, ConditionsOf(rule)));
}

// Whether the rule may apply to a call whose argument `index` is `argument`.
bool Admits(const json& rule, int index, std::uint64_t argument) {
  for (const json& condition : ConditionsOf(rule)) {
    if (condition.value("index", 0) != index) continue;
    const auto value = condition.value("value", std::uint64_t{0});
    const auto op = condition.at("op").get<std::string>();
    if (op == "SCMP_CMP_MASKED_EQ")
      return (argument & value) == (condition.value("valueTwo", std::uint64_t{0}) & value);
    if (argument == value) return op == "SCMP_CMP_EQ" || op == "SCMP_CMP_LE" || op == "SCMP_CMP_GE";
    return op == "SCMP_CMP_NE" || op.starts_with(argument < value ? "SCMP_CMP_L" : "SCMP_CMP_G");
  }
  return true;
}

bool MayOverlap(const json& denial, const json& rule) {
  for (const json& condition : ConditionsOf(denial)) {
    if (condition.at("op") == "SCMP_CMP_EQ" &&
        !Admits(rule, condition.value("index", 0), condition.value("value", std::uint64_t{0})))
      return false;
  }
  return true;
}

// Splits a rule into one rule per condition if two of its conditions test the same argument,
// because runtimes then combine the conditions with OR.
std::vector<json> SplitAlternatives(const std::vector<json>& rules) {
  std::vector<json> out;
  for (const json& rule : rules) {
    const json conditions = ConditionsOf(rule);
    std::set<int> arguments;
    for (const json& condition : conditions) arguments.insert(condition.value("index", 0));
    if (arguments.size() == conditions.size()) {
      out.push_back(rule);
      continue;
    }
    for (const json& one : conditions) out.emplace_back(rule)["args"] = json::array({one});
  }
  return out;
}

// Denies AF_ALG and AF_VSOCK. A rule cannot exclude two values, so a rule that allows either is
// split into one rule per socket family.
void NarrowSockets(json* rules) {
  const std::vector<json> sockets = SplitAlternatives(ExtractAll({"socket"}, rules));
  for (const json& rule : sockets) {
    if (!Allows(rule) || !(Admits(rule, 0, AF_ALG) || Admits(rule, 0, AF_VSOCK))) {
      rules->push_back(rule);
      continue;
    }
    for (int family = 0; family <= kLastFamily; ++family) {
      const auto denies = [&](const json& other) {
        return !Allows(other) && Admits(other, 0, family) && MayOverlap(other, rule);
      };
      if (!Admits(rule, 0, family) || std::ranges::any_of(sockets, denies)) continue;
      json conditions = FirstArgument("SCMP_CMP_EQ", family);
      for (const json& condition : ConditionsOf(rule)) {
        if (condition.value("index", 0) != 0) conditions.push_back(condition);
      }
      rules->push_back(Rule({"socket"}, ErrorOfFamily(family), std::move(conditions)));
    }
  }
}

void NarrowClone(json* rules) {
  // Deny clone3, because a filter cannot read its flags. With ENOSYS the C library falls back to
  // clone.
  Deny({"clone3"}, ENOSYS, rules);
  const auto always = [](const json& rule) { return Allows(rule) && !rule.contains("args"); };
  if (Extract({"clone"}, always, rules).empty()) return;
  rules->push_back(Rule({"clone"}, 0, FirstArgument("SCMP_CMP_MASKED_EQ", kNamespaceFlags)));
}

}  // namespace

void ReplaceWithDockersRules(json* rules) {
  const Calls allowed = {
      "cachestat",   "fchmodat2",        "futex_requeue", "futex_wait",           "futex_waitv",
      "futex_wake",  "getxattrat",       "io_pgetevents", "io_pgetevents_time64", "listmount",
      "listxattrat", "map_shadow_stack", "mseal",         "removexattrat",        "setxattrat",
      "statmount",   "uretprobe",        "vmsplice"};
  ExtractAll(allowed, rules);
  rules->push_back(Rule(allowed, 0));
  const GuardedCalls guarded[] = {
      {{},
       {"add_key", "io_uring_enter", "io_uring_register", "io_uring_setup", "query_module",
        "readdir", "request_key", "sigaction", "signal", "sigpending", "sigsuspend", "syscall",
        "timerfd"}},
      {{"CAP_SYS_ADMIN"},
       {"fanotify_init", "lsm_get_self_attr", "lsm_list_modules", "lsm_set_self_attr",
        "quotactl_fd"}},
      {{"CAP_SYS_ADMIN", "CAP_BPF"}, {"bpf"}},
      {{"CAP_SYS_ADMIN", "CAP_PERFMON"}, {"perf_event_open"}},
      {{"CAP_SYS_NICE"}, {"set_mempolicy_home_node"}}};
  for (const auto& [capabilities, calls] : guarded) {
    ExtractAll(calls, rules);
    rules->emplace_back(Rule(calls, EPERM))["excludes"]["caps"] = capabilities;
    for (const std::string& capability : capabilities)
      rules->emplace_back(Rule(calls, 0))["includes"]["caps"].push_back(capability);
  }
  ExtractAll({"socket"}, rules);
  rules->push_back(Rule({"socket"}, 0, FirstArgument("SCMP_CMP_LT", AF_ALG)));
  for (int family = AF_ALG; family <= kLastFamily; ++family)
    rules->push_back(Rule({"socket"}, ErrorOfFamily(family), FirstArgument("SCMP_CMP_EQ", family)));
  // Sandboxes, such as a browser's, expect EPERM if they may not create a namespace.
  for (int bit = 0; bit < 31; ++bit) {
    const int flag = kNamespaceFlags & (1 << bit);
    if (flag == 0) continue;
    const json denial = Rule({"clone"}, EPERM, FirstArgument("SCMP_CMP_MASKED_EQ", flag, flag));
    rules->emplace_back(denial)["excludes"]["caps"].push_back("CAP_SYS_ADMIN");
  }
}

void DenyWhatDockerDenies(const std::vector<std::string>& capabilities, json* rules) {
  const auto has = [&](const std::string& name) {
    return std::ranges::find(capabilities, name) != capabilities.end();
  };
  const GuardedCalls guarded[] = {
      {{},
       {"add_key", "keyctl", "pivot_root", "request_key", "io_uring_enter", "io_uring_register",
        "io_uring_setup"}},
      {{"CAP_SYS_ADMIN"},
       {"fsconfig", "fsmount", "fsopen", "fspick", "mount", "mount_setattr", "move_mount",
        "open_tree", "setns", "umount", "umount2", "unshare"}},
      {{"CAP_SYS_BOOT"}, {"reboot"}},
      {{"CAP_SYS_NICE"}, {"get_mempolicy", "mbind", "set_mempolicy"}},
      {{"CAP_SYS_PTRACE"}, {"pidfd_getfd"}},
      {{"CAP_SYS_ADMIN", "CAP_SYSLOG"}, {"syslog"}}};
  Calls denied;
  for (const auto& [needed, calls] : guarded) {
    if (std::ranges::none_of(needed, has)) denied.insert(denied.end(), calls.begin(), calls.end());
  }
  Deny(denied, EPERM, rules);
  NarrowSockets(rules);
  if (!has("CAP_SYS_ADMIN")) NarrowClone(rules);
}

}  // namespace swarm::executor_oci
