// Wraps the store for an optional plugin (a user's plugin that the node can run without). The
// plugin's transactions run on its own thread, so a transaction that throws or blocks is refused
// and writes nothing.
#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "base/plugin_changes.h"
#include "containment/lease.h"
#include "swarm/store.h"

namespace swarm::containment {

// How long the store or the scheduler waits for a plugin.
inline constexpr Duration kAnswerTimeout = std::chrono::seconds(2);

// A Reader, View or Transaction that the plugin borrows for one call. After End it is empty.
template <class Interface>
class LentReader : public Interface {
 public:
  explicit LentReader(const Reader& reader) : reader_(reader) {}
  void End() { reader_.End(); }

  MessagePtr GetMessage(Table table, std::string_view id) const noexcept override {
    return reader_.Use(MessagePtr(),
                       [&](const Reader& real) { return real.GetMessage(table, id); });
  }
  TaskPtr GetTask(std::string_view id) const noexcept override {
    return reader_.Use(TaskPtr(), [&](const Reader& real) { return real.GetTask(id); });
  }
  Status FindMessages(Table table, const By& by,
                      Function<bool(const MessagePtr&)> visit) const override {
    return Visit(visit,
                 [&](const Reader& real, auto add) { return real.FindMessages(table, by, add); });
  }
  Status FindTasks(const By& by, Function<bool(const TaskPtr&)> visit) const override {
    return Visit(visit, [&](const Reader& real, auto add) { return real.FindTasks(by, add); });
  }
  std::size_t Count(Table table) const noexcept override {
    return reader_.Use(std::size_t{0}, [&](const Reader& real) { return real.Count(table); });
  }

 private:
  // Collects the objects first and visits them afterwards. `visit` is the plugin's code, and must
  // not run under the lock that End waits for.
  template <class Pointer, class Find>
  Status Visit(Function<bool(const Pointer&)>& visit, Find find) const {
    std::vector<Pointer> found;
    SWARM_RETURN_IF_ERROR(reader_.Use(Status::Ok(), [&](const Reader& real) {
      return find(real, [&found](const Pointer& object) {
        found.push_back(object);
        return true;
      });
    }));
    for (const Pointer& object : found) {
      if (!visit(object)) break;
    }
    return Status::Ok();
  }

  Loan<const Reader> reader_;
};

// `changes` may be null. Otherwise it records the plugin's writes once they are durable.
std::unique_ptr<Store> GuardStore(Store& store, std::shared_ptr<Lease> lease,
                                  base::PluginChanges* changes);

}  // namespace swarm::containment
