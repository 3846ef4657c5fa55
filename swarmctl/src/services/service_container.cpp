// What a service's containers are made of.
#include <algorithm>
#include <string>
#include <utility>

#include "cli/errors.h"
#include "cli/ip_ranges.h"
#include "cli/list_changes.h"
#include "output/words.h"
#include "services/service_flags.h"

namespace swarm::ctl {
namespace {

using Texts = google::protobuf::RepeatedPtrField<std::string>;
using Pairs = google::protobuf::Map<std::string, std::string>;

void SetText(const Flags& flags, std::string_view name, std::string* out) {
  if (flags.Given(name)) *out = flags.String(name);
}

void SetList(const Flags& flags, std::string_view name, Texts* out) {
  if (!flags.Given(name)) return;
  const auto values = flags.Strings(name);
  out->Assign(values.begin(), values.end());
}

Status SetPairs(const Flags& flags, const std::string& name, Pairs* out) {
  if (ReplacesList(flags, name)) out->clear();
  for (const std::string& text : flags.Strings(name)) {
    const auto equal = text.find('=');
    if (equal == std::string::npos) return Bad("--" + name + " must be key=value: " + text);
    (*out)[Trim(text.substr(0, equal))] = Trim(text.substr(equal + 1));
  }
  return Status::Ok();
}

void Move(const std::vector<std::string>& names, Texts* from, Texts* to) {
  for (const std::string& name : names) {
    from->erase(std::remove(from->begin(), from->end(), name), from->end());
    if (std::find(to->begin(), to->end(), name) == to->end()) *to->Add() = name;
  }
}

Status ApplyHealth(const Flags& flags, pb::ContainerSpec* container) {
  const auto health = [container] { return container->mutable_healthcheck(); };
  if (flags.Bool("no-healthcheck")) {
    if (flags.Given("health-cmd"))
      return Bad("--no-healthcheck and --health-cmd exclude each other");
    health()->clear_test();
    health()->add_test("NONE");
  } else if (flags.Given("no-healthcheck") && container->healthcheck().test_size() == 1 &&
             container->healthcheck().test(0) == "NONE") {
    health()->clear_test();
  }
  if (flags.Given("health-cmd")) {
    health()->clear_test();
    health()->add_test("CMD-SHELL");
    health()->add_test(flags.String("health-cmd"));
  }
  if (flags.Given("health-interval")) {
    SetDuration(flags.Time("health-interval"), health()->mutable_interval());
  }
  if (flags.Given("health-timeout")) {
    SetDuration(flags.Time("health-timeout"), health()->mutable_timeout());
  }
  if (flags.Given("health-start-period")) {
    SetDuration(flags.Time("health-start-period"), health()->mutable_start_period());
  }
  if (flags.Given("health-retries")) {
    const std::int64_t retries = flags.Int("health-retries");
    if (retries != static_cast<std::int32_t>(retries)) {
      return Bad("--health-retries is too large: " + flags.String("health-retries"));
    }
    health()->set_retries(static_cast<std::int32_t>(retries));
  }
  return Status::Ok();
}

// "10.0.0.1 db", as a hosts file has it, or Docker's "db:10.0.0.1"; the former comes out.
Result<std::string> HostLine(const std::string& text) {
  const auto is_address = [](const std::string& word) {
    // An engine puts an address of its own machine in place of the word.
    return IsIp(word) || word == "host-gateway";
  };
  const auto space = text.find(' ');
  if (space != std::string::npos && is_address(text.substr(0, space))) return text;
  const auto colon = text.find(':');
  if (space == std::string::npos && colon != std::string::npos && colon > 0 &&
      is_address(text.substr(colon + 1))) {
    return text.substr(colon + 1) + " " + text.substr(0, colon);
  }
  return Bad("--host must be an address and a name, such as \"10.0.0.1 db\": " + text);
}

Status ApplyHosts(const Flags& flags, pb::ContainerSpec* container) {
  if (flags.Given("host")) container->clear_hosts();
  for (const std::string& text : flags.Strings("host")) {
    SWARM_ASSIGN_OR_RETURN(*container->add_hosts(), HostLine(text));
  }
  ListChange change = ChangeOf(flags, "host");
  for (auto* texts : {&change.remove, &change.add}) {
    for (std::string& text : *texts) {
      SWARM_ASSIGN_OR_RETURN(text, HostLine(text));
    }
  }
  return ChangeTexts(change, container->mutable_hosts());
}

Status ApplyNames(const Flags& flags, pb::ContainerSpec* container) {
  SetText(flags, "hostname", container->mutable_hostname());
  SWARM_RETURN_IF_ERROR(ApplyHosts(flags, container));
  for (const char* flag : {"dns", "dns-add"}) {
    for (const std::string& address : flags.Strings(flag)) {
      if (!IsIp(address)) return Bad("--dns must be an address: " + address);
    }
  }
  if (flags.Given("dns")) {
    SetList(flags, "dns", container->mutable_dns_config()->mutable_nameservers());
  }
  if (flags.Given("dns-search")) {
    SetList(flags, "dns-search", container->mutable_dns_config()->mutable_search());
  }
  if (flags.Given("dns-option")) {
    SetList(flags, "dns-option", container->mutable_dns_config()->mutable_options());
  }
  const ListChange servers = ChangeOf(flags, "dns");
  const ListChange domains = ChangeOf(flags, "dns-search");
  const ListChange options = ChangeOf(flags, "dns-option");
  if (!servers.any() && !domains.any() && !options.any()) return Status::Ok();
  auto* dns = container->mutable_dns_config();
  SWARM_RETURN_IF_ERROR(ChangeTexts(servers, dns->mutable_nameservers()));
  SWARM_RETURN_IF_ERROR(ChangeTexts(domains, dns->mutable_search()));
  return ChangeTexts(options, dns->mutable_options());
}

Status ApplyEnvironment(const Flags& flags, pb::ContainerSpec* container) {
  for (const std::string flag : {"env", "env-add"}) {
    for (const std::string& entry : flags.Strings(flag)) {
      const auto equal = entry.find('=');
      if (equal != std::string::npos && equal != 0) continue;
      return Bad("--" + flag + " must be NAME=value: " + entry);
    }
  }
  if (ReplacesList(flags, "env")) container->clear_env();
  SWARM_RETURN_IF_ERROR(
      ChangeTexts({"env", {}, flags.Strings("env")}, container->mutable_env(), '='));
  return ChangeTexts(ChangeOf(flags, "env"), container->mutable_env(), '=');
}

void ApplyProcess(const Flags& flags, pb::ContainerSpec* container) {
  SetText(flags, "image", container->mutable_image());
  SetText(flags, "dir", container->mutable_dir());
  SetText(flags, "user", container->mutable_user());
  SetText(flags, "stop-signal", container->mutable_stop_signal());
  SetList(flags, "group", container->mutable_groups());
  SetList(flags, "command", container->mutable_command());
  SetList(flags, "args", container->mutable_args());
  if (flags.Given("tty")) container->set_tty(flags.Bool("tty"));
  if (flags.Given("open-stdin")) container->set_open_stdin(flags.Bool("open-stdin"));
  if (flags.Given("read-only")) container->set_read_only(flags.Bool("read-only"));
  if (flags.Given("init")) container->mutable_init()->set_value(flags.Bool("init"));
  if (flags.Given("oom-score-adj")) container->set_oom_score_adj(flags.Int("oom-score-adj"));
  if (flags.Given("pids-limit")) container->set_pidslimit(flags.Int("pids-limit"));
  if (flags.Given("stop-grace-period")) {
    SetDuration(flags.Time("stop-grace-period"), container->mutable_stop_grace_period());
  }
}

Status ApplyLimits(const Flags& flags, pb::ContainerSpec* container) {
  Move(flags.Strings("add-capability"), container->mutable_capability_drop(),
       container->mutable_capability_add());
  Move(flags.Strings("rm-capability"), container->mutable_capability_add(),
       container->mutable_capability_drop());
  if (flags.Given("isolation")) {
    pb::ContainerSpec::Isolation isolation{};
    std::string word = flags.String("isolation");
    word = ToUpper(word);
    if (!pb::ContainerSpec::Isolation_Parse("ISOLATION_" + word, &isolation)) {
      return Bad("--isolation must be default, process or hyperv: " + flags.String("isolation"));
    }
    container->set_isolation(isolation);
  }
  if (ReplacesList(flags, "ulimit")) container->clear_ulimits();
  for (const std::string& text : flags.Strings("ulimit")) {
    SWARM_ASSIGN_OR_RETURN(const auto limit, ParseUlimit(text));
    auto& all = *container->mutable_ulimits();
    const auto same = std::ranges::find(all, limit.name(), &pb::ContainerSpec::Ulimit::name);
    (same == all.end() ? *all.Add() : *same) = limit;
  }
  return Status::Ok();
}

}  // namespace

Status ApplyContainer(const Flags& flags, pb::ContainerSpec* container) {
  ApplyProcess(flags, container);
  SWARM_RETURN_IF_ERROR(ApplyEnvironment(flags, container));
  SWARM_RETURN_IF_ERROR(ApplyNames(flags, container));
  SWARM_RETURN_IF_ERROR(SetPairs(flags, "container-label", container->mutable_labels()));
  SWARM_RETURN_IF_ERROR(SetPairs(flags, "sysctl", container->mutable_sysctls()));
  SWARM_RETURN_IF_ERROR(
      ChangePairs(ChangeOf(flags, "container-label"), container->mutable_labels()));
  SWARM_RETURN_IF_ERROR(ChangePairs(ChangeOf(flags, "sysctl"), container->mutable_sysctls()));
  SWARM_RETURN_IF_ERROR(ChangeTexts(ChangeOf(flags, "group"), container->mutable_groups()));
  SWARM_RETURN_IF_ERROR(ApplyLimits(flags, container));
  SWARM_RETURN_IF_ERROR(ApplyHealth(flags, container));
  return ApplyMounts(flags, container);
}

}  // namespace swarm::ctl
