#include "gossip/participant.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <utility>

#include "broadcasts.h"
#include "content.h"
#include "dead_members.h"
#include "finder.h"
#include "gossip/address.h"
#include "inbox.h"
#include "machine_prober.h"
#include "messages.h"
#include "messenger.h"
#include "prober.h"
#include "repeat.h"
#include "roster.h"
#include "rounds.h"
#include "states.h"
#include "sync.h"
#include "tables.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

// The oldest, newest and current version of memberlist's protocol, then the same for NetworkDB.
constexpr std::string_view kProtocol("\x01\x05\x02\0\0\0", 6);
constexpr std::size_t kLongestMemberName = 256;
// Members accept 512 bytes, which include the prefix kSwarmdMetaPrefix.
constexpr std::size_t kLargestMeta = 500;
constexpr Duration kTickInterval = 1s;
constexpr Duration kSyncRetryInterval = 5s;
constexpr Duration kCleanInterval = 5s;
constexpr Duration kExchangeInterval = 30s;
constexpr Duration kCompareInterval = 10s;
constexpr Duration kSpreadTimeout = 10s;
// Leaving sends two messages: NetworkDB's leave event, then memberlist's dead message. These are
// the timeouts for sending them.
constexpr Duration kLeaveEventTimeout = 2s;
constexpr Duration kDeadMessageTimeout = 1s;
constexpr Duration kLeavePoll = 50ms;

Status CheckOptions(const ParticipantOptions& options) {
  if (options.name.empty() || options.name.size() > kLongestMemberName ||
      options.name.contains('/')) {
    return {Code::kInvalidArgument, "no member can have the name \"" + options.name + "\""};
  }
  if (AddressBytes(options.address).empty()) {
    return {Code::kInvalidArgument, "not an address: \"" + options.address + "\""};
  }
  if (options.meta.size() > kLargestMeta) {
    return {Code::kInvalidArgument, "a gossip member's metadata can have at most " +
                                        std::to_string(kLargestMeta) + " bytes"};
  }
  return Status::Ok();
}

Member SelfOf(const ParticipantOptions& options) {
  Member self;
  self.name = options.name;
  self.address = AddressBytes(options.address);
  self.port = options.port;
  self.meta = std::string(kSwarmdMetaPrefix) + options.meta;
  self.incarnation = 1;
  self.versions = kProtocol;
  return self;
}

std::string MetaOf(const std::string& meta) {
  return meta.starts_with(kSwarmdMetaPrefix) ? meta.substr(kSwarmdMetaPrefix.size()) : meta;
}

KnownMember Describe(const Known& known) {
  return {known.member.name, known.endpoint.address, MetaOf(known.member.meta), known.alive(),
          known.member.state == MemberState::kSuspect};
}

// In large clusters, members exchange their full state less often.
Duration ExchangePause(std::size_t members) {
  constexpr double kSmallClusterSize = 32;
  if (static_cast<double>(members) <= kSmallClusterSize) return kExchangeInterval;
  return kExchangeInterval *
         (1 +
          static_cast<int>(std::ceil(std::log2(static_cast<double>(members) / kSmallClusterSize))));
}

