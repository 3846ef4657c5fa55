#include "sync.h"

#include <algorithm>
#include <utility>

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

// How many Docker Engines are asked for their records after this member joins a network. Each
// engine sends its whole tables, so asking all of them would be costly.
constexpr int kMostEnginesAsked = 16;
constexpr Duration kNewOnNetworkFor = 60s;
constexpr Duration kAnswerLimit = 10s;
constexpr int kMaxRequestsPerNetwork = 3;
constexpr Duration kShortestPause = 1s;
constexpr Duration kLongestPause = 15s;
constexpr int kMaxConcurrentAnswers = 8;
// Only every third comparison includes Docker Engines, because they send their whole tables.
constexpr int kCompareEnginesEvery = 3;

}  // namespace

bool Sync::IsSwarmd(const std::string& member) const {
  const Known* known = parts_.roster.Find(member);
  return known != nullptr && known->member.meta.starts_with(kSwarmdMetaPrefix);
}

std::vector<std::string> Sync::AliveOn(const std::string& network) const {
  auto out = parts_.tables.OthersOn(network);
  std::erase_if(out, [this](const std::string& member) {
    return parts_.roster.FindAlive(member) == nullptr;
  });
  return out;
}

void Sync::OnAttach(const std::string& network) {
  auto others = AliveOn(network);
  for (std::size_t i = others.size(); i > 1; --i) {
    std::swap(others[i - 1], others[parts_.random.Below(i)]);
  }
  int engines = 0;
  for (const std::string& member : others) {
    Contact& contact = contacts_[member];
    if (IsSwarmd(member) || ++engines <= kMostEnginesAsked) {
      contact.to_request[network] = {};
    } else {
      contact.to_send.insert(network);
    }
    RunNextExchange(member);
  }
}

void Sync::OnDetach(const std::string& network) {
  for (auto& [member, contact] : contacts_) {
    contact.to_request.erase(network);
    contact.to_send.erase(network);
    contact.sent_up_to.erase(network);
  }
  EndSpreading([&](const Spreading& spreading) { return spreading.network == network; });
}

bool Sync::IsNewOn(const std::string& network) const {
  const Tables::Network* attached = parts_.tables.FindAttached(network);
  return attached != nullptr && parts_.clock.SteadyNow() - attached->since <= kNewOnNetworkFor;
}

void Sync::OnJoined(const std::string& member, const std::string& network) {
  if (!IsNewOn(network)) return;
  contacts_[member].to_request.try_emplace(network);
  RunNextExchange(member);
}

void Sync::OnReturned(const std::string& member) {
  Contact& contact = contacts_[member];
  contact.knows_us = false;
  contact.was_away = true;
  contact.sent_up_to.clear();
  for (const std::string& network : parts_.tables.CommonWith(member))
    contact.to_send.insert(network);
  RunNextExchange(member);
}

void Sync::OnRevived() {
  // Send this member's records to the Docker Engines again. They forget a dead member's records,
  // whereas swarmd members only hide them.
  for (const auto& known : parts_.roster.others()) {
    const std::string& name = known->member.name;
    if (known->alive() && !IsSwarmd(name)) OnReturned(name);
  }
}

void Sync::OnGone(const std::string& member) {
  contacts_.erase(member);
  for (Spreading& spreading : spreading_) spreading.waiting.erase(member);
  EndSpreading([](const Spreading& spreading) { return spreading.waiting.empty(); });
}

void Sync::Retry() {
  std::vector<std::string> waiting;
  for (const auto& [member, contact] : contacts_) {
    if (!contact.to_request.empty() || !contact.to_send.empty()) waiting.push_back(member);
  }
  for (const std::string& member : waiting) RunNextExchange(member);
}

void Sync::RunNextExchange(const std::string& member) {
  const Known* known = parts_.roster.FindAlive(member);
  if (known == nullptr || !parts_.messenger.has_keys()) return;
  Contact& contact = contacts_[member];
  if (contact.busy || contact.again) return;
  const SteadyTime now = parts_.clock.SteadyNow();
  std::erase_if(contact.to_request, [now](const auto& question) {
    return question.second.asked >= kMaxRequestsPerNetwork && question.second.next <= now;
  });
  std::vector<std::string> due;
  for (const auto& [network, question] : contact.to_request) {
    if (question.next <= now) due.push_back(network);
  }
  if (due.empty() && contact.to_send.empty()) return;
  contact.busy = true;
  if (!contact.knows_us && !IsSwarmd(member)) {
    // Introduce this member first, or the Docker Engine would ignore its records.
    parts_.states.Exchange(known->endpoint, false, Extent::kOnlySelf,
                           [this, member](const Result<std::string>& name) {
                             const auto found = contacts_.find(member);
                             if (name.ok() && found != contacts_.end())
                               found->second.knows_us = true;
                             Finish(member, name.status());
                           });
  } else if (!due.empty()) {
    RequestRecords(member, *known, std::move(due));
  } else {
    Tell(member, *known);
  }
}

