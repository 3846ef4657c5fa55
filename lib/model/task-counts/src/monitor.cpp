#include "task_counts/monitor.h"

#include <algorithm>
#include <chrono>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "task_counts/tally.h"

namespace swarm::task_counts {
namespace {

constexpr Duration kNotifyDelay = std::chrono::milliseconds(250);
// Failures expire without any store event, so failing services are judged again periodically.
constexpr Duration kRejudgeInterval = std::chrono::seconds(5);

using ServicePtr = std::shared_ptr<const pb::Service>;
using Listener = Function<void(Changes)>;

std::vector<Verdict> JudgeAll(const Tally& tally, const View& view, WallTime now) {
  std::vector<Verdict> out;
  (void)view.ForEach<pb::Service>(By::All(), [&](const std::shared_ptr<const pb::Service>& stored) {
    out.push_back(Judge(stored, tally, view, now));
  });
  return out;
}

template <class Ids>
Changes JudgeSome(const Ids& ids, const Tally& tally, const View& view, WallTime now) {
  Changes out;
  for (const std::string& id : ids) {
    if (ServicePtr service = view.Get<pb::Service>(id)) {
      out.verdicts.push_back(Judge(std::move(service), tally, view, now));
    } else {
      out.removed.push_back(id);
    }
  }
  return out;
}

struct ListenerSubscription final : Subscription {
  std::shared_ptr<Listener> listener;
};

class StoreMonitor final : public Monitor {
 public:
  // The monitor has its own loop: the first count of a million tasks is too slow for a shared loop.
  StoreMonitor(Store& store, Runtime& runtime)
      : store_(store),
        clock_(runtime.clock()),
        loop_(runtime.NewLoop("task-counts", LoopKind::kBlocking)) {}
  ~StoreMonitor() override { loop_->Stop(); }

  // The store posts a change to its watchers' loops before any view shows it. So a callback that is
  // posted after the view was taken runs after the view's changes were counted.
  void WhenCounted(Reader read) noexcept override {
    loop_->Post([this, view = store_.Read(), read = std::move(read)]() mutable {
      if (!subscription_) view = CountAll();
      read(tally_, *view, clock_.Now());
    });
  }

  std::unique_ptr<Subscription> Watch(Listener changed) noexcept override {
    auto out = std::make_unique<ListenerSubscription>();
    out->listener = std::make_shared<Listener>(std::move(changed));
    loop_->Post([this, weak = std::weak_ptr(out->listener)] {
      // While `joining_` is set, OnCommit records changes, so the new listener misses none. The
      // listener is added only when it gets all verdicts.
      ++joining_;
      all_changed_ = all_changed_ || ViewLags();
      NotifySoon();
      WhenCounted([this, weak](const Tally& tally, const View& view, WallTime now) {
        --joining_;
        Changes all{JudgeAll(tally, view, now), {}};
        RememberFailing(all);
        listeners_.push_back(weak);
        if (const auto listener = weak.lock()) (*listener)(std::move(all));
      });
    });
    return out;
  }

 private:
  ViewPtr CountAll() {
    ViewPtr view;
    std::tie(view, subscription_) =
        store_.ReadAndWatch({{Table::kTask, Table::kNode, Table::kService}}, *loop_,
                            [this](const CommitPtr& commit) { OnCommit(*commit); });
    tally_.Begin(*view);
    return view;
  }

  void OnCommit(const Commit& commit) {
    counted_index_ = commit.index.value_or(Index());
    const bool watched = !listeners_.empty() || joining_ > 0;
    for (const Event& event : commit.events) {
      // A store may omit the previous version of a task. Everything must then be recounted.
      if (event.task && event.change == Change::kUpdate && !event.old_task) {
        CountAll();
        all_changed_ = true;
        break;
      }
      if (watched) MarkChanged(event);
      tally_.Apply(event);
    }
    if (watched) NotifySoon();
  }

