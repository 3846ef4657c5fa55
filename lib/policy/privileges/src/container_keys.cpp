#include "privileges/container_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <limits>

#include "base/strings.h"
#include "model/service.h"

namespace swarm::privileges {
namespace {

constexpr std::int64_t kAnyAmount = std::numeric_limits<std::int64_t>::max();
constexpr std::size_t kLongestWord = 255;
constexpr std::size_t kMostListed = 64;

std::optional<std::int64_t> WholeNumber(std::string_view text, int base = 10) {
  std::int64_t out = 0;
  const char* const end = std::to_address(text.end());
  const auto read = std::from_chars(std::to_address(text.begin()), end, out, base);
  return read.ec == std::errc() && read.ptr == end && out >= 0 ? std::optional(out) : std::nullopt;
}

// Whether the text begins with a letter or digit, and has only those and the `others`.
bool IsWordWith(std::string_view text, std::string_view others) {
  const auto plain = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
  return !text.empty() && text.size() <= kLongestWord && plain(text.front()) &&
         std::ranges::all_of(text, [&](char c) { return plain(c) || others.contains(c); });
}

// Each of the following readers returns advice, or "" if the value is valid.

std::string ReadAmount(const std::string& value, std::int64_t least, std::int64_t most,
                       std::int64_t* out) {
  *out = WholeNumber(value).value_or(-1);
  if (*out >= least && *out <= most) return "";
  return most == kAnyAmount ? fmt::format("use a whole number of at least {}", least)
                            : fmt::format("use a whole number from {} to {}", least, most);
}

std::string ReadCpuSet(const std::string& value, ContainerKeys* out) {
  const auto is_range = [](const std::string& text) {
    const std::vector<std::string> ends = base::Split(text, '-');
    const auto first = WholeNumber(ends.front());
    return ends.size() <= 2 && first && first <= WholeNumber(ends.back());
  };
  out->cpuset = value;
  return std::ranges::all_of(base::Split(value, ','), is_range) ? "" : "use a list such as 0-3,8";
}

std::string ReadDeviceRules(const std::string& value, ContainerKeys* out) {
  constexpr const char* kAdvice = "use a rule such as \"c 188:* rwm\"";
  for (const std::string& text : base::Split(value, ',')) {
    const std::vector<std::string> words = base::Split(text, ' ');
    if (words.size() != 3 || out->device_rules.size() == kMostListed) return kAdvice;
    const std::vector<std::string> numbers = base::Split(words[1], ':');
    const auto is_number = [](const std::string& one) { return one == "*" || WholeNumber(one); };
    if ((words[0] != "a" && words[0] != "b" && words[0] != "c") || numbers.size() != 2 ||
        !std::ranges::all_of(numbers, is_number) || words[2].empty() || words[2].size() > 3 ||
        words[2].find_first_not_of("rwm") != std::string::npos) {
      return kAdvice;
    }
    DeviceRule rule{words[0][0], WholeNumber(numbers[0]), WholeNumber(numbers[1]), words[2]};
    // The kernel takes the type "a" for all devices, whatever numbers follow.
    if (rule.type == 'a') rule.major_number = rule.minor_number = std::nullopt;
    out->device_rules.push_back(std::move(rule));
  }
  return "";
}

std::string ReadBlockIo(std::string_view member, const std::string& value, ContainerKeys* out) {
  if (member == "weight") return ReadAmount(value, 10, 1000, &out->blkio_weight);
  const std::size_t dot = member.find("./");
  if (dot == std::string_view::npos) return "name the device by its absolute path";
  const std::string key(member.substr(0, dot));
  std::int64_t* amount = &out->blkio_devices[key][std::string(member.substr(dot + 1))];
  if (key == "weight_device") return ReadAmount(value, 10, 1000, amount);
  const bool known = key == "device_read_bps" || key == "device_write_bps" ||
                     key == "device_read_iops" || key == "device_write_iops";
  return known ? ReadAmount(value, 1, kAnyAmount, amount) : "blkio_config has no such key";
}

std::string ReadNamespace(std::string_view type, const std::string& value, ContainerKeys* out) {
  if (value == "host") out->host_namespaces.emplace(type);
  out->no_shared_memory |= type == "ipc" && value == "none";
  out->private_cgroup |= type == "cgroup" && value == "private";
  if (value == "host" || (type == "ipc" && value == "none")) return "";
  if (type == "cgroup") return value == "private" ? "" : "use host or private";
  return type == "ipc" ? "use host or none, or leave it out" : "use host, or leave it out";
}

std::string ReadMember(std::string_view member, const std::string& value, ContainerKeys* out) {
  const auto below = [&member](std::string_view prefix) {
    const bool found = member.starts_with(prefix) && member.size() > prefix.size();
    if (found) member.remove_prefix(prefix.size());
    return found;
  };
  const auto unless = [](bool valid, const char* advice) { return valid ? "" : advice; };
  const auto list = [&value](std::vector<std::string>* items, auto is_valid) {
    *items = base::Split(value, ',');
    return items->size() <= kMostListed && std::ranges::all_of(*items, is_valid);
  };
  if (member == "pid" || member == "ipc" || member == "uts" || member == "cgroup")
    return ReadNamespace(member, value, out);
  if (member == "userns_mode") {
    out->host_users = value == "host";
    return unless(out->host_users, "use host, or leave it out");
  }
  // These limits are the kernel's.
  if (member == "cpu_shares") return ReadAmount(value, 2, 262'144, &out->cpu_shares);
  if (member == "cpu_period") return ReadAmount(value, 1000, 1'000'000, &out->cpu_period);
  if (member == "cpu_quota") return ReadAmount(value, 1000, kAnyAmount, &out->cpu_quota);
  if (member == "cpu_rt_period") return ReadAmount(value, 1, kAnyAmount, &out->cpu_rt_period);
  if (member == "cpu_rt_runtime") return ReadAmount(value, 1, kAnyAmount, &out->cpu_rt_runtime);
  if (member == "cpuset") return ReadCpuSet(value, out);
  if (below("blkio_config.")) return ReadBlockIo(member, value, out);
  if (member == "domainname") {
    out->domainname = value;
    return unless(IsWordWith(value, "-._") && value.size() <= 64,
                  "use a name such as example.com, of at most 64 characters");
  }
  if (member == "entrypoint") return unless(value == "none", "use none, or leave it out");
  if (member == "runtime") {
    out->runtime = value;
    return unless(IsWordWith(value, "-._"), "use a name such as runsc");
  }
  if (member == "umask") {
    out->umask = WholeNumber(value, 8);
    return unless(out->umask && *out->umask <= 07777, "use an octal number such as 0027");
  }
  if (below("annotations.")) {
    out->annotations[std::string(member)] = value;
    return "";
  }
  if (member == "cdi_devices")
    return unless(list(&out->cdi_devices, IsCdiName), "use names such as nvidia.com/gpu=0");
  if (member == "gpu_capabilities") {
    return unless(list(&out->gpu_capabilities, [](auto& one) { return IsWordWith(one, ""); }),
                  "use words such as compute");
  }
  if (member == "device_cgroup_rules") return ReadDeviceRules(value, out);
  if (member == "apparmor") {
    out->apparmor = value;
    return unless(IsWordWith(value, "-._/"), "use the name of a profile");
  }
  if (member == "systempaths") {
    out->unmasked_paths = value == "unconfined";
    return unless(out->unmasked_paths, "use unconfined, or leave it out");
  }
  if (below("selinux.")) {
    out->relabel[std::string(member)] = value;
    return unless(value == "z" || value == "Z", "use z or Z");
  }
  return "there is no such label";
}

// Docker Engines refuse these combinations too.
std::string Contradiction(const ContainerKeys& keys, const model::Workload& workload) {
  if (keys.UsesHost("uts") && !(workload.container().hostname() + keys.domainname).empty())
    return "uts: host excludes hostname and domainname; remove one of them";
  if (workload.task().resources().limits().nano_cpus() > 0 &&
      (keys.cpu_period > 0 || keys.cpu_quota > 0))
    return "a limit in cpus excludes cpu_period and cpu_quota; remove one of them";
  if (keys.cpu_rt_period > 0 && keys.cpu_rt_runtime > keys.cpu_rt_period)
    return "cpu_rt_runtime is longer than cpu_rt_period; shorten it";
  for (const auto& [name, value] : workload.container().sysctls()) {
    const bool of_ipc = name.starts_with("fs.mqueue.") || name.starts_with("kernel.msg") ||
                        name.starts_with("kernel.shm") || name == "kernel.sem";
    const char* type = of_ipc ? "ipc" : name == "kernel.domainname" ? "uts" : "";
    if (keys.UsesHost(type)) {
      return fmt::format("with {}: host, the sysctl {} would change the node; remove one of them",
                         type, name);
    }
  }
  return "";
}

}  // namespace

std::string DeviceRule::Devices() const {
  const auto text = [](auto number) { return number ? std::to_string(*number) : "*"; };
  return fmt::format("{}{}:{}", type, text(major_number), text(minor_number));
}

std::string DeviceRule::ToString() const { return Devices().insert(1, " ") + " " + access; }

// Runtimes take some annotations as instructions, such as one that replaces the seccomp filter.
bool ContainerKeys::ChangesConfinement() const {
  return host_users || unmasked_paths || !apparmor.empty() || !runtime.empty() ||
         !annotations.empty();
}

std::vector<std::string> ContainerKeys::NeededOffers() const {
  std::vector<std::string> out;
  if (!runtime.empty()) out.push_back(std::string(kOffersRuntime) + runtime);
  if (umask) out.emplace_back(kOffersUmask);
  if (cpu_rt_period > 0 || cpu_rt_runtime > 0) out.emplace_back(kOffersRealtime);
  if (!annotations.empty()) out.emplace_back(kOffersAnnotations);
  if (!cdi_devices.empty()) out.emplace_back(kOffersCdi);
  return out;
}

std::string HowToOffer(std::string_view offer) {
  if (offer.starts_with(kOffersRuntime)) {
    return fmt::format(
        "It needs the runtime {}: install it, list it under `runtimes` of the executor oci or of "
        "the Docker Engine, and restart swarmd",
        offer.substr(kOffersRuntime.size()));
  }
  if (offer == kOffersCdi) return "With the executor docker, CDI must be on in the Docker Engine";
  if (offer == kOffersRealtime) {
    return "cpu_rt_runtime and cpu_rt_period need cgroup v1, with a budget in cpu.rt_runtime_us of "
           "the containers' parent cgroup";
  }
  if (offer == kOffersUmask) return "Only the executor oci can set a umask";
  return "With the executor docker, annotations need Docker Engine 24 or later";
}

std::string WhyInvalidContainerKey(std::string_view member, const std::string& value) {
  ContainerKeys unused;
  return ReadMember(member, value, &unused);
}

Result<ContainerKeys> ReadContainerKeys(const model::Workload& workload) {
  constexpr std::size_t kShown = 100;
  ContainerKeys out;
  const auto members = workload.MembersOf(option::kContainerKey);
  for (const auto& [member, value] : members) {
    const std::string advice = ReadMember(member, value, &out);
    if (advice.empty()) continue;
    return Status(Code::kInvalidArgument,
                  fmt::format("label {}{}={}: {}", option::kContainerKey.key,
                              member.substr(0, kShown), value.substr(0, kShown), advice));
  }
  if (members.empty()) return out;
  if (std::string why = Contradiction(out, workload); !why.empty())
    return Status(Code::kInvalidArgument, std::move(why));
  return out;
}

bool IsCdiName(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::size_t equals = text.find('=');
  return slash < equals && equals != std::string_view::npos &&
         IsWordWith(text.substr(0, slash), "-._") &&
         IsWordWith(text.substr(slash + 1, equals - slash - 1), "-._") &&
         IsWordWith(text.substr(equals + 1), "-._:");
}

}  // namespace swarm::privileges