void Sync::Finish(const std::string& member, const Status& status) {
  const auto found = contacts_.find(member);
  if (found == contacts_.end()) return;
  Contact& contact = found->second;
  contact.busy = false;
  if (status.ok()) {
    contact.pause = {};
    return RunNextExchange(member);
  }
  contact.pause = std::clamp(contact.pause * 2, kShortestPause, kLongestPause);
  contact.again = parts_.loop.After(contact.pause, [this, member] {
    const auto contact = contacts_.find(member);
    if (contact != contacts_.end()) contact->second.again.reset();
    RunNextExchange(member);
  });
}

wire::BulkSync Sync::Message(const std::vector<std::string>& networks) const {
  wire::BulkSync message;
  message.set_l_time(parts_.tables.table_time());
  message.set_node_name(parts_.roster.self().name);
  for (const std::string& network : networks) message.add_networks(network);
  return message;
}

void Sync::RequestRecords(const std::string& member, const Known& known,
                          std::vector<std::string> networks) {
  // A swarmd member sends only its own records. A Docker Engine sends all records that it knows,
  // and is sent all records too.
  const bool own_only = IsSwarmd(member);
  wire::BulkSync message = Message(networks);
  message.set_unsolicited(true);
  message.set_only_yours(own_only);
  auto pieces = ContentOf(parts_.tables, parts_.roster.self().name, networks, parts_.clock,
                          {.own_only = own_only});
  const std::uint64_t time = message.l_time();
  Send(known.endpoint, {pieces.begin(), pieces.end()}, std::move(message),
       [this, member, time, networks = std::move(networks)](const Status& status) {
         const auto found = contacts_.find(member);
         if (status.ok() && found != contacts_.end()) {
           for (const std::string& network : networks) {
             const auto question = found->second.to_request.find(network);
             if (question != found->second.to_request.end()) {
               ++question->second.asked;
               question->second.next = parts_.clock.SteadyNow() + kAnswerLimit;
             }
             OnRecordsSent(member, network, time);
           }
         }
         Finish(member, status);
       });
}

void Sync::Tell(const std::string& member, const Known& known) {
  Contact& contact = contacts_[member];
  const std::string network = *contact.to_send.begin();
  contact.to_send.erase(contact.to_send.begin());
  const std::uint64_t time = parts_.tables.table_time();
  const auto sent_up_to = contact.sent_up_to.find(network);
  const std::uint64_t after = sent_up_to == contact.sent_up_to.end() ? 0 : sent_up_to->second;
  ContentOptions options{.own_only = true, .after = after, .to_all = true};
  if (std::exchange(contact.was_away, false) && IsSwarmd(member)) options.also = member;
  // `changes` is part of the key of the cache last_sent_. 0 stands for content that is made for one
  // member, and is never reused.
  const std::uint64_t changes = options.also.empty() ? parts_.tables.changes() + 1 : 0;
  if (changes == 0 || last_sent_.network != network || last_sent_.after != after ||
      last_sent_.changes != changes) {
    last_sent_ = {
        network, after, changes,
        ContentOf(parts_.tables, parts_.roster.self().name, {network}, parts_.clock, options)};
  }
  const std::vector<std::string>& pieces = last_sent_.pieces;
  SendPieces(known.endpoint, {pieces.begin(), pieces.end()},
             [this, member, network, time](const Status& status) {
               const auto found = contacts_.find(member);
               if (found == contacts_.end()) return;
               if (status.ok()) {
                 OnRecordsSent(member, network, time);
               } else if (parts_.tables.FindAttached(network) != nullptr) {
                 found->second.to_send.insert(network);
               }
               Finish(member, status);
             });
}

void Sync::OnRecordsSent(const std::string& member, const std::string& network,
                         std::uint64_t time) {
  std::uint64_t& sent_up_to = contacts_[member].sent_up_to[network];
  sent_up_to = std::max(sent_up_to, time);
  for (Spreading& spreading : spreading_) {
    if (spreading.network == network && spreading.time <= sent_up_to)
      spreading.waiting.erase(member);
  }
  EndSpreading([](const Spreading& spreading) { return spreading.waiting.empty(); });
}

void Sync::Spread(const std::string& network, Duration at_most, Function<void()> done) {
  const auto others = AliveOn(network);
  Spreading& spreading = spreading_.emplace_back();
  spreading.network = network;
  spreading.time = parts_.tables.table_time();
  spreading.done = std::move(done);
  for (const std::string& member : others) {
    Contact& contact = contacts_[member];
    const auto sent_up_to = contact.sent_up_to.find(network);
    if (sent_up_to != contact.sent_up_to.end() && sent_up_to->second >= spreading.time) continue;
    contact.to_send.insert(network);
    spreading.waiting.insert(member);
  }
  spreading.limit = parts_.loop.After(at_most, [this, which = &spreading] {
    EndSpreading([which](const Spreading& other) { return &other == which; });
  });
  EndSpreading([](const Spreading& other) { return other.waiting.empty(); });
  for (const std::string& member : others) RunNextExchange(member);
}

