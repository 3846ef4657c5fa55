#include "port_check.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "base/strings.h"
#include "conditions/task_notes.h"
#include "mesh/ports.h"
#include "model/service.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

constexpr Duration kShortestPortPause = std::chrono::milliseconds(100);
constexpr Duration kLongestPortPause = std::chrono::seconds(5);
constexpr Duration kClosedTimeout = std::chrono::seconds(10);
constexpr Duration kStartTimeout = std::chrono::minutes(2);
// How long the kernel's table may be unreadable because the process has just exited. The exit is
// reported within that time, so the task never seems to serve.
constexpr Duration kTimeToNoticeExit = std::chrono::seconds(2);

using conditions::Ports;
using conditions::TaskReason;

Ports PortsExcept(Ports ports, const Ports& others) {
  std::erase_if(ports, [&others](std::uint16_t port) { return others.contains(port); });
  return ports;
}

struct TcpListener {
  std::uint16_t port;
  std::string address;

  bool is_loopback() const { return address.starts_with("127.") || address == "[::1]"; }
  friend auto operator<=>(const TcpListener&, const TcpListener&) = default;
};

// The kernel prints an address as words of 32 bits in the machine's byte order: "0100007F:1F90".
TcpListener ListenerAt(std::string_view text) {
  const std::string_view address = text.substr(0, text.find(':'));
  std::array<std::uint32_t, 4> words{};
  for (std::size_t i = 0; i < words.size() && 8 * i < address.size(); ++i)
    words.at(i) = base::ParseHex(address.substr(8 * i, 8)).value_or(0);
  const bool is_mapped = words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
  const bool is_ipv4 = is_mapped || address.size() == 8;
  std::array<char, INET6_ADDRSTRLEN> shown{};
  inet_ntop(is_ipv4 ? AF_INET : AF_INET6, &words.at(is_mapped ? 3 : 0), shown.data(), shown.size());
  return {static_cast<std::uint16_t>(base::ParseHex(text.substr(text.find(':') + 1)).value_or(0)),
          is_ipv4 ? shown.data() : "[" + std::string(shown.data()) + "]"};
}

// Adds the listeners in the kernel's TCP table `path` to `out`, and returns whether the table could
// be read. Listeners come first in the table, so the connections of a busy server are not read.
bool ReadListeners(FileSystem& files, const std::string& path, std::set<TcpListener>* out) {
  constexpr std::size_t kPiece = 4096;
  constexpr std::size_t kMaxTableBytes = std::size_t{1} << 20;
  const auto file = files.Open(path, {});
  std::string text;
  for (std::size_t line = 0; file.ok() && text.size() < kMaxTableBytes;) {
    const std::size_t end = text.find('\n', line);
    if (end == std::string::npos) {
      const auto piece = (*file)->Read(text.size(), kPiece);
      if (!piece.ok() || piece->empty()) return piece.ok();
      text += *piece;
      continue;
    }
    const auto columns = base::SplitNonEmpty(std::string_view(text).substr(line, end - line), " ");
    if (std::exchange(line, end + 1) == 0) continue;
    // The state 0A is TCP_LISTEN.
    if (columns.size() < 4 || columns[3] != "0A") return true;
    // 127.0.0.11 is the embedded DNS server of a Docker Engine.
    if (TcpListener listener = ListenerAt(columns[1]); listener.address != "127.0.0.11")
      out->insert(std::move(listener));
  }
  return false;
}

std::string ClosedPortText(std::uint16_t port, const std::set<TcpListener>& listeners,
                           bool is_loopback_only, bool is_of_domain) {
  constexpr std::size_t kMostListeners = 4;
  std::string text = conditions::TextOf(conditions::TaskReason::kClosedPort) +
                     std::to_string(port) + (is_of_domain ? " of its domain" : "");
  if (listeners.empty()) return text + ", and listens on no other";
  std::size_t count = 0;
  for (const TcpListener& listener : listeners) {
    if (count == kMostListeners || (is_loopback_only && listener.port != port)) continue;
    text.append(count++ == 0 ? ", but listens at " : ", ")
        .append(listener.address)
        .append(":")
        .append(std::to_string(listener.port));
  }
  if (is_loopback_only) return text + "; make it listen on 0.0.0.0";
  return text + (is_of_domain ? "; check the port in the label swarm.domain"
                              : "; check the service's ports");
}

// Leaves a message alone that says something else, such as that the task was restarted.
void SetStartedMessage(const Ports& idle, pb::TaskStatus* status) {
  const TaskReason reason = conditions::ReasonOfMessage(status->message());
  if (reason != TaskReason::kStarted && reason != TaskReason::kClosedPort &&
      reason != TaskReason::kIdlePorts)
    return;
  status->set_message(idle.empty() ? conditions::TextOf(TaskReason::kStarted)
                                   : conditions::TextOf(TaskReason::kIdlePorts) +
                                         conditions::PortsText(idle));
}

}  // namespace

