#include "seccomp_compiler.h"

#include <seccomp.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/encoding.h"
#include "base/json.h"
#include "base/strings.h"
#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

using nlohmann::json;

std::optional<std::uint32_t> ActionOf(const json& object, const char* key, const char* errno_key) {
  if (object.at(key) == "SCMP_ACT_ALLOW") return SCMP_ACT_ALLOW;
  if (object.at(key) == "SCMP_ACT_ERRNO") return SCMP_ACT_ERRNO(object.value(errno_key, EPERM));
  return std::nullopt;
}

bool AddArchitecture(scmp_filter_ctx context, const std::string& name) {
  const std::string bare = base::ToLower(name.substr(name.starts_with("SCMP_ARCH_") ? 10 : 0));
  const std::uint32_t token = seccomp_arch_resolve_name(bare.c_str());
  const int added = token == 0 ? -EINVAL : seccomp_arch_add(context, token);
  return added == 0 || added == -EEXIST;
}

bool AddRule(scmp_filter_ctx context, const json& rule, std::uint32_t default_action) {
  const std::map<std::string, scmp_compare> operators = {
      {"SCMP_CMP_EQ", SCMP_CMP_EQ},
      {"SCMP_CMP_LT", SCMP_CMP_LT},
      {"SCMP_CMP_NE", SCMP_CMP_NE},
      {"SCMP_CMP_MASKED_EQ", SCMP_CMP_MASKED_EQ}};
  const auto action = ActionOf(rule, "action", "errnoRet");
  if (!action) return false;
  if (*action == default_action) return true;
  std::vector<scmp_arg_cmp> conditions;
  std::set<unsigned> arguments;
  for (const json& condition : rule.value("args", json::array())) {
    const auto op = operators.find(condition.at("op"));
    const auto index = condition.at("index").get<unsigned>();
    // Give up if two conditions test the same argument. Runtimes combine such conditions with OR,
    // and this code does not.
    if (op == operators.end() || !arguments.insert(index).second) return false;
    conditions.push_back(
        {index, op->second, condition.at("value"), condition.value("valueTwo", scmp_datum_t{0})});
  }
  for (const json& name : rule.at("names")) {
    const int call = seccomp_syscall_resolve_name(name.get<std::string>().c_str());
    if (call == __NR_SCMP_ERROR) continue;
    if (seccomp_rule_add_array(context, *action, call, conditions.size(), conditions.data()) != 0)
      return false;
  }
  return true;
}

// Throws if a member has the wrong type.
std::string CompileToBpf(const json& filter) {
  const auto action = ActionOf(filter, "defaultAction", "defaultErrnoRet");
  const std::unique_ptr<void, void (*)(void*)> context(action ? seccomp_init(*action) : nullptr,
                                                       &seccomp_release);
  if (!context) return {};
  // Generate a binary tree instead of a list. The kernel also loads a tree faster.
  (void)seccomp_attr_set(context.get(), SCMP_FLTATR_CTL_OPTIMIZE, 2);
  for (const json& name : filter.value("architectures", json::array())) {
    if (!AddArchitecture(context.get(), name)) return {};
  }
  for (const json& rule : filter.at("syscalls")) {
    if (!AddRule(context.get(), rule, *action)) return {};
  }
  const base::Fd file(memfd_create("seccomp", MFD_CLOEXEC));
  if (!file || seccomp_export_bpf(context.get(), file.get()) != 0 ||
      lseek(file.get(), 0, SEEK_SET) != 0)
    return {};
  return base::ReadAll(file.get());
}

}  // namespace

std::string CompileSeccomp(const std::string& filter) {
  try {
    return base::EncodeBase64(CompileToBpf(base::ParseJson(filter)));
  } catch (const json::exception&) {
    return {};
  }
}

}  // namespace swarm::executor_oci