class ParticipantImpl final : public Participant, private Roster::Watcher, private Tables::Output {
 public:
  ParticipantImpl(Parts parts, ParticipantOptions options, ParticipantEvents& events)
      : loop_(parts.loop),
        clock_(parts.clock),
        random_(std::move(parts.random)),
        log_(std::move(parts.log)),
        options_(std::move(options)),
        events_(events),
        messenger_(std::move(parts.transport), *random_),
        news_([this] { rounds_.Wake(); }),
        roster_(loop_, clock_, *random_, log_, news_, SelfOf(options_), *this),
        tables_(options_.name, clock_, log_, *this),
        machines_(loop_, clock_, messenger_, roster_,
                  [this](const std::string& address, SteadyTime since, bool confirmed) {
                    Later([=, this] { events_.OnSilentMachine(address, since, confirmed); });
                  }),
        dead_(clock_, machines_, options_.patience,
              [this](const Member& member, bool shown) { ShowDead(member, shown); }),
        states_(
            messenger_, roster_, dead_, tables_,
            [this](const wire::NetworkEvent& event) { (void)inbox_.Apply(event); },
            [this](const std::string& member) {
              if (roster_.FindAlive(member) != nullptr) sync_.OnKnows(member);
            }),
        rounds_(loop_, clock_, messenger_, roster_, tables_, news_),
        sync_({loop_, clock_, *random_, messenger_, roster_, tables_, states_,
               [this](Function<void()> fn) { Later(std::move(fn)); }}),
        prober_(loop_, clock_, *random_, messenger_, roster_,
                [this](const std::string& address, bool by_packet) {
                  Later([this, address, by_packet] { events_.OnAnswer(address, by_packet); });
                }),
        finder_(clock_, *random_, roster_, states_),
        inbox_({roster_, prober_, machines_, tables_, rounds_, states_, sync_, news_,
                [this](Function<void(std::string)> stream) { OnSpread(std::move(stream)); }}) {
    Every(kTickInterval, [this] { OnSecond(); });
    Every(kSyncRetryInterval, [this] { sync_.Retry(); });
    Every(kCleanInterval, [this] { tables_.Clean(); });
    Every(kCompareInterval, [this] { sync_.Compare(); });
    repeats_.push_back(std::make_unique<Repeat>(
        loop_, *random_, [this] { return ExchangePause(roster_.size()); },
        [this] { ExchangeWithRandomMember(); }));
  }

  Status Open() {
    return messenger_.Open({[this](const Endpoint& from, std::string_view message) {
                              inbox_.OnMessage(from, message);
                            },
                            [this](const Endpoint& from, std::string_view message,
                                   Function<void(std::string)> answer) {
                              inbox_.OnQuestion(from, message, std::move(answer));
                            }});
  }

  void SetKeys(std::vector<std::string> keys) override {
    if (left_) return;
    messenger_.SetKeys(std::move(keys));
    Look();
    sync_.Retry();
  }
  void Meet(std::vector<std::string> addresses) override {
    machines_.SetWatched(addresses);
    finder_.Meet(std::move(addresses));
    Look();
  }
  void ConfirmSilence(bool confirm) override { machines_.SetConfirming(confirm); }
  void NoteAnswer(const std::string& member) override { dead_.NoteAnswer(member); }
  void KeepWhileMachinesAnswer(std::vector<std::string> given_up) override {
    dead_.KeepWhileMachinesAnswer(given_up);
  }
  void Recall(const std::vector<KnownMember>& members) override {
    for (const KnownMember& known : members) {
      if (roster_.Find(known.name) != nullptr) continue;
      Member member = SelfOf({known.name, known.address, options_.port, known.meta});
      if (known.meta.empty()) member.meta.clear();
      member.incarnation = 0;
      member.state = MemberState::kDead;
      dead_.Add(member);
      ShowDead(member, true);
    }
  }

  void Attach(const std::string& network) override {
    if (tables_.FindAttached(network) != nullptr) return;
    tables_.Attach(network);
    sync_.OnAttach(network);
  }
  void Detach(const std::string& network) override {
    tables_.Detach(network);
    sync_.OnDetach(network);
    rounds_.Forget(network);
  }
  void Put(Record record) override { tables_.Put(record); }
  void Remove(const std::string& network, std::string_view table, const std::string& key) override {
    tables_.Remove(network, table, key);
  }
  void Spread(const std::string& network, Duration at_most, Function<void()> done) override {
    sync_.Spread(network, at_most, std::move(done));
  }
  void ConfirmSpread(std::uint64_t id) override { unconfirmed_.erase(id); }
  void EndRestore() override { tables_.EndRestore(); }