std::unique_ptr<PortCheck> PortCheck::For(const pb::Task& task, FileSystem& files) {
  const model::Workload service = model::Of(task);
  if (!service.Value(option::kCheckPorts)) return nullptr;
  Wanted wanted{.is_started = model::HasHealthCheck(task.spec()),
                .may_start_slowly = service.Value(option::kMayStartUnhealthy)};
  for (const auto& [target, of_mesh] : mesh::MeshPortsOf(task.endpoint()))
    wanted.of_domains.insert(target);
  // After a restart of swarmd, the task may have taken over long ago.
  const pb::TaskStatus& status = task.status();
  if (status.state() < pb::RUNNING || conditions::AwaitsPort(status.state(), status.message())) {
    wanted.awaited = conditions::ParsePorts(
        conditions::NoteOf(task.annotations(), conditions::SlotNote::kAwaitsPorts));
  }
  // Any stack's next deployment may add option::kAwaitPorts.
  if (!service.stack().empty() || service.Value(option::kAwaitPorts)) {
    for (const pb::PortConfig& port : task.endpoint().ports()) {
      if (port.protocol() == pb::PortConfig::TCP && port.publish_mode() == pb::PortConfig::INGRESS)
        wanted.published.insert(port.target_port());
    }
  }
  if (wanted.of_domains.empty() && wanted.awaited.empty() && wanted.published.empty())
    return nullptr;
  return std::make_unique<PortCheck>(files, std::move(wanted));
}

void PortCheck::Amend(TaskRunner& task, const StepResult& /*result*/, pb::TaskStatus* status) {
  if (status->state() != pb::RUNNING || task.is_stopping()) return;
  if (!wanted_.of_domains.empty() || !wanted_.awaited.empty() || !wanted_.published.empty())
    LookAfter(task, Look(task.clock().SteadyNow(), status));
}

void PortCheck::LookAfter(TaskRunner& task, Duration delay) {
  timer_ = task.loop().After(delay, [this, &task] {
    const auto fired = std::move(timer_);
    task.Review();
  });
}

Ports PortCheck::Missing(const Ports& open, SteadyTime now) {
  Ports missing = PortsExcept(wanted_.awaited, open);
  if (missing.size() < wanted_.awaited.size() && !partly_open_since_) partly_open_since_ = now;
  // The new version may have given up one of several ports, such as that of a debugger.
  if (partly_open_since_ && now - *partly_open_since_ >= kClosedTimeout) missing.clear();
  if (missing.empty()) wanted_.awaited.clear();
  missing.merge(PortsExcept(wanted_.of_domains, open));
  return missing;
}

Duration PortCheck::Look(SteadyTime now, pb::TaskStatus* status) {
  if (!first_look_) first_look_ = now;
  const auto pause_after = [now](SteadyTime since) {
    return std::clamp<Duration>((now - since) / 8, kShortestPortPause, kLongestPortPause);
  };
  const std::string table = "/proc/" + std::to_string(status->container().pid()) + "/net/tcp";
  std::set<TcpListener> listeners;
  if (ReadListeners(files_, table, &listeners)) {
    has_read_table_ = true;
  } else if (wanted_.awaited.empty() || now - *first_look_ >= kTimeToNoticeExit) {
    // A table that was never readable must not hold the task back.
    if (!wanted_.awaited.empty() && !has_read_table_) {
      wanted_.awaited.clear();
      SetStartedMessage({}, status);
    }
    return kLongestPortPause;
  }
  // A kernel without IPv6 lacks the file.
  (void)ReadListeners(files_, table + "6", &listeners);
  Ports open;
  for (const TcpListener& listener : listeners) {
    if (!listener.is_loopback()) open.insert(listener.port);
  }
  const Ports missing = Missing(open, now);
  const TaskReason error = conditions::ReasonOfError(status->err());
  const bool has_failed = error == TaskReason::kClosedPort;
  if (missing.empty()) {
    wanted_.published = PortsExcept(std::move(wanted_.published), open);
    SetStartedMessage(wanted_.published, status);
    if (has_failed || error == TaskReason::kUnhealthySinceStart) status->clear_err();
    wanted_.is_started = true;
    closed_since_.reset();
    return wanted_.published.empty() ? kLongestPortPause : pause_after(*first_look_);
  }
  if (!closed_since_) closed_since_ = now;
  const Duration lasted = now - *closed_since_;
  const std::uint16_t port = *missing.begin();
  const bool is_loopback_only = std::ranges::contains(listeners, port, &TcpListener::port);
  status->set_message(
      ClosedPortText(port, listeners, is_loopback_only, wanted_.of_domains.contains(port)));
  const bool is_starting = !wanted_.is_started && !is_loopback_only;
  if (has_failed || lasted >= (is_starting ? kStartTimeout : kClosedTimeout)) {
    // With this beginning the service shows as failing, but its update keeps waiting.
    const bool is_excused = is_starting && wanted_.may_start_slowly && !has_failed;
    status->set_err(
        (is_excused ? conditions::TextOf(TaskReason::kUnhealthySinceStart) + ": " : "") +
        status->message());
  }
  return pause_after(*closed_since_);
}

}  // namespace swarm::agent
