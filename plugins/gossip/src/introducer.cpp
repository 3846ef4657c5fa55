#include "introducer.h"

#include <algorithm>
#include <chrono>
#include <span>
#include <string_view>
#include <utility>

#include "absent_workers.h"
#include "base/cluster_name.h"
#include "base/host_port.h"
#include "constraint/nodes.h"
#include "gossip/frame.h"
#include "peers/peers.h"

namespace swarm::gossip {
namespace {

using namespace std::chrono_literals;

constexpr std::string_view kSubsystem = "networking:gossip";
// Engines open their port a moment after they have become ready.
constexpr Duration kSettle = 200ms;
// Until news that one member of a group was told have reached the others.
constexpr Duration kSpread = 1s;
constexpr Duration kAbsentWorkersInterval = 10s;

bool IsEngine(const pb::Node& node) {
  return node.status().state() == pb::NodeStatus::READY &&
         constraint::HasPlugin(node, "Network", "overlay");
}

// One engine of each group, of a few groups.
std::string FirstOfEach(const std::vector<std::vector<std::string>>& groups) {
  constexpr std::size_t kNamed = 5;
  std::string out;
  for (std::size_t i = 0; i < std::min(groups.size(), kNamed); ++i) {
    out += (i == 0 ? "" : ", ") + groups[i].front();
  }
  return groups.size() > kNamed ? out + ", …" : out;
}

}  // namespace

Introducer::Introducer(ComponentContext& context, IntroducerOptions options,
                       std::unique_ptr<Dialer> dialer)
    : context_(context), options_(options), dialer_(std::move(dialer)) {}

void Introducer::Begin(const ViewPtr& view) {
  (void)view->ForEach<pb::Node>(By::All(), [this](const pb::Node& node) { OnNode(node); });
  (void)view->ForEach<pb::Cluster>(By::Name(base::kClusterName),
                                   [this](const pb::Cluster& cluster) { ReadKeys(cluster); });
  OnNews();
  CallAbsentWorkersLater();
}

void Introducer::CallAbsentWorkersLater() {
  absent_timer_ = context_.loop().After(kAbsentWorkersInterval, [this] {
    for (const Question& notice : NoticesForAbsentWorkers(*context_.Read(), context_.host().node()))
      dialer_->Send(notice);
    CallAbsentWorkersLater();
  });
}

void Introducer::OnCommit(const Commit& commit) {
  const auto engines = engines_;
  const auto keys = keys_;
  for (const Event& event : commit.events) {
    if (event.table == Table::kNode) {
      const auto& node = *event.As<pb::Node>();
      event.change == Change::kRemove ? ForgetNode(node.id()) : OnNode(node);
    } else if (event.table == Table::kCluster && event.change != Change::kRemove) {
      const auto& cluster = *event.As<pb::Cluster>();
      if (cluster.spec().annotations().name() == base::kClusterName) ReadKeys(cluster);
    }
  }
  if (engines != engines_ || keys != keys_) OnNews();
}

void Introducer::OnNode(const pb::Node& node) {
  const std::string address = base::HostOf(node.status().addr());
  if (IsEngine(node) && IsUsable(address)) {
    engines_[node.id()] = address;
    if (peers::RunsSwarmd(node.description())) swarmds_.insert(node.id());
  } else {
    ForgetNode(node.id());
  }
}

void Introducer::ForgetNode(const std::string& id) {
  engines_.erase(id);
  swarmds_.erase(id);
}

void Introducer::ReadKeys(const pb::Cluster& cluster) {
  std::vector<pb::EncryptionKey> found;
  for (const auto& key : cluster.network_bootstrap_keys()) {
    if (key.subsystem() == kSubsystem) found.push_back(key);
  }
  std::sort(found.begin(), found.end(),
            [](const auto& a, const auto& b) { return a.lamport_time() < b.lamport_time(); });
  // The second oldest encrypts: whoever is one rotation behind or ahead has it too.
  if (found.size() > 1) std::swap(found[0], found[1]);
  keys_.clear();
  for (const auto& key : found) keys_.push_back(key.key());
}

std::set<std::string> Introducer::Addresses() const {
  std::set<std::string> out;
  for (const auto& [node, address] : engines_) out.insert(address);
  return out;
}

void Introducer::OnNews() {
  backoff_.Reset();
  reported_.clear();
  if (busy_) {
    news_ = true;
  } else {
    Arm(kSettle);
  }
}

void Introducer::Arm(Duration delay) {
  timer_ = context_.loop().After(delay, [this] { Look(); });
}

void Introducer::Look() {
  const auto addresses = Addresses();
  // One engine alone has nobody to meet; the next news wake us.
  if (addresses.size() < 2 || keys_.empty()) return;
  std::vector<Question> questions;
  for (const std::string& address : addresses) questions.push_back({address, Seal(PushPull())});
  Ask(std::move(questions), &Introducer::OnViews);
}

void Introducer::Ask(std::vector<Question> questions,
                     void (Introducer::*then)(std::vector<Answer>)) {
  busy_ = true;
  dialer_->Ask(std::move(questions), context_.Bind([this, then](std::vector<Answer> answers) {
    busy_ = false;
    (this->*then)(std::move(answers));
  }));
}

Result<PushPull> Introducer::Read(const Answer& answer) const {
  if (!answer.frame.ok()) return answer.frame.status();
  SWARM_ASSIGN_OR_RETURN(const std::string plain, OpenFrame(*answer.frame, keys_));
  return Decode(plain);
}

std::string Introducer::Seal(const PushPull& message) {
  Nonce nonce;
  context_.random().Fill(std::as_writable_bytes(std::span(nonce)));
  auto frame = gossip::Seal(Encode(message), keys_.front(), nonce);
  // Only a key of a wrong size fails, and then every engine is reported.
  return frame.ok() ? *std::move(frame) : std::string();
}

void Introducer::Report(const Answer& answer, const Status& status) {
  // A swarmd does not answer while it restarts, and reports a closed port itself.
  const auto is_there = [&](const std::string& node) {
    return engines_.at(node) == answer.address;
  };
  if (std::ranges::any_of(swarmds_, is_there) || !reported_.insert(answer.address).second) return;
  context_.logger().Warn(
      "engine cannot be introduced to others: its containers are alone on overlay networks; check "
      "that port 7946 is open among all nodes",
      {{"address", answer.address}, {"error", status.message()}});
}

void Introducer::OnViews(std::vector<Answer> answers) {
  Views views;
  bool well = true;
  for (const Answer& answer : answers) {
    auto view = Read(answer);
    if (view.ok()) {
      reported_.erase(answer.address);
      views.emplace(answer.address, *std::move(view));
      continue;
    }
    well = false;
    // A refused connection is an engine that is not up yet, at first.
    if (backoff_.failures() > 0) Report(answer, view.status());
  }
  const auto groups = GroupsOf(views);
  if (groups.size() < 2) {
    if (std::exchange(split_reported_, false))
      context_.logger().Info("engines know each other", {});
    introduced_ = false;
    return LookAgain(well);
  }
  const auto introductions = Introduce(views);
  const bool has_engines = engines_.size() > swarmds_.size();
  if (has_engines && (introduced_ || introductions.empty()) &&
      !std::exchange(split_reported_, true)) {
    context_.logger().Warn(
        "engines do not find each other: overlay networks do not reach all of them; check that "
        "each can reach the address that the others advertise (docker swarm join "
        "--advertise-addr) on port 7946",
        {{"groups", std::to_string(groups.size())}, {"apart", FirstOfEach(groups)}});
  }
  if (introductions.empty()) return LookAgain(false);
  context_.logger().Info("introducing engines to each other",
                         {{"groups", std::to_string(introductions.size())}});
  std::vector<Question> questions;
  for (const auto& introduction : introductions) {
    questions.push_back({introduction.to, Seal(introduction.message)});
  }
  Ask(std::move(questions), &Introducer::OnIntroduced);
}

void Introducer::OnIntroduced(std::vector<Answer> answers) {
  for (const Answer& answer : answers) {
    if (const auto view = Read(answer); !view.ok()) Report(answer, view.status());
  }
  // Whether it helped is seen by looking again.
  if (std::exchange(introduced_, true)) return LookAgain(false);
  news_ = false;
  Arm(kSpread);
}

void Introducer::LookAgain(bool well) {
  if (std::exchange(news_, false)) return Arm(kSettle);
  if (well) {
    backoff_.Reset();
    return Arm(options_.interval);
  }
  Arm(backoff_.Next());
}

}  // namespace swarm::gossip