  std::vector<KnownMember> members() const override {
    std::vector<KnownMember> out;
    for (const auto& known : roster_.others()) {
      if (known->member.state != MemberState::kLeft) out.push_back(Describe(*known));
    }
    for (const auto& [name, lost] : finder_.lost()) {
      if (roster_.Find(name) == nullptr) {
        out.push_back({name, lost.endpoint.address, MetaOf(lost.meta), false});
      }
    }
    return out;
  }
  std::vector<std::string> MembersOf(const std::string& network) const override {
    std::vector<std::string> out = tables_.OthersOn(network);
    std::erase_if(out, [this](const std::string& m) { return roster_.FindAlive(m) == nullptr; });
    return out;
  }
  std::vector<Record> RecordsOf(const std::string& network) const override {
    return tables_.Shown(network);
  }

  void Leave(Function<void()> done) override {
    wire::NodeEvent event;
    event.set_type(wire::CHANGE);
    event.set_l_time(tables_.NextNetworkTime());
    event.set_node_name(options_.name);
    const std::string key = "leaving:" + options_.name;
    news_.Queue(Broadcasts::Rank::kMembers, key, EncodePacket(Wrap(wire::NODE_EVENT, event)));
    // Send the leave event first, or Docker Engines search for this member for a day.
    WhenSent(key, clock_.SteadyNow() + kLeaveEventTimeout,
             [this, done = std::move(done)]() mutable {
               roster_.Leave();
               WhenSent("member:" + options_.name, clock_.SteadyNow() + kDeadMessageTimeout,
                        [this, done = std::move(done)]() mutable {
                          left_ = true;
                          repeats_.clear();
                          messenger_.SetKeys({});
                          Later(std::move(done));
                        });
             });
  }

 private:
  void Every(Duration period, std::function<void()> fn) {
    repeats_.push_back(std::make_unique<Repeat>(loop_, *random_, period, std::move(fn)));
  }

  // Runs a callback of the participant's owner in its own turn of the loop, because the callback
  // may change this member's state.
  void Later(Function<void()> fn) {
    later_.push_back(std::move(fn));
    if (!later_timer_) {
      later_timer_ = loop_.After(Duration::zero(), [this] {
        later_timer_.reset();
        for (auto& next : std::exchange(later_, {})) next();
      });
    }
  }

  void OnSpread(Function<void(std::string)> stream) {
    const std::uint64_t id = ++last_spread_;
    unconfirmed_.emplace(id, std::move(stream));
    Later([this, id] {
      if (!events_.OnSpread(id)) ConfirmSpread(id);
    });
  }

  void WhenSent(const std::string& key, SteadyTime limit, Function<void()> next) {
    const bool alone = std::none_of(roster_.others().begin(), roster_.others().end(),
                                    [](const auto& known) { return known->alive(); });
    if (alone || !messenger_.has_keys() || !news_.Holds(key) || clock_.SteadyNow() >= limit) {
      return next();
    }
    leave_timer_ = loop_.After(kLeavePoll, [this, key, limit, next = std::move(next)]() mutable {
      WhenSent(key, limit, std::move(next));
    });
  }

  void Look() {
    if (messenger_.has_keys()) finder_.Look();
  }

  void OnSecond() {
    Look();
    machines_.OnSecond();
    dead_.OnSecond();
  }

  void ShowDead(const Member& member, bool shown) {
    if (shown) {
      Known known;
      known.member = member;
      known.endpoint = {AddressText(member.address), static_cast<std::uint16_t>(member.port)};
      ReportMember(known);
      finder_.OnGone(known);
    }
    tables_.SetPresent(member.name, shown);
    if (!shown) Later([this, name = member.name] { events_.OnExpired(name); });
  }

  void Forget(const std::string& name) {
    dead_.Remove(name);
    tables_.Forget(name);
    Later([this, name] { events_.OnExpired(name); });
  }

  void ExchangeWithRandomMember() {
    if (!messenger_.has_keys()) return;
    const auto one = roster_.Pick(
        1, [](const Known& known) { return known.member.state == MemberState::kAlive; });
    if (one.empty()) return;
    states_.Exchange(one.front()->endpoint, false, Extent::kAll, [](const auto&) {});
  }

