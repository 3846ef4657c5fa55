#include "exchange.h"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "members.h"

namespace swarm::network_overlay {
namespace {

// Listening is retried, because a Docker Engine in the same cluster keeps the port until it leaves,
// and the address of a VPN may appear late.
constexpr Duration kListenRetryDelay = std::chrono::seconds(2);

// Reports which nodes accept TCP streams, and extracts from the packets the notices that tell a
// disconnected worker the leader's address.
class WatchedTransport final : public gossip::Transport {
 public:
  using Seen = std::function<void(const gossip::Endpoint& to, bool works)>;
  using Noticed = std::function<void(const gossip::ManagerNotice&)>;

  WatchedTransport(std::unique_ptr<gossip::Transport> transport, Seen seen, Noticed noticed)
      : transport_(std::move(transport)), seen_(std::move(seen)), noticed_(std::move(noticed)) {}

  Status Open(Handlers handlers) override {
    auto dispatch = [this, to_member = std::move(handlers.packet)](const gossip::Endpoint& from,
                                                                   std::string packet) mutable {
      const auto notice = gossip::ManagerNotice::Decode(packet);
      notice ? noticed_(*notice) : to_member(from, std::move(packet));
    };
    return transport_->Open({std::move(dispatch), std::move(handlers.frame)});
  }
  void Send(const gossip::Endpoint& to, std::string packet) override {
    transport_->Send(to, std::move(packet));
  }
  void Ask(const gossip::Endpoint& to, std::string frame, bool awaits_answer, Duration at_most,
           Function<void(Result<std::string>)> done) override {
    transport_->Ask(to, std::move(frame), awaits_answer, at_most,
                    [this, to, done = std::move(done)](Result<std::string> answer) mutable {
                      seen_(to, answer.ok());
                      done(std::move(answer));
                    });
  }

 private:
  const std::unique_ptr<gossip::Transport> transport_;
  const Seen seen_;
  const Noticed noticed_;
};

std::string PortText(const char* protocol, std::uint16_t port) {
  return std::string(protocol) + "/" + std::to_string(port);
}

}  // namespace

// [loop] The state that lives on the exchange's loop.
struct Exchange::Inside : gossip::ParticipantEvents {
  Inside(Runtime& runtime, Loop& loop, Logger log, Options options, std::atomic<bool>& listening,
         Events events)
      : runtime_(runtime),
        loop_(loop),
        log_(std::move(log)),
        options_(std::move(options)),
        listening_(listening),
        events_(std::move(events)) {}

  void Begin() {
    gossip::Participant::Parts parts{
        loop_, runtime_.clock(), runtime_.NewRandom(),
        std::make_unique<WatchedTransport>(
            gossip::MakeSocketTransport(runtime_, loop_, {options_.local, options_.port}, log_),
            [this](const gossip::Endpoint& to, bool works) {
              events_.seen(to.address, PortText("tcp", to.port), works);
            },
            [this](const gossip::ManagerNotice& notice) { events_.notice(notice); }),
        log_};
    auto made = gossip::Participant::Make(
        std::move(parts), {options_.name, options_.address, options_.port, kSwarmdMeta}, *this);
    if (!made.ok()) {
      if (!listen_fault_) {
        listen_fault_ = log_.Raise("This node is not on overlay networks yet",
                                   {{"error", made.status().message()}});
      }
      retry_ = loop_.After(kListenRetryDelay, [this] { Begin(); });
      return;
    }
    listen_fault_.reset();
    participant = *std::move(made);
    participant->SetKeys(keys);
    participant->Meet(others);
    participant->ConfirmSilence(confirms_silence);
    if (given_up) participant->KeepWhileMachinesAnswer(*given_up);
    participant->Recall(recalled);
    for (const std::string& network : networks) participant->Attach(network);
    for (const auto& [key, record] : records) participant->Put(record);
    if (restored) participant->EndRestore();
    listening_ = true;
  }

  void OnRecord(const gossip::Record& record) override { events_.news({record, false}); }
  void OnRecordGone(const gossip::Record& record) override { events_.news({record, true}); }
  void OnMember(const gossip::KnownMember& member) override { events_.member(member); }
  void OnExpired(const std::string& member) override { events_.expired(member); }
  void OnAnswer(const std::string& address, bool by_packet) override {
    events_.seen(address, PortText("udp", options_.port), by_packet);
  }
  void OnSilentMachine(const std::string& address, SteadyTime since, bool confirmed) override {
    if (events_.silent) events_.silent({address, since, confirmed});
  }
  bool OnSpread(std::uint64_t id) override {
    events_.spread(id);
    return true;
  }

  static std::string KeyOf(const std::string& network, const std::string& table,
                           const std::string& key) {
    return network + "/" + table + "/" + key;
  }

  Runtime& runtime_;
  Loop& loop_;
  const Logger log_;
  const Options options_;
  std::atomic<bool>& listening_;
  Events events_;
  RaisedFault listen_fault_;
  std::unique_ptr<Timer> retry_;

