#include "machine_prober.h"

#include <chrono>
#include <utility>

#include "sync.h"

namespace swarm::gossip {
namespace {

constexpr Duration kConnectLimit = std::chrono::seconds(1);
// A witness is another member that tries to connect on this member's behalf. It needs time for its
// own attempt, plus the round trip to it.
constexpr Duration kRoundLimit = std::chrono::milliseconds(1250);
constexpr int kRoundsToConfirm = 3;
constexpr std::size_t kWitnesses = 3;
// A member is suspected when it has left a ping unanswered for this long.
constexpr Duration kUnansweredPingTime = std::chrono::seconds(1);
// The path to a member counts as closed, as by a firewall, after this many failed connections. One
// failure is not enough: its cause may be an outage of the machine, which could then never be
// confirmed.
constexpr int kPathCredit = 2;
constexpr Duration kOpenPathInterval = std::chrono::minutes(1);
constexpr Duration kFailedPathInterval = std::chrono::seconds(10);
constexpr std::size_t kPathsPerSecond = 8;

}  // namespace

MachineProber::MachineProber(Loop& loop, const Clock& clock, Messenger& messenger, Roster& roster,
                             OnSilent on_silent)
    : loop_(loop),
      clock_(clock),
      messenger_(messenger),
      roster_(roster),
      on_silent_(std::move(on_silent)) {}

void MachineProber::SetWatched(const std::vector<std::string>& addresses) {
  watched_ = {addresses.begin(), addresses.end()};
}

void MachineProber::SetConfirming(bool confirming) {
  confirming_ = confirming;
  if (!confirming) paths_.clear();
}

void MachineProber::Connect(const std::string& name, const Endpoint& to,
                            Function<void(Code)> done) {
  messenger_.Ask(to, Encode(Ping{0, name, {}, roster_.self().name}), true, kConnectLimit,
                 [done = std::move(done)](const Result<std::string>& answer) mutable {
                   done(answer.status().code());
                 });
}

void MachineProber::OnSecond() {
  if (!confirming_ || !messenger_.has_keys()) return;
  const SteadyTime now = clock_.SteadyNow();
  const auto is_due = [&](const Known& known) {
    const auto path = paths_.find(known.member.name);
    return known.member.state == MemberState::kAlive &&
           (path == paths_.end() || path->second.due <= now);
  };
  for (const Known* known : roster_.Pick(kPathsPerSecond, is_due)) {
    const std::string& name = known->member.name;
    paths_[name].due = now + kFailedPathInterval;
    Connect(name, known->endpoint, [this, name](Code code) {
      const auto path = paths_.find(name);
      if (path == paths_.end()) return;
      if (code == Code::kOk) path->second = {clock_.SteadyNow() + kOpenPathInterval, kPathCredit};
      if (code == kSilentMachine && path->second.credit > 0) --path->second.credit;
    });
  }
}

void MachineProber::OnChanged(const Known& known) {
  const std::string& name = known.member.name;
  probes_.erase(name);
  if (known.member.state != MemberState::kSuspect) return;
  // Forget the path, so that it is tested again if the member refutes the suspicion.
  const auto path = paths_.extract(name);
  const bool confirms = !path.empty() && path.mapped().credit > 0;
  if (!confirms && !watched_.contains(known.endpoint.address)) return;
  const auto probe = probes_[name] = std::make_shared<Probe>();
  probe->endpoint = known.endpoint;
  probe->since = clock_.SteadyNow() - kUnansweredPingTime;
  probe->confirms = confirms;
  BeginRound(name);
}

Function<void(bool, bool)> MachineProber::Await(const std::string& name) {
  const std::shared_ptr<Probe>& probe = probes_.at(name);
  ++probe->awaited;
  return [this, name, weak = std::weak_ptr(probe)](bool answers, bool witnessed) {
    const auto open = weak.lock();
    if (!open) return;
    open->witnesses += witnessed ? 1 : 0;
    if (answers) {
      probes_.erase(name);
    } else if (--open->awaited == 0) {
      EndRound(name);
    }
  };
}

void MachineProber::BeginRound(const std::string& name) {
  Probe& probe = *probes_.at(name);
  probe.witnesses = 0;
  // The timer makes the round last its full time. The attempts alone could end it at once, because
  // a router may report without delay that the machine is unreachable.
  probe.timer = loop_.After(kRoundLimit, [&probe, done = Await(name)]() mutable {
    const auto fired = std::move(probe.timer);
    done(false, false);
  });
  Connect(name, probe.endpoint,
          [done = Await(name)](Code code) mutable { done(code != kSilentMachine, false); });
  if (!probe.confirms) return;
  const auto may_witness = [](const Known& known) {
    return known.member.state == MemberState::kAlive &&
           known.member.meta.starts_with(kSwarmdMetaPrefix);
  };
  const IndirectPing question{0, probe.endpoint, name, true, {}, roster_.self().name};
  for (const Known* witness : roster_.Pick(kWitnesses, may_witness)) {
    messenger_.Ask(witness->endpoint, Encode(question), true, kRoundLimit,
                   [done = Await(name)](const Result<std::string>& answer) mutable {
                     done(answer.ok() && answer->starts_with(CodeOf(MessageType::kAck)),
                          answer.ok() && answer->starts_with(CodeOf(MessageType::kNack)));
                   });
  }
}

void MachineProber::EndRound(const std::string& name) {
  Probe& probe = *probes_.at(name);
  const std::string& address = probe.endpoint.address;
  if (++probe.round == 1 && watched_.contains(address)) on_silent_(address, probe.since, false);
  if (probe.confirms && probe.round < kRoundsToConfirm) return BeginRound(name);
  // Confirm only if a witness agrees. Otherwise this member's own link may be at fault.
  if (probe.witnesses > 0) on_silent_(address, probe.since, true);
  probes_.erase(name);
}

void MachineProber::OnQuestion(const IndirectPing& question, Function<void(std::string)> answer) {
  // Probe only known members, so that a request cannot make this member connect elsewhere.
  const Known* target = roster_.Find(question.node);
  if (target == nullptr || target->endpoint != question.target) return;
  Connect(question.node, question.target,
          [number = question.number, answer = std::move(answer)](Code code) mutable {
            answer(EncodeAnswer(code == kSilentMachine ? MessageType::kNack : MessageType::kAck,
                                number));
          });
}

}  // namespace swarm::gossip
