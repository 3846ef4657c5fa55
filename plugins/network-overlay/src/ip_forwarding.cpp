#include "ip_forwarding.h"

#include <fcntl.h>
#include <unistd.h>

#include <string>

#include "base/fd.h"

namespace swarm::network_overlay {
namespace {

base::Fd OpenSetting(const char* setting, int mode) {
  return base::Fd(open((std::string("/proc/sys/") + setting).c_str(), mode | O_CLOEXEC));
}

// A kernel without the setting has it off.
char ReadDigit(const char* setting) {
  char digit = '0';
  return read(OpenSetting(setting, O_RDONLY).get(), &digit, 1) == 1 ? digit : '0';
}

bool WriteDigit(const char* setting, char digit) {
  const base::Fd file = OpenSetting(setting, O_WRONLY);
  return file && write(file.get(), &digit, 1) == 1;
}

}  // namespace

IpForwarding ReadForwarding(bool ipv6) {
  const char digit = ReadDigit(ipv6 ? kIpv6Forwarding : kForwarding);
  if (digit == '0') return IpForwarding::kOff;
  return digit == '2' ? IpForwarding::kForTasks : IpForwarding::kForAll;
}

bool WriteForwarding(bool ipv6, IpForwarding value) {
  if (ipv6) return WriteDigit(kIpv6Forwarding, static_cast<char>(value));
  // The kernel resets this one with each change, whatever the operator has chosen.
  constexpr const char* kRedirects = "net/ipv4/conf/all/accept_redirects";
  const char redirects = ReadDigit(kRedirects);
  return WriteDigit(kForwarding, static_cast<char>(value)) && WriteDigit(kRedirects, redirects);
}

}  // namespace swarm::network_overlay
