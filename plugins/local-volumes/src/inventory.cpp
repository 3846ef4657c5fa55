#include "inventory.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "claims.h"
#include "constraint/nodes.h"
#include "swarm/batch.h"
#include "users.h"
#include "volumes/lenient_writers.h"

namespace swarm::local_volumes {
namespace {

constexpr int kNodesAtOnce = 16;
constexpr int kRemovalsAtOnce = 16;
constexpr Duration kRefreshTimeout = std::chrono::seconds(3);
constexpr Duration kRetryDelay = std::chrono::seconds(10);
// The polling interval while a node lacks data, because its disk may be mounted at any time.
constexpr Duration kMissingPoll = std::chrono::seconds(3);
// The polling interval while a task may write the first file into a VOLUME of its image. If the
// node fails, the slot may start on another node only if the last list showed that volume as empty.
constexpr Duration kUnwrittenPoll = std::chrono::seconds(10);
constexpr Duration kUnwrittenTtl = std::chrono::seconds(60);
// The minimum time between two requests to one node, unless a client is waiting.
constexpr Duration kLeastPause = std::chrono::milliseconds(500);
constexpr Duration kPausePerVolume = std::chrono::milliseconds(1);

// Drops the record of a volume on a removed node if the volume is retained (no longer in use), or
// only global services claim it. Other records stay, because tasks wait for them.
Status DropIfUnneeded(Transaction& tx, const Copy& earlier) {
  const auto copy = GetCopy(tx, NameOf(earlier), earlier.node_id());
  if (!copy || !copy->operation().empty()) return Status::Ok();
  const auto& claims = copy->claims();
  const bool only_global =
      !claims.empty() &&
      std::all_of(claims.begin(), claims.end(), [](const auto& claim) { return claim.global(); });
  if (!IsCurrent(*copy)) return RetireCopy(tx, *copy);
  return only_global ? DeleteCopy(tx, *copy) : Status::Ok();
}

// Returns the folders that the node must include in its list. Recorded folders are looked up by
// hostname, so that a machine that has joined again is asked for its former folders.
std::set<std::string> FoldersToAskFor(const Reader& store, const pb::Node& node) {
  const NodeUsers users(store, node.id());
  std::set<std::string> folders = users.folders();
  for (const auto& [path, is_created] : users.read_paths()) folders.insert(path);
  for (const Copy& copy : FindCopies(store, PreexistingOn(HostnameOf(node))))
    folders.insert(NameOf(copy));
  return folders;
}

}  // namespace

void Inventory::Begin(const View& view) {
  (void)view.ForEach<pb::Node>(By::All(), [this](const pb::Node& node) {
    if (ServesVolumes(node)) AskAfter(node.id(), nodes_[node.id()], Duration::zero());
  });
}

void Inventory::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table == Table::kTask) {
      OnTask(event);
    } else if (event.table == Table::kNode) {
      OnNodeEvent(event);
    } else if (event.table == Table::kService && event.change == Change::kRemove) {
      const auto& service = *event.As<pb::Service>();
      const By its = OfService(service.spec().annotations().name());
      for (const Copy& copy : FindCopies(*context_.Read(), its)) AskSoon(copy.node_id());
      // A record that stays behind is harmless, because no service gets that ID again.
      context_.Update(
          [id = service.id()](Transaction& tx) { return volumes::ForgetLenientWriter(tx, id); },
          [](const auto&) {});
    }
  }
}

void Inventory::OnTask(const Event& event) {
  const Task& task = *event.task;
  // The error of a task that is being prepared may say that the node lacks its data.
  const bool waits = task.status.state == pb::PREPARING && !task.status.err.empty();
  if (nodes_.empty() || (task.status.state < pb::STARTING && !waits)) return;
  const Task* old = event.old_task.get();
  if (old && old->status.state == task.status.state && old->status.err == task.status.err) return;
  // Ask even for a task without mounts, because its image may have a VOLUME.
  AskSoon(task.node_id);
}