  // These settings are passed to the participant once it can listen.
  std::vector<std::string> keys;
  std::vector<std::string> others;
  bool confirms_silence = false;
  std::optional<std::vector<std::string>> given_up;
  std::vector<gossip::KnownMember> recalled;
  std::set<std::string> networks;
  std::map<std::string, gossip::Record> records;
  bool restored = false;
  std::unique_ptr<gossip::Participant> participant;  // null until the port is open
};

Exchange::Exchange(Runtime& runtime, Logger log, Options options, Events events)
    : loop_(runtime.NewLoop("overlay-gossip", LoopKind::kShared)),
      inside_(std::make_shared<Inside>(runtime, *loop_, std::move(log), std::move(options),
                                       listening_, std::move(events))) {
  Post([](Inside& inside) { inside.Begin(); });
}

Exchange::~Exchange() { loop_->Stop(); }

template <class Fn>
void Exchange::Post(Fn fn) {
  loop_->Post([inside = inside_, fn = std::move(fn)]() mutable { fn(*inside); });
}

void Exchange::SetKeys(std::vector<std::string> keys) {
  Post([keys = std::move(keys)](Inside& inside) mutable {
    inside.keys = std::move(keys);
    if (inside.participant) inside.participant->SetKeys(inside.keys);
  });
}

void Exchange::Meet(std::vector<std::string> addresses) {
  Post([addresses = std::move(addresses)](Inside& inside) mutable {
    inside.others = std::move(addresses);
    if (inside.participant) inside.participant->Meet(inside.others);
  });
}

void Exchange::ConfirmSilence(bool confirm) {
  Post([confirm](Inside& inside) {
    inside.confirms_silence = confirm;
    if (inside.participant) inside.participant->ConfirmSilence(confirm);
  });
}

void Exchange::KeepWhileMachinesAnswer(std::vector<std::string> given_up) {
  Post([given_up = std::move(given_up)](Inside& inside) {
    inside.given_up = given_up;
    if (inside.participant) inside.participant->KeepWhileMachinesAnswer(given_up);
  });
}

void Exchange::NoteAnswer(std::string member) {
  Post([member = std::move(member)](Inside& inside) {
    if (inside.participant) inside.participant->NoteAnswer(member);
  });
}

void Exchange::Recall(std::vector<gossip::KnownMember> members) {
  Post([members = std::move(members)](Inside& inside) mutable {
    if (inside.participant) return inside.participant->Recall(members);
    inside.recalled = std::move(members);
  });
}

void Exchange::Attach(std::string network) {
  Post([network = std::move(network)](Inside& inside) {
    if (inside.networks.insert(network).second && inside.participant) {
      inside.participant->Attach(network);
    }
  });
}

void Exchange::Detach(std::string network) {
  Post([network = std::move(network)](Inside& inside) {
    inside.networks.erase(network);
    std::erase_if(inside.records,
                  [&network](const auto& entry) { return entry.second.network == network; });
    if (inside.participant) inside.participant->Detach(network);
  });
}

void Exchange::Put(gossip::Record record) {
  Post([record = std::move(record)](Inside& inside) {
    inside.records[Inside::KeyOf(record.network, record.table, record.key)] = record;
    if (inside.participant) inside.participant->Put(record);
  });
}

void Exchange::Remove(std::string network, std::string table, std::string key) {
  Post([network = std::move(network), table = std::move(table),
        key = std::move(key)](Inside& inside) {
    inside.records.erase(Inside::KeyOf(network, table, key));
    if (inside.participant) inside.participant->Remove(network, table, key);
  });
}

void Exchange::Spread(std::vector<std::string> networks, Duration at_most, Function<void()> done) {
  Post([networks = std::move(networks), at_most, done = std::move(done)](Inside& inside) mutable {
    if (!inside.participant || networks.empty()) return done();
    // The deleter calls `done` when the last copy is gone, that is, once all networks have
    // answered.
    const auto all = std::shared_ptr<void>(
        nullptr,
        [done = std::make_shared<Function<void()>>(std::move(done))](void*) { (*done)(); });
    for (const std::string& network : networks) {
      inside.participant->Spread(network, at_most, [all] {});
    }
  });
}

void Exchange::ConfirmSpread(std::uint64_t id) {
  Post([id](Inside& inside) {
    if (inside.participant) inside.participant->ConfirmSpread(id);
  });
}

void Exchange::EndRestore() {
  Post([](Inside& inside) {
    inside.restored = true;
    if (inside.participant) inside.participant->EndRestore();
  });
}

void Exchange::Leave(Function<void()> done) {
  Post([done = std::move(done)](Inside& inside) mutable {
    if (!inside.participant) return done();
    inside.participant->Leave(std::move(done));
  });
}

}  // namespace swarm::network_overlay
