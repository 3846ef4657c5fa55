#include "name_publisher.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <utility>

#include "companion/program.h"
#include "helper_process.h"
#include "swarm/files.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kNameProgram = "swarm-names";
// Shorter than the timeouts of resolvers, so that they do not notice a killed helper.
constexpr Duration kSuperviseEvery = std::chrono::seconds(1);
constexpr int kMostUnanswered = 4;
// The limit of unanswered pings for a helper that runs or waits for a CPU. Such a helper may only
// be slow, but it may also be in an endless loop.
constexpr int kMostUnansweredIfRunnable = 30;
constexpr int kLastChanceMilliseconds = 2000;

// Opens the unix socket for handovers. `call` is bind or connect. Its abstract address belongs to
// its network namespace, so only a process that can enter the switch's namespace (see switch.h)
// reaches it, and it leaves no file behind.
base::Fd HandoverSocket(const std::string& address, decltype(&connect) call) {
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  (kNameProgram + ("/" + address)).copy(at.sun_path + 1, sizeof at.sun_path - 1);
  base::Fd out(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0));
  if (call(out.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) out.Reset();
  return out;
}

base::Fd OpenHelpersLock(const std::string& state_dir) {
  return base::Fd(open((state_dir + "/lock").c_str(), O_RDWR | O_CLOEXEC));
}

void EndNameHelpers(const std::string& state_dir) {
  EndHelpers(OpenHelpersLock(state_dir).get(), LockPart::kNames);
}

}  // namespace

NamePublisher::NamePublisher(Loop& loop, const Clock& clock, Logger log, Options options,
                             Function<void(std::optional<std::string>)> report)
    : loop_(loop),
      clock_(clock),
      log_(std::move(log)),
      options_(std::move(options)),
      report_(std::move(report)) {}

Status NamePublisher::Open(const std::string& address) {
  Close();
  base::Fd predecessor = AdoptNameChannel(HandoverSocket(address, &connect).Release());
  if (auto earlier = ReceiveHandover(predecessor)) {
    state_.udp = std::move(earlier->udp);
    state_.tcp = std::move(earlier->tcp);
    state_.listener = std::move(earlier->listener);
    state_.predecessor = std::move(predecessor);
    // Once Restored has been called, all tasks are known, so the old helper's names are not needed.
    if (restored_) earlier->table.clear();
    for (auto& [key, message] : earlier->table) {
      if (state_.table.try_emplace(key, std::move(message)).second) stale_.insert(key);
    }
  } else {
    SWARM_RETURN_IF_ERROR(Bind(address));
  }
  if (restored_ && has_askers_) supervise_ = loop_.After({}, [this] { Supervise(); });
  return Status::Ok();
}

Status NamePublisher::Bind(const std::string& address) {
  // An earlier helper may hang, or hold the sockets of another address or switch.
  EndNameHelpers(options_.state_dir);
  SWARM_ASSIGN_OR_RETURN(const NameServer::Sockets sockets, BindNameServer(address));
  base::Fd udp(sockets.udp);
  base::Fd tcp(sockets.tcp);
  base::Fd listener = HandoverSocket(address, &bind);
  if (!listener || listen(listener.get(), SOMAXCONN) != 0) {
    return {Code::kUnavailable,
            std::string("cannot open the control socket in the switch: ") + std::strerror(errno)};
  }
  state_.udp = std::move(udp);
  state_.tcp = std::move(tcp);
  state_.listener = std::move(listener);
  return Status::Ok();
}

void NamePublisher::Close() {
  supervise_.reset();
  expire_.reset();
  for (base::Fd* fd :
       {&channel_, &state_.udp, &state_.tcp, &state_.listener, &state_.predecessor}) {
    fd->Reset();
  }
}

void NamePublisher::SetNetwork(const std::string& id, const std::string& name) {
  NameMessage message = NameMessageOf(NameMessage::NETWORK, id);
  message.set_text(name);
  Publish(message);
}

void NamePublisher::RemoveNetwork(const std::string& id) {
  PublishRemoval(NameMessageOf(NameMessage::NETWORK, id));
}

void NamePublisher::Set(const Endpoint& endpoint) { Publish(NameMessageOf(endpoint)); }

void NamePublisher::Remove(const std::string& network, const std::string& endpoint_id) {
  PublishRemoval(NameMessageOf(NameMessage::ENDPOINT, network, endpoint_id));
}

void NamePublisher::SetAsker(const std::string& gateway_address, const Asker& asker) {
  Publish(NameMessageOf(gateway_address, asker));
  has_askers_ = true;
  if (restored_ && !supervise_) return Supervise();
  if (!channel_) return;
  if (!SendSync() || !ReadReplies(true)) DropHelper();
}

void NamePublisher::RemoveAsker(const std::string& gateway_address) {
  PublishRemoval(NameMessageOf(NameMessage::ASKER, "", gateway_address));
}

void NamePublisher::Publish(const NameMessage& message) {
  const bool sent = !channel_ || SendNameMessage(channel_, message);
  if (!sent && errno == EMSGSIZE) {
    return log_.Warn("A task has too many DNS names, so none of them is registered",
                     {{"id", message.id()}});
  }
  stale_.erase(NameKey(message));
  UpdateNameTable(state_.table, message);
  if (!sent) DropHelper();
}

