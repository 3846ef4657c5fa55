#include "machine.h"

#include <sys/timex.h>

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <span>

#include "base/host_port.h"
#include "machine_check/check.h"
#include "machine_check/probes.h"

namespace swarm::daemon {
namespace {

using machine_check::Report;

// A context with only the settings, which is all that machine_check::Check promises its providers.
// It works without a running node.
class SettingsOnlyContext final : public InstanceContext {
 public:
  explicit SettingsOnlyContext(const Settings& settings) : settings_(settings) {}

  const Settings& settings() const noexcept override { return settings_; }
  const InstanceParameters* parameters() const noexcept override { return nullptr; }
  void* Find(std::string_view /*role*/) noexcept override { return nullptr; }
  std::vector<void*> FindAll(std::string_view /*role*/) noexcept override { return {}; }
  const Logger& logger() const noexcept override { std::abort(); }
  Runtime& runtime() noexcept override { std::abort(); }
  Network& network() noexcept override { std::abort(); }
  Router& router() noexcept override { std::abort(); }
  const NodeInfo& node() const noexcept override { std::abort(); }

 private:
  const Settings& settings_;
};

void AskPlugin(const host::ConfiguredPlugin& plugin, Report& report) {
  SettingsOnlyContext context(plugin.settings);
  for (const auto& unit : std::span(plugin.descriptor->units, plugin.descriptor->unit_count)) {
    if (std::string_view(unit.role) != machine_check::Check::kRole) continue;
    const auto made = unit.create(context);
    report.Require(made.status());
    if (made.ok()) static_cast<machine_check::Check*>((*made)->role())->Run(report);
  }
}

void CheckClock(std::int64_t clock, Report& report) {
  // The caller's time was read a while ago, so tolerate a small difference.
  constexpr std::int64_t kHarmlessSkewSeconds = 60;
  // A larger difference is an error, because a new cluster's root certificate is backdated by only
  // five minutes.
  constexpr std::int64_t kMaxClockSkewSeconds = 300;
  const std::string remedy = "; turn on NTP, for instance with `timedatectl set-ntp true`";
  if (clock <= 0) {
    if (timex state{}; report.thorough && adjtimex(&state) == TIME_ERROR)
      report.Warn("the clock is not synchronised, and the clocks of all nodes must agree" + remedy);
    return;
  }
  const std::int64_t ahead = std::time(nullptr) - clock;
  if (std::abs(ahead) <= kHarmlessSkewSeconds) return;
  report.findings.push_back({std::abs(ahead) > kMaxClockSkewSeconds,
                             "the machine's clock is " + std::to_string(std::abs(ahead)) +
                                 (ahead > 0 ? " s ahead of" : " s behind") +
                                 " yours, so certificates may be refused" + remedy});
}

void CheckListener(const std::string& key, const std::string& address, Report& report) {
  const auto parts = base::HostPort::Split(address);
  const auto conflict =
      machine_check::ConflictAt({parts.host, parts.port_number().value_or(0)}, report.state_dir);
  if (conflict) report.Error(*conflict + "; free the port, or set another port in " + key);
}

Report Examine(const config::NodeConfig& config, std::int64_t clock, bool thorough) {
  Report report{config.node.state_dir, thorough};
  CheckClock(clock, report);
  for (const host::ConfiguredPlugin& plugin : config.plugins) AskPlugin(plugin, report);
  return report;
}

}  // namespace

int PrintMachineCheck(const config::NodeConfig& config, std::int64_t clock) {
  Report report = Examine(config, clock, true);
  CheckListener("listen.remote", config.listen.remote, report);
  CheckListener("listen.metrics", config.listen.metrics, report);
  CheckListener("listen.debug", config.listen.debug, report);
  for (const auto& [error, text] : report.findings)
    std::cout << (error ? "Error: " : "Warning: ") << text << "\n";
  if (report.findings.empty()) std::cout << "This machine meets all requirements for a node.\n";
  return std::ranges::any_of(report.findings, &machine_check::Finding::error) ? 1 : 0;
}

std::vector<std::string> QuickMachineCheck(const config::NodeConfig& config, std::int64_t clock) {
  const Report report = Examine(config, clock, false);
  std::vector<std::string> out(report.findings.size());
  std::ranges::transform(report.findings, out.begin(), &machine_check::Finding::text);
  return out;
}

}  // namespace swarm::daemon
