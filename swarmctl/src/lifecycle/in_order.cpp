#include "lifecycle/in_order.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "manager/feed.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "wait/observer.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

using Reach = ServiceChange::Reach;

class OrderedChange {
 public:
  OrderedChange(Invocation& run, const std::vector<pb::Service>& services, const ChangeOrder& order,
                ServiceChange& change)
      : run_(run),
        order_(order),
        change_(change),
        pacer_(run),
        feed_(run.client, {.kinds = {"service", "task"}}, run.environment.now) {
    for (const pb::Service& service : services)
      entries_[NameOf(service)] = {service.id(), order.awaits_ready, order.awaits_ready};
    for (const auto& [name, entry] : entries_) {
      for (const Dependency& first : FirstOf(name)) {
        entries_.at(first.name).needs_ready |= first.is_awaited;
        entries_.at(first.name).must_be_ready |= first.is_awaited && first.is_required;
      }
    }
  }

  Status Run() {
    const Status status = Follow();
    return status.ok() ? status : status.WithMessage(status.message() + StateLeft());
  }

 private:
  struct Entry {
    std::string id;
    bool needs_ready = false;
    bool must_be_ready = false;
    bool has_begun = false;
    Reach reach = Reach::kNothing;

    bool IsOver() const { return reach >= (needs_ready ? Reach::kReady : Reach::kDone); }
  };

  Status Follow() {
    const SteadyTime start = run_.environment.steady();
    SWARM_RETURN_IF_ERROR(Rest(Duration::zero(), {}));
    while (!OpenIds().empty()) {
      const SteadyTime began = run_.environment.steady();
      if (order_.limit && began - start > *order_.limit)
        return {Code::kAborted, "the services are not ready within the time limit"};
      const Result<bool> has_advanced = Advance();
      if (has_advanced.ok()) {
        pacer_.Answered();
        if (*has_advanced) continue;
      } else if (!IsVersionConflict(has_advanced.status())) {
        SWARM_RETURN_IF_ERROR(pacer_.Tolerate(has_advanced.status()));
      }
      const bool is_quiet = has_advanced.ok() && feed_.listens();
      SWARM_RETURN_IF_ERROR(
          Rest(is_quiet ? kListenInterval : kPollInterval, run_.environment.steady() - began));
    }
    return Status::Ok();
  }

  Status Rest(Duration least, Duration work) {
    const Status status = pacer_.Rest(least, work);
    if (status.ok()) return status;
    return status.WithMessage(status.code() == Code::kCancelled ? "interrupted"
                                                                : "no longer waiting");
  }

  // Returns whether a service has begun or got further.
  Result<bool> Advance() {
    // A node that goes down, and a wait that ends by time, show in no task.
    constexpr Duration kLongestPause = std::chrono::milliseconds(500);
    const std::vector<std::string> ids = OpenIds();
    SWARM_ASSIGN_OR_RETURN(const bool has_news, HasNews(ids));
    const SteadyTime now = run_.environment.steady();
    if (!has_news && looked_at_ && now - *looked_at_ < kLongestPause) return false;
    looked_at_.reset();
    SWARM_ASSIGN_OR_RETURN(const auto all, ObserveAll(run_.client, ids));
    bool has_advanced = false;
    for (auto& [name, entry] : entries_) {
      if (!entry.has_begun || entry.IsOver()) continue;
      const Reach before = std::exchange(entry.reach, Reach::kReady);
      if (const auto seen = all.find(entry.id); seen != all.end()) {
        entry.reach = before;
        SWARM_ASSIGN_OR_RETURN(entry.reach, Check(seen->second, &entry));
      }
      has_advanced |= entry.reach > before;
    }
    for (Entry* entry : Unblocked()) {
      if (const auto seen = all.find(entry->id); seen != all.end())
        SWARM_RETURN_IF_ERROR(change_.Begin(seen->second));
      has_advanced = entry->has_begun = true;
    }
    if (!has_advanced) looked_at_ = now;
    return has_advanced;
  }

  Result<Reach> Check(const Observation& seen, Entry* entry) {
    Result<Reach> reach = change_.Check(seen, entry->needs_ready);
    if (reach.status().code() != Code::kAborted || !entry->needs_ready || entry->must_be_ready)
      return reach;
    run_.Warn(Split(reach.status().message(), '\n').front() + " (no service requires it)");
    entry->needs_ready = false;
    return change_.Check(seen, false);
  }

  Result<bool> HasNews(const std::vector<std::string>& ids) {
    SWARM_ASSIGN_OR_RETURN(const Feed::News news, feed_.Take());
    return news.anew || std::ranges::any_of(news.changes, [&ids](const Feed::Change& change) {
             const pb::Object& object = change.event.object();
             return std::ranges::contains(
                 ids, object.has_task() ? object.task().service_id() : object.service().id());
           });
  }

  std::vector<Entry*> Unblocked() {
    std::vector<Entry*> waiting;
    std::vector<Entry*> unblocked;
    const auto is_met = [this](const Dependency& first) {
      const Entry& needed = entries_.at(first.name);
      return first.is_awaited ? needed.IsOver() : needed.reach >= Reach::kDone;
    };
    for (auto& [name, entry] : entries_) {
      if (entry.has_begun) continue;
      (std::ranges::all_of(FirstOf(name), is_met) ? unblocked : waiting).push_back(&entry);
    }
    // The services of different deployments may form a cycle.
    return waiting.size() == OpenIds().size() ? waiting : unblocked;
  }

  std::vector<Dependency> FirstOf(const std::string& name) const {
    const auto found = order_.after.find(name);
    if (found == order_.after.end()) return {};
    std::vector<Dependency> out = found->second;
    std::erase_if(out, [this](const Dependency& one) { return !entries_.contains(one.name); });
    return out;
  }

  std::vector<std::string> OpenIds() const {
    std::vector<std::string> ids;
    for (const auto& [name, entry] : entries_) {
      if (!entry.IsOver()) ids.push_back(entry.id);
    }
    return ids;
  }

  std::string StateLeft() const {
    std::vector<std::string> changing;
    std::vector<std::string> untouched;
    for (const auto& [name, entry] : entries_) {
      if (!entry.has_begun) untouched.push_back(name);
      if (entry.has_begun && entry.reach == Reach::kNothing) changing.push_back(name);
    }
    std::string out;
    if (!changing.empty())
      out += fmt::format("\nstill {}: {}", change_.activity(), Escaped(Join(changing, ", ")));
    if (!untouched.empty()) out += "\nleft as before: " + Escaped(Join(untouched, ", "));
    return out;
  }

  Invocation& run_;
  const ChangeOrder& order_;
  ServiceChange& change_;
  Pacer pacer_;
  Feed feed_;
  std::map<std::string, Entry> entries_;  // by the service's name
  std::optional<SteadyTime> looked_at_;   // unset if the next look is due
};

}  // namespace

Status ChangeInOrder(Invocation& run, const std::vector<pb::Service>& services,
                     const ChangeOrder& order, ServiceChange& change) {
  return OrderedChange(run, services, order, change).Run();
}

}  // namespace swarm::ctl
