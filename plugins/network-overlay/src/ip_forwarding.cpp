#include "ip_forwarding.h"

#include <fcntl.h>
#include <net/if.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <vector>

#include "base/fd.h"

namespace swarm::network_overlay {
namespace {

base::Fd OpenSetting(const std::string& setting, int mode) {
  return base::Fd(open(("/proc/sys/" + setting).c_str(), mode | O_CLOEXEC));
}

// A setting that the kernel lacks reads as '0'.
char ReadDigit(const std::string& setting) {
  char digit = '0';
  return read(OpenSetting(setting, O_RDONLY).get(), &digit, 1) == 1 ? digit : '0';
}

bool WriteDigit(const std::string& setting, char digit) {
  const base::Fd file = OpenSetting(setting, O_WRONLY);
  return file && write(file.get(), &digit, 1) == 1;
}

// Returns the setting that enables forwarding for one interface. With IPv6 that is
// "force_forwarding", which exists since Linux 6.17. There, "forwarding" only makes the interface
// behave as a router.
std::string SettingOfInterface(bool ipv6, const std::string& name) {
  return ipv6 ? "net/ipv6/conf/" + name + "/force_forwarding"
              : "net/ipv4/conf/" + name + "/forwarding";
}

// Returns the per-interface settings that the operator has enabled. The kernel overwrites them with
// each change of the host's setting.
std::vector<std::string> OperatorsSettings(bool ipv6) {
  std::vector<std::string> out;
  const auto add = [&](const std::string& name) {
    out.push_back(SettingOfInterface(ipv6, name));
    if (ipv6) out.push_back("net/ipv6/conf/" + name + "/forwarding");
  };
  add("default");
  const std::unique_ptr<struct if_nameindex, void (*)(struct if_nameindex*)> all(if_nameindex(),
                                                                                 if_freenameindex);
  for (const auto* one = all.get(); one != nullptr && one->if_index != 0; ++one) add(one->if_name);
  std::erase_if(out, [](const std::string& setting) { return ReadDigit(setting) != '1'; });
  return out;
}

}  // namespace

bool ForwardsFrom(bool ipv6, const std::string& interface) {
  return ReadDigit(SettingOfInterface(ipv6, interface)) == '1';
}

IpForwarding ReadForwarding(bool ipv6) {
  const char digit = ReadDigit(ipv6 ? kIpv6Forwarding : kForwarding);
  if (digit == '0') return IpForwarding::kOff;
  return digit == '2' ? IpForwarding::kForTasks : IpForwarding::kForAll;
}

bool WriteForwarding(bool ipv6, IpForwarding value) {
  const std::vector<std::string> kept = OperatorsSettings(ipv6);
  // The kernel resets this setting with each change, whatever the operator has chosen.
  constexpr const char* kRedirects = "net/ipv4/conf/all/accept_redirects";
  const char redirects = ReadDigit(kRedirects);
  if (!WriteDigit(ipv6 ? kIpv6Forwarding : kForwarding, static_cast<char>(value))) return false;
  // Ignore errors, because an interface may have gone meanwhile.
  for (const std::string& setting : kept) WriteDigit(setting, '1');
  return ipv6 || WriteDigit(kRedirects, redirects);
}

}  // namespace swarm::network_overlay