  // Whether the tally has counted a commit that the store's views do not show yet. That lasts only
  // for a moment.
  bool ViewLags() const { return store_.Read()->index() < counted_index_; }

  // Records which services need a new verdict. Call this before the event is applied to the tally.
  void MarkChanged(const Event& event) {
    if (event.table == Table::kTask) {
      if (!event.task->service_id.empty()) changed_.insert(event.task->service_id);
    } else if (event.table == Table::kService) {
      changed_.insert(event.As<pb::Service>()->id());
    } else if (event.table == Table::kNode) {
      const auto& node = *event.As<pb::Node>();
      const bool up =
          event.change != Change::kRemove && node.status().state() != pb::NodeStatus::DOWN;
      if (event.change != Change::kCreate && up != tally_.running().IsUp(node.id()))
        all_changed_ = true;
    }
  }

  void NotifySoon() {
    if (notify_timer_ || (changed_.empty() && !all_changed_)) return;
    notify_timer_ = loop_->After(kNotifyDelay, [this] {
      const auto fired = std::move(notify_timer_);
      if (ViewLags()) return NotifySoon();
      WhenCounted(
          [this, ids = std::exchange(changed_, {}), all = std::exchange(all_changed_, false)](
              const Tally& tally, const View& view, WallTime now) {
            Changes changes = JudgeSome(ids, tally, view, now);
            if (all) changes.verdicts = JudgeAll(tally, view, now);
            NotifyListeners(changes);
          });
    });
  }

  void NotifyListeners(const Changes& changes) {
    std::erase_if(listeners_, [](const auto& listener) { return listener.expired(); });
    RememberFailing(changes);
    for (const auto& weak : listeners_) {
      if (const auto listener = weak.lock()) (*listener)(changes);
    }
  }

  void RememberFailing(const Changes& changes) {
    for (const Verdict& verdict : changes.verdicts) {
      if (verdict.state == State::kFailing) {
        failing_.insert(verdict.service->id());
      } else {
        failing_.erase(verdict.service->id());
      }
    }
    for (const std::string& id : changes.removed) failing_.erase(id);
    if (rejudge_timer_ || failing_.empty()) return;
    rejudge_timer_ = loop_->After(kRejudgeInterval, [this] {
      const auto fired = std::move(rejudge_timer_);
      if (!listeners_.empty()) changed_.merge(failing_);
      failing_.clear();
      NotifySoon();
    });
  }

  Store& store_;
  const Clock& clock_;
  const std::unique_ptr<Loop> loop_;
  Tally tally_;
  std::unique_ptr<Subscription> subscription_;
  Index counted_index_;
  std::vector<std::weak_ptr<Listener>> listeners_;
  int joining_ = 0;  // listeners that wait for their first call
  // These members are maintained only while there is a listener.
  std::unordered_set<std::string> changed_;
  std::unordered_set<std::string> failing_;
  bool all_changed_ = false;
  std::unique_ptr<Timer> notify_timer_;
  std::unique_ptr<Timer> rejudge_timer_;
};

}  // namespace

void Monitor::Read(std::vector<std::string> service_ids,
                   Function<void(std::vector<Verdict>)> done) {
  WhenCounted([ids = std::move(service_ids), done = std::move(done)](
                  const Tally& tally, const View& view, WallTime now) mutable {
    done(ids.empty() ? JudgeAll(tally, view, now) : JudgeSome(ids, tally, view, now).verdicts);
  });
}

std::unique_ptr<Monitor> MakeMonitor(Store& store, Runtime& runtime) {
  return std::make_unique<StoreMonitor>(store, runtime);
}

std::shared_ptr<Monitor> FindMonitor(InstanceContext& context, Store& store) {
  // A non-owning pointer is safe, because the provider outlives the plugins that start after it.
  if (auto* shared = context.Find<Monitor>()) return {shared, [](Monitor*) {}};
  return MakeMonitor(store, context.runtime());
}

}  // namespace swarm::task_counts