void Inventory::OnNodeEvent(const Event& event) {
  const auto& node = *event.As<pb::Node>();
  if (event.change == Change::kRemove || node.status().state() == pb::NodeStatus::DOWN) {
    // Ask the nodes with the same hostname, because the machine may have joined again.
    (void)context_.Read()->ForEach<pb::Node>(By::Name(HostnameOf(node)),
                                             [this](const pb::Node& same) { AskSoon(same.id()); });
  }
  if (event.change == Change::kRemove) {
    Copies copies = FindCopies(*context_.Read(), OnNode(node.id()));
    if (copies.empty()) return;
    return context_.Batch(
        ForEach(std::move(copies), &DropIfUnneeded), [this, id = node.id()](const Status& status) {
          if (status.ok()) return;
          context_.logger().Warn("cannot delete the records of a removed node's volumes",
                                 {{"node.id", id}, {"error", status.ToString()}});
        });
  }
  const auto* old = event.OldAs<pb::Node>();
  if (!CanBeAsked(&node) || (CanBeAsked(old) && constraint::SamePlace(node, *old))) return;
  if (!CanBeAsked(old)) nodes_[node.id()].may_have_rebooted = true;
  AskAfter(node.id(), nodes_[node.id()], Duration::zero());
}

void Inventory::Refresh(const std::set<std::string>& node_ids, bool wants_sizes,
                        Function<void()> done) {
  const auto waiter = std::make_shared<Waiter>();
  for (const std::string& id : node_ids) {
    const auto found = nodes_.find(id);
    if (found == nodes_.end()) continue;
    Entry& entry = found->second;
    ++waiter->nodes;
    entry.next.push_back(waiter);
    entry.wants_sizes = entry.wants_sizes || wants_sizes;
    AskAfter(id, entry, Duration::zero());
  }
  if (waiter->nodes == 0) return done();
  waiter->done = std::move(done);
  waiter->timeout = context_.loop().After(
      kRefreshTimeout, [raw = waiter.get()] { std::exchange(raw->done, nullptr)(); });
}

void Inventory::Invalidate(const std::string& node_id) {
  const auto found = nodes_.find(node_id);
  if (found == nodes_.end()) return;
  found->second.report.volumes = nullptr;
  AskSoon(node_id);
}

NodeReports Inventory::Reports() const {
  NodeReports out;
  for (const auto& [id, entry] : nodes_) {
    NodeReport& report = out[id] = entry.report;
    const auto gave_up = [](const auto& waiter) { return !waiter->done; };
    if (std::ranges::any_of(entry.current, gave_up) || std::ranges::any_of(entry.next, gave_up)) {
      report.status = {Code::kDeadlineExceeded, "it did not answer in time"};
    }
  }
  return out;
}

bool Inventory::AwaitsList() const {
  const ViewPtr view = context_.Read();
  return std::ranges::any_of(nodes_, [&view](const auto& node) {
    return node.second.may_have_rebooted && node.second.report.status.ok() &&
           StateOfNode(*view, node.first) < Copy::DOWN;
  });
}

void Inventory::AskSoon(const std::string& node_id) {
  const auto found = nodes_.find(node_id);
  if (found == nodes_.end()) return;
  AskAfter(node_id, found->second, found->second.not_before - context_.SteadyNow());
}

void Inventory::AskAfter(const std::string& node_id, Entry& entry, Duration delay) {
  entry.must_ask_again = true;
  const SteadyTime due = context_.SteadyNow() + std::max(delay, Duration::zero());
  if (entry.busy || (entry.timer && entry.due <= due)) return;
  entry.due = due;
  entry.timer = context_.loop().After(delay, [this, id = node_id, &entry] {
    const auto ended = std::move(entry.timer);
    entry.busy = true;
    queue_.push_back(id);
    AskQueued();
  });
}

void Inventory::AskQueued() {
  for (; asking_ < kNodesAtOnce && !queue_.empty(); queue_.pop_front()) {
    const std::string& id = queue_.front();
    Entry& entry = nodes_.at(id);
    ++asking_;
    entry.must_ask_again = false;
    entry.current = std::exchange(entry.next, {});
    ViewPtr before = context_.Read();
    NodePtr node = before->Get<pb::Node>(id);
    if (!CanBeAsked(node.get())) {
      context_.loop().Post([this, skipped = id] { Finish(skipped, Status::Ok()); });
      continue;
    }
    NodeRequest request = RequestForFolders(id, NodeRequest::LIST, FoldersToAskFor(*before, *node));
    request.set_fresh_sizes(std::exchange(entry.wants_sizes, false));
    calls_.Ask(request, [this, node, before](Result<Listing> listing) {
      OnListed(node, before, std::move(listing));
    });
  }
}