void NamePublisher::PublishRemoval(NameMessage message) {
  message.set_removed(true);
  Publish(message);
}

void NamePublisher::Restored(bool catching_up) {
  restored_ = true;
  if (catching_up && !state_.predecessor) {
    const NameMessage incomplete = NameMessageOf(NameMessage::INCOMPLETE);
    Publish(incomplete);
    stale_.insert(NameKey(incomplete));
  }
  RemoveStale(!catching_up);
  if (has_askers_) Supervise();
}

void NamePublisher::ExpireStale(Duration delay) {
  const SteadyTime then = clock_.SteadyNow() + delay;
  if (stale_.empty() || (expire_ && expires_ <= then)) return;
  expires_ = then;
  expire_ = loop_.After(delay, [this] { RemoveStale(true); });
}

void NamePublisher::RemoveStale(bool remote_too) {
  for (const std::string& key : std::exchange(stale_, {})) {
    const auto found = state_.table.find(key);
    if (found == state_.table.end()) continue;
    const bool remote = found->second.remote() || found->second.kind() == NameMessage::INCOMPLETE;
    if (remote && !remote_too) {
      stale_.insert(key);
    } else {
      PublishRemoval(found->second);
    }
  }
}

void NamePublisher::Supervise() {
  if (!state_.listener) return;
  if (channel_ && !Ping()) DropHelper();
  if (!channel_) {
    std::optional<std::string> problem;
    if (const Status started = Start(); !started.ok()) {
      channel_.Reset();
      problem = "The name server for tasks does not start: " + started.message() +
                ". Install the program swarm-names of this release beside swarm-switch.";
    }
    if (problem && problem != problem_) {
      log_.Error("Tasks cannot resolve new names", {{"error", *problem}});
    }
    if (problem != problem_) report_(problem_ = problem);
  }
  supervise_ = loop_.After(kSuperviseEvery, [this] { Supervise(); });
}

bool NamePublisher::SendSync() {
  ++unanswered_;
  return SendNameMessage(channel_, NameMessageOf(NameMessage::SYNC));
}

// Reads the helper's answers and sends the next ping. Returns false if the helper is gone or hangs.
// The helper answers pings on the thread that answers tasks. This call waits for an answer only if
// too many pings are unanswered.
bool NamePublisher::Ping() {
  const bool slow =
      unanswered_ >= kMostUnanswered &&
      IsRunnable(LockedBy(OpenHelpersLock(options_.state_dir).get(), LockPart::kNames));
  const int most = slow ? kMostUnansweredIfRunnable : kMostUnanswered;
  if (unanswered_ >= most) {
    pollfd answer{channel_.get(), POLLIN, 0};
    TEMP_FAILURE_RETRY(poll(&answer, 1, kLastChanceMilliseconds));
  }
  return ReadReplies(false) && unanswered_ < most && SendSync();
}

Status NamePublisher::Start() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return {Code::kUnavailable, std::string("cannot open a socket: ") + std::strerror(errno)};
  }
  channel_ = AdoptNameChannel(ends[0]);
  base::Fd its_end(ends[1]);
  const std::string folder = std::filesystem::absolute(options_.state_dir).string();
  SWARM_ASSIGN_OR_RETURN(const std::string error_output,
                         RunHelper({options_.program, folder}, its_end.get()));
  its_end.Reset();
  unanswered_ = 1;  // a handover ends with a SYNC
  if (!SendHandover(channel_, state_) || !ReadReplies(true)) {
    // Kill a helper that is merely slow, or it would answer beside its successor.
    if (errno == EAGAIN) EndNameHelpers(options_.state_dir);
    return {Code::kUnavailable, options_.program + " does not answer" +
                                    (error_output.empty() ? "" : ": " + error_output)};
  }
  state_.predecessor.Reset();
  return Status::Ok();
}

bool NamePublisher::ReadReplies(bool until_sync) {
  while (const auto message = ReceiveNameMessage(channel_, until_sync ? 0 : MSG_DONTWAIT)) {
    if (message->kind() != NameMessage::SYNC) {
      log_.Warn("The name server for tasks reports a problem", {{"report", message->text()}});
    } else if (--unanswered_ == 0) {
      return true;
    }
  }
  return !until_sync && errno == EAGAIN;
}

// Kills the helper. The next call of Supervise starts a new helper.
void NamePublisher::DropHelper() {
  hung_ |= errno == EAGAIN;
  log_.Warn("The name server for tasks has exited or hangs, and is being restarted");
  channel_.Reset();
  EndNameHelpers(options_.state_dir);
}

std::string FindNameProgram(FileSystem& files, const std::string& switch_program) {
  const std::string beside =
      std::filesystem::path(switch_program).replace_filename(kNameProgram).string();
  if (files.Exists(beside)) return beside;
  const auto found = companion::FindProgram(files, kNameProgram, "");
  return found.ok() ? *found : beside;
}

}  // namespace swarm::network_overlay