  // --- Roster::Watcher ---
  void OnAlive(const Known& known) override {
    const std::string& name = known.member.name;
    ReportMember(known);
    machines_.OnChanged(known);
    const bool returned = finder_.OnAlive(known);
    for (const std::string& replaced : finder_.TakeReplaced(known)) Forget(replaced);
    dead_.Remove(name);
    tables_.SetPresent(name, true);
    returned ? sync_.OnReturned(name) : sync_.OnMet(name);
    log_.Debug(returned ? "a member is back" : "a new member", Fields(known));
  }
  void OnChanged(const Known& known) override {
    ReportMember(known);
    machines_.OnChanged(known);
  }
  void OnGone(const Known& known) override {
    const std::string& name = known.member.name;
    const bool left = known.member.state == MemberState::kLeft;
    ReportMember(known);
    machines_.OnGone(known);
    finder_.OnGone(known);
    sync_.OnGone(name);
    left ? Forget(name) : dead_.Add(known.member);
    log_.Info(left ? "a member of the overlay networks has left"
                   : "a member of the overlay networks does not answer any more",
              Fields(known));
  }
  void OnRevived() override { sync_.OnRevived(); }

  static std::vector<LogField> Fields(const Known& known) {
    return {{"member", known.member.name}, {"address", known.endpoint.address}};
  }
  void ReportMember(const Known& known) {
    Later([this, member = Describe(known)] { events_.OnMember(member); });
  }

  // --- Tables::Output ---
  void OnShown(const Record& record) override {
    Later([this, record] { events_.OnRecord(record); });
  }
  void OnHidden(const Record& record) override {
    Later([this, record] { events_.OnRecordGone(record); });
  }
  void Announce(const wire::NetworkEvent& event) override {
    news_.Queue(Broadcasts::Rank::kOwn, "network:" + event.node_name() + "/" + event.network_id(),
                EncodePacket(Wrap(wire::NETWORK_EVENT, event)));
  }
  void Announce(const wire::TableEvent& event) override {
    const bool fits =
        rounds_.TellNetwork(event.network_id(), event.table_name() + "/" + event.key(),
                            Broadcasts::Rank::kOwn, Wrap(wire::TABLE_EVENT, event));
    if (!fits || rounds_.IsBehind(event.network_id())) {
      sync_.Spread(event.network_id(), kSpreadTimeout, nullptr);
    }
  }

  Loop& loop_;
  const Clock& clock_;
  const std::unique_ptr<Random> random_;
  const Logger log_;
  const ParticipantOptions options_;
  ParticipantEvents& events_;
  Messenger messenger_;
  Broadcasts news_;
  Roster roster_;
  Tables tables_;
  MachineProber machines_;
  DeadMembers dead_;
  States states_;
  Rounds rounds_;
  Sync sync_;
  Prober prober_;
  Finder finder_;
  Inbox inbox_;
  bool left_ = false;
  // The open streams of members that wait in Spread, by the id that ConfirmSpread takes.
  std::map<std::uint64_t, Function<void(std::string)>> unconfirmed_;
  std::uint64_t last_spread_ = 0;
  std::vector<Function<void()>> later_;
  std::unique_ptr<Timer> later_timer_;
  std::unique_ptr<Timer> leave_timer_;
  std::vector<std::unique_ptr<Repeat>> repeats_;
};

}  // namespace

Result<std::unique_ptr<Participant>> Participant::Make(Parts parts, ParticipantOptions options,
                                                       ParticipantEvents& events) {
  SWARM_RETURN_IF_ERROR(CheckOptions(options));
  auto made = std::make_unique<ParticipantImpl>(std::move(parts), std::move(options), events);
  SWARM_RETURN_IF_ERROR(made->Open());
  return std::unique_ptr<Participant>(std::move(made));
}

}  // namespace swarm::gossip