void Inventory::OnListed(const NodePtr& node, const ViewPtr& before, Result<Listing> listing) {
  if (!listing.ok()) return Finish(node->id(), listing.status());
  auto volumes = std::make_shared<VolumesByName>();
  for (NodeVolume& volume : *listing) (*volumes)[volume.name()].Swap(&volume);
  Entry& listed = nodes_.at(node->id());
  listed.report.volumes = volumes;
  listed.listed_at = context_.SteadyNow();
  auto unwritten = UnwrittenVolumesIn(*before, node->id(), *volumes, context_.Now());
  listed.awaits_writes =
      std::ranges::any_of(unwritten, [](const auto& one) { return !one.second.has_ended; });
  ties_.PutUnwritten(node->id(), std::move(unwritten));
  RemoveExpired(node->id(), *volumes);
  const auto finish = [this, id = node->id()](const Status& status) {
    Entry& entry = nodes_.at(id);
    entry.may_have_rebooted = entry.may_have_rebooted && !status.ok();
    Finish(id, status);
  };
  auto write = context_.Bind([this, finish](std::vector<TransactionFn> writes) {
    if (writes.empty()) return finish(Status::Ok());
    const auto run = [](Transaction& tx, TransactionFn& one) {
      const Status status = one(tx);
      // An unreadable record is reported as a problem, and does not block the other writes.
      return status.code() == Code::kDataLoss ? Status::Ok() : status;
    };
    context_.Batch(ForEach(std::move(writes), run), finish);
  });
  background_.Post([write, node, before, volumes, now = context_.Now(),
                    may_have_rebooted = nodes_.at(node->id()).may_have_rebooted]() mutable {
    write(Reconcile(before, *node, *volumes, now, may_have_rebooted));
  });
}

void Inventory::Finish(const std::string& node_id, const Status& status) {
  Entry& entry = nodes_.at(node_id);
  if (!status.ok() && entry.report.status.ok()) {
    context_.logger().Info("cannot list the volumes of a node",
                           {{"node.id", node_id}, {"error", status.ToString()}});
  }
  entry.report.status = status;
  if (context_.SteadyNow() - entry.listed_at > kUnwrittenTtl &&
      CanBeAsked(context_.Read()->Get<pb::Node>(node_id).get()))
    ties_.PutUnwritten(node_id, {});
  entry.busy = false;
  --asking_;
  const auto count = entry.report.volumes ? std::ssize(*entry.report.volumes) : 0;
  const Duration pause = kLeastPause + count * kPausePerVolume;
  entry.not_before = context_.SteadyNow() + pause;
  const Waiters waiters = std::exchange(entry.current, {});
  if (!entry.next.empty()) {
    AskAfter(node_id, entry, Duration::zero());
  } else if (!context_.Read()->Get<pb::Node>(node_id)) {
    nodes_.erase(node_id);
  } else if (entry.must_ask_again) {
    AskAfter(node_id, entry, pause);
  } else if (!FindCopies(*context_.Read(), MissingOn(node_id), 1).empty()) {
    AskAfter(node_id, entry, std::max(pause, kMissingPoll));
  } else if (entry.awaits_writes) {
    AskAfter(node_id, entry, std::max(pause, std::min(interval_, kUnwrittenPoll)));
  } else {
    AskAfter(node_id, entry, status.ok() ? interval_ : std::min(interval_, kRetryDelay));
  }
  for (const auto& waiter : waiters) {
    if (--waiter->nodes > 0 || !waiter->done) continue;
    waiter->timeout.reset();
    std::exchange(waiter->done, nullptr)();
  }
  AskQueued();
}

void Inventory::RemoveExpired(const std::string& node_id, const VolumesByName& volumes) {
  const ViewPtr view = context_.Read();
  int removals = 0;
  for (const auto& [name, volume] : volumes) {
    if (!HasExpired(*view, node_id, volume, context_.Now())) continue;
    if (++removals > kRemovalsAtOnce) return;
    Copy copy;
    copy.set_node_id(node_id);
    *copy.mutable_volume() = volume;
    calls_.Ask(RequestAbout(copy, NodeRequest::REMOVE),
               [this, id = node_id](const Result<Listing>& result) {
                 const auto found = nodes_.find(id);
                 if (found == nodes_.end()) return;
                 AskAfter(id, found->second, result.ok() ? Duration::zero() : kRetryDelay);
               });
  }
}

}  // namespace swarm::local_volumes
