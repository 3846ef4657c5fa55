#include "containment/guarded_store.h"

#include <google/protobuf/util/message_differencer.h>

#include <map>
#include <optional>
#include <string>

namespace swarm::containment {
namespace {

using ObjectKey = std::pair<Table, std::string>;
// For each object that was written: its state before the first write, and after the last one.
using Writes = std::map<ObjectKey, Event>;

std::string IdOf(const google::protobuf::Message* object) {
  const auto* field = object != nullptr ? object->GetDescriptor()->FindFieldByName("id") : nullptr;
  return field != nullptr ? object->GetReflection()->GetString(*object, field) : "";
}

class LentTransaction final : public LentReader<Transaction> {
 public:
  explicit LentTransaction(Transaction& tx) : LentReader(tx), tx_(tx) {}

  // Ends the plugin's access to the transaction, and returns its writes.
  Writes Finish() {
    End();
    tx_.End();
    return std::move(writes_);
  }

  Status CreateMessage(Table table,
                       std::shared_ptr<google::protobuf::Message> object) noexcept override {
    return Write({table, IdOf(object.get())},
                 [&](Transaction& tx) { return tx.CreateMessage(table, std::move(object)); });
  }
  Status UpdateMessage(Table table,
                       std::shared_ptr<google::protobuf::Message> object) noexcept override {
    return Write({table, IdOf(object.get())},
                 [&](Transaction& tx) { return tx.UpdateMessage(table, std::move(object)); });
  }
  Status Delete(Table table, std::string_view id) noexcept override {
    return Write({table, std::string(id)}, [&](Transaction& tx) { return tx.Delete(table, id); });
  }
  Status CreateTask(std::shared_ptr<Task> task) noexcept override {
    return tx_.Use(TooLate(), [&](Transaction& tx) { return tx.CreateTask(std::move(task)); });
  }
  Status UpdateTask(std::shared_ptr<Task> task) noexcept override {
    return tx_.Use(TooLate(), [&](Transaction& tx) { return tx.UpdateTask(std::move(task)); });
  }

 private:
  static Status TooLate() { return {Code::kAborted, "the transaction has taken too long"}; }

  template <class Fn>
  Status Write(const ObjectKey& key, Fn write) {
    return tx_.Use(TooLate(), [&](Transaction& tx) {
      const MessagePtr before = tx.GetMessage(key.first, key.second);
      SWARM_RETURN_IF_ERROR(write(tx));
      const auto [entry, is_first] = writes_.try_emplace(key);
      if (is_first) entry->second.old_object = before;
      entry->second.object = tx.GetMessage(key.first, key.second);
      return Status::Ok();
    });
  }

  Loan<Transaction> tx_;
  Writes writes_;
};

// One call of Update or Batch.
class Operation {
 public:
  Operation(std::shared_ptr<Lease> lease, BatchStep step)
      : lease_(std::move(lease)), step_(std::make_shared<BatchStep>(std::move(step))) {}

  // [store's loop]
  Result<bool> Step(Transaction& tx) {
    const auto lent = std::make_shared<LentTransaction>(tx);
    const auto outcome = std::make_shared<std::optional<Result<bool>>>();
    const Status asked = lease_->run().Ask(
        Lane::kCallbacks, kAnswerTimeout, [lease = lease_, step = step_, lent, outcome] {
          *outcome = lease->active() ? (*step)(*lent) : lease->Ended();
        });
    Writes writes = lent->Finish();
    SWARM_RETURN_IF_ERROR(asked);
    const Result<bool> result = outcome->value_or(false);
    if (!result.ok()) return result;
    for (auto& [key, event] : writes) {
      const auto [entry, is_first] = writes_.try_emplace(key, event);
      if (!is_first) entry->second.object = event.object;
    }
    return result;
  }
  void ForgetWrites() { writes_.clear(); }

  // Returns the writes that have taken effect. After an error, only some writes may have been
  // committed. In that case, pass the store's current view as `now`, so that the writes which that
  // view does not show are left out.
  std::vector<Event> Events(const View* now) const {
    std::vector<Event> out;
    for (auto [key, event] : writes_) {
      const auto& [table, id] = key;
      if (event.object == event.old_object) continue;
      if (now != nullptr && !IsSameObject(now->GetMessage(table, id), event.object)) continue;
      event.table = table;
      event.change = event.old_object ? Change::kUpdate : Change::kCreate;
      if (!event.object) {
        event.change = Change::kRemove;
        event.object.swap(event.old_object);
      }
      out.push_back(std::move(event));
    }
    return out;
  }

 private:
  static bool IsSameObject(const MessagePtr& stored, const MessagePtr& written) {
    if (!stored || !written) return stored == written;
    return google::protobuf::util::MessageDifferencer::Equals(*stored, *written);
  }