void Sync::EndSpreading(const std::function<bool(const Spreading&)>& has_ended) {
  for (auto i = spreading_.begin(); i != spreading_.end();) {
    if (!has_ended(*i)) {
      ++i;
      continue;
    }
    if (i->done) parts_.later(std::move(i->done));
    i = spreading_.erase(i);
  }
}

void Sync::Compare() {
  const bool engines = ++comparisons_ % kCompareEnginesEvery == 0;
  std::vector<std::string> attached;
  for (const auto& [id, network] : parts_.tables.networks()) {
    if (network.attached) attached.push_back(id);
  }
  for (const std::string& network : attached) CompareWith(network, engines, 2);
}

std::uint64_t Sync::DigestOf(const std::string& network) {
  auto& [changes, digest] = digests_[network];
  if (changes != parts_.tables.changes() + 1) {
    changes = parts_.tables.changes() + 1;
    digest = gossip::DigestOf(parts_.tables, network);
  }
  return digest;
}

void Sync::CompareWith(const std::string& network, bool engines, int tries) {
  auto others = AliveOn(network);
  if (!engines) std::erase_if(others, [this](const std::string& m) { return !IsSwarmd(m); });
  if (others.empty() || tries == 0 || !parts_.messenger.has_keys()) return;
  const std::string& member = others[parts_.random.Below(others.size())];
  const Endpoint endpoint = parts_.roster.Find(member)->endpoint;
  wire::BulkSync message = Message({network});
  message.set_unsolicited(true);
  ContentOptions options;
  if (IsSwarmd(member)) {
    message.add_digests(DigestOf(network));
    // Include what this member knows of the other member's attachment to the network, so that the
    // other member notices if that is out of date.
    options.own_only = true;
    options.also = member;
    options.only_attachments = true;
  }
  const auto pieces =
      ContentOf(parts_.tables, parts_.roster.self().name, {network}, parts_.clock, options);
  Send(endpoint, {pieces.begin(), pieces.end()}, std::move(message),
       [this, network, engines, tries](const Status& status) {
         if (!status.ok()) CompareWith(network, engines, tries - 1);
       });
}

void Sync::OnBulkSync(const wire::BulkSync& message, const Endpoint& from) {
  const std::string& member = message.node_name();
  const Known* known = parts_.roster.Find(member);
  const bool digests = message.digests_size() > 0;
  if (const auto contact = contacts_.find(member); contact != contacts_.end() && !digests) {
    for (const std::string& network : message.networks()) contact->second.to_request.erase(network);
  }
  // In this protocol, `unsolicited` means that the sender awaits an answer.
  if (!message.unsolicited()) return;
  Answer answer;
  answer.to = known != nullptr
                  ? known->endpoint
                  : Endpoint{from.address, static_cast<std::uint16_t>(parts_.roster.self().port)};
  answer.member = member;
  answer.own_only = message.only_yours();
  for (int i = 0; i < message.networks_size(); ++i) {
    const std::string& network = message.networks(i);
    const bool equal = i < message.digests_size() && message.digests(i) == DigestOf(network);
    if (!equal) answer.networks.push_back(network);
  }
  if (digests && answer.networks.empty()) return;
  answer.ask_back = digests;
  answers_.push_back(std::move(answer));
  RunAnswers();
}

void Sync::RunAnswers() {
  while (answering_ < kMaxConcurrentAnswers && !answers_.empty()) {
    const Answer answer = std::move(answers_.front());
    answers_.pop_front();
    ++answering_;
    auto pieces = ContentOf(parts_.tables, parts_.roster.self().name, answer.networks, parts_.clock,
                            {.own_only = answer.own_only, .also = answer.member});
    wire::BulkSync message = Message(answer.networks);
    message.set_unsolicited(answer.ask_back);
    Send(answer.to, {pieces.begin(), pieces.end()}, std::move(message), [this](const Status&) {
      --answering_;
      RunAnswers();
    });
  }
}

void Sync::Send(const Endpoint& to, std::deque<std::string> pieces, wire::BulkSync message,
                Function<void(const Status&)> done) {
  // The last piece is sent as the payload of the BulkSync message.
  message.set_payload(std::move(pieces.back()));
  pieces.back() = Wrap(wire::BULK_SYNC, message);
  SendPieces(to, std::move(pieces), std::move(done));
}

void Sync::SendPieces(const Endpoint& to, std::deque<std::string> pieces,
                      Function<void(const Status&)> done) {
  const std::string piece = std::move(pieces.front());
  pieces.pop_front();
  parts_.messenger.Tell(
      to, piece,
      [this, to, pieces = std::move(pieces), done = std::move(done)](const Status& status) mutable {
        if (!status.ok() || pieces.empty()) return done(status);
        SendPieces(to, std::move(pieces), std::move(done));
      });
}

}  // namespace swarm::gossip
