// Watches the store while the page is in use, and tells open pages which kinds of objects have
// changed. The pages then reload what they show.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "access/authenticator.h"
#include "http/server.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "task_order.h"

namespace swarm::webview {

// Threading: [loop].
class Live {
 public:
  Live(Store& store, const Clock& clock, Loop& loop);

  // Returns the service's tasks in the order in which the page lists them. See
  // TaskOrder::OfService.
  const OrderedTasks& TasksOf(const std::string& service_id);
  // Streams change notifications until the caller's grant ends, and only for objects that the
  // caller may see. `grants` may be null.
  void Listen(std::shared_ptr<http::Exchange> exchange, const access::Caller& caller,
              access::Authenticator* grants);
  // Releases all listeners. Call this after the loop has stopped.
  void Close();

 private:
  struct Listener {
    std::shared_ptr<http::Exchange> exchange;
    access::Caller caller;
    std::unique_ptr<Registration> on_grant_end;
    std::uint32_t changed = 0;  // one bit for each table that changed since the last message
    // Shared with callbacks of the server's thread.
    struct State {
      std::atomic<bool> busy = false;  // the browser has not taken the last message yet
      std::atomic<bool> gone = false;
    };
    std::shared_ptr<State> state = std::make_shared<State>();
  };

  void StartWatching();
  void OnCommit(const Commit& commit);
  void Tick();
  static void Notify(Listener& listener);

  Store& store_;
  const Clock& clock_;
  Loop& loop_;
  std::unique_ptr<Subscription> subscription_;  // null while the page is not in use
  TaskOrder order_;
  std::vector<Listener> listeners_;
  SteadyTime last_used_at_;
  std::unique_ptr<Timer> timer_;
  unsigned ticks_ = 0;
};

}  // namespace swarm::webview
