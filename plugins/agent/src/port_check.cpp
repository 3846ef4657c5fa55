#include "port_check.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "base/strings.h"
#include "conditions/task_status.h"
#include "mesh/ports.h"
#include "model/service.h"
#include "task_runner.h"

namespace swarm::agent {
namespace {

constexpr Duration kShortestPortPause = std::chrono::milliseconds(100);
constexpr Duration kLongestPortPause = std::chrono::seconds(5);
constexpr Duration kClosedTimeout = std::chrono::seconds(10);
constexpr Duration kStartTimeout = std::chrono::minutes(2);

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
                           bool is_loopback_only) {
  constexpr std::size_t kMostListeners = 4;
  std::string text = conditions::TextOf(conditions::TaskReason::kClosedPort) +
                     std::to_string(port) + " of its domain";
  if (listeners.empty()) return text + ", and listens on no other";
  std::size_t count = 0;
  for (const TcpListener& listener : listeners) {
    if (count == kMostListeners || (is_loopback_only && listener.port != port)) continue;
    text.append(count++ == 0 ? ", but listens at " : ", ")
        .append(listener.address)
        .append(":")
        .append(std::to_string(listener.port));
  }
  return text + (is_loopback_only ? "; make it listen on 0.0.0.0"
                                  : "; check the port in the label swarm.domain");
}

}  // namespace

std::unique_ptr<PortCheck> PortCheck::For(const pb::Task& task, FileSystem& files) {
  std::set<std::uint16_t> ports;
  for (const auto& [target, of_mesh] : mesh::MeshPortsOf(task.endpoint())) ports.insert(target);
  if (ports.empty() || !model::Of(task).Value(option::kCheckPorts)) return nullptr;
  return std::make_unique<PortCheck>(files, std::move(ports), model::HasHealthCheck(task.spec()));
}

PortCheck::PortCheck(FileSystem& files, std::set<std::uint16_t> ports, bool is_started)
    : files_(files), ports_(std::move(ports)), has_finished_starting_(is_started) {}

void PortCheck::Amend(TaskRunner& task, const StepResult& /*result*/, pb::TaskStatus* status) {
  if (status->state() == pb::RUNNING && !task.is_stopping())
    LookAfter(task, Look(task.clock().SteadyNow(), status));
}

void PortCheck::LookAfter(TaskRunner& task, Duration delay) {
  timer_ = task.loop().After(delay, [this, &task] {
    const auto fired = std::move(timer_);
    task.Review();
  });
}

Duration PortCheck::Look(SteadyTime now, pb::TaskStatus* status) {
  const std::string table = "/proc/" + std::to_string(status->container().pid()) + "/net/tcp";
  std::set<TcpListener> listeners;
  if (!ReadListeners(files_, table, &listeners)) return kLongestPortPause;
  // A kernel without IPv6 lacks the file.
  (void)ReadListeners(files_, table + "6", &listeners);
  std::set<std::uint16_t> closed = ports_;
  for (const TcpListener& listener : listeners) {
    if (!listener.is_loopback()) closed.erase(listener.port);
  }
  const bool has_failed = conditions::IsUnready(status->state(), status->err());
  if (closed.empty()) {
    if (conditions::AwaitsPort(status->state(), status->message()))
      status->set_message(conditions::TextOf(conditions::TaskReason::kStarted));
    if (has_failed) status->clear_err();
    has_finished_starting_ = true;
    closed_since_.reset();
    return kLongestPortPause;
  }
  if (!closed_since_) closed_since_ = now;
  const Duration lasted = now - *closed_since_;
  const bool is_loopback_only =
      std::ranges::count(listeners, *closed.begin(), &TcpListener::port) > 0;
  status->set_message(ClosedPortText(*closed.begin(), listeners, is_loopback_only));
  if (has_failed ||
      lasted >= (has_finished_starting_ || is_loopback_only ? kClosedTimeout : kStartTimeout))
    status->set_err(status->message());
  return std::clamp(lasted / 8, kShortestPortPause, kLongestPortPause);
}

}  // namespace swarm::agent