  const std::shared_ptr<Lease> lease_;
  const std::shared_ptr<BatchStep> step_;
  Writes writes_;
};

class GuardedWriter final : public Writer {
 public:
  GuardedWriter(WriterPtr writer, Store& store, std::shared_ptr<Lease> lease,
                base::PluginChanges* changes)
      : writer_(std::move(writer)), store_(store), lease_(std::move(lease)), changes_(changes) {}

  LeaderEpoch epoch() const noexcept override { return epoch_; }

  void Update(TransactionFn fn, UpdateDone done) noexcept override {
    auto operation = std::make_shared<Operation>(
        lease_, [fn = std::move(fn)](Transaction& tx) mutable -> Result<bool> {
          SWARM_RETURN_IF_ERROR(fn(tx));
          return false;
        });
    const auto transact = [operation](Transaction& tx) {
      operation->ForgetWrites();  // the writes of an earlier attempt
      return operation->Step(tx).status();
    };
    lease_->Use(false, [&] {
      writer_->Update(transact, RecordWritesThen(operation, std::move(done)));
      return true;
    });
  }

  void Batch(BatchStep step, UpdateDone done) noexcept override {
    auto operation = std::make_shared<Operation>(lease_, std::move(step));
    lease_->Use(false, [&] {
      writer_->Batch([operation](Transaction& tx) { return operation->Step(tx); },
                     RecordWritesThen(operation, std::move(done)));
      return true;
    });
  }

 private:
  UpdateDone RecordWritesThen(std::shared_ptr<Operation> operation, UpdateDone done) {
    return [operation = std::move(operation), done = lease_->Callback(std::move(done)),
            lease = lease_, store = &store_, changes = changes_](Result<Index> outcome) mutable {
      const ViewPtr now =
          outcome.ok() ? nullptr : lease->Use(ViewPtr(), [store] { return store->Read(); });
      if (changes != nullptr && (outcome.ok() || now))
        changes->Record(lease->run().plugin(), operation->Events(now.get()));
      if (done) done(std::move(outcome));
    };
  }

  const WriterPtr writer_;
  const LeaderEpoch epoch_ = writer_->epoch();
  Store& store_;
  const std::shared_ptr<Lease> lease_;
  base::PluginChanges* const changes_;
};

class GuardedStore final : public Store {
 public:
  GuardedStore(Store& store, std::shared_ptr<Lease> lease, base::PluginChanges* changes)
      : store_(store), lease_(std::move(lease)), changes_(changes) {
    // Keep the last view, so that an instance that was blocked, and wakes up after its access was
    // revoked, does not see an empty cluster.
    lease_->BeforeEnd([&store, last = last_view_] { *last = store.Read(); });
  }

  ViewPtr Read() const noexcept override {
    const ViewPtr view = lease_->Use(ViewPtr(), [this] { return store_.Read(); });
    return view ? view : *last_view_;
  }
  std::unique_ptr<Subscription> Watch(WatchOptions options, Loop& loop,
                                      Function<void(CommitPtr)> fn) noexcept override {
    return ReadAndWatch(std::move(options), loop, std::move(fn)).second;
  }
  std::pair<ViewPtr, std::unique_ptr<Subscription>> ReadAndWatch(
      WatchOptions options, Loop& loop, Function<void(CommitPtr)> fn) noexcept override {
    return lease_->Use(std::pair(Read(), std::unique_ptr<Subscription>()), [&] {
      auto [view, subscription] = store_.ReadAndWatch(std::move(options), loop, std::move(fn));
      return std::pair(view, lease_->Hold(std::move(subscription)));
    });
  }
  Result<WriterPtr> CurrentWriter() noexcept override {
    return lease_->Use(Result<WriterPtr>(lease_->Ended()), [this]() -> Result<WriterPtr> {
      SWARM_ASSIGN_OR_RETURN(WriterPtr writer, store_.CurrentWriter());
      return WriterPtr(
          std::make_shared<GuardedWriter>(std::move(writer), store_, lease_, changes_));
    });
  }
  std::unique_ptr<Subscription> WatchLeadership(
      Loop& loop, Function<void(std::optional<LeaderEpoch>)> fn) noexcept override {
    return lease_->Use(std::unique_ptr<Subscription>(),
                       [&] { return lease_->Hold(store_.WatchLeadership(loop, std::move(fn))); });
  }

 private:
  Store& store_;
  const std::shared_ptr<Lease> lease_;
  base::PluginChanges* const changes_;
  const std::shared_ptr<ViewPtr> last_view_ = std::make_shared<ViewPtr>();
};

}  // namespace

std::unique_ptr<Store> GuardStore(Store& store, std::shared_ptr<Lease> lease,
                                  base::PluginChanges* changes) {
  return std::make_unique<GuardedStore>(store, std::move(lease), changes);
}

}  // namespace swarm::containment
