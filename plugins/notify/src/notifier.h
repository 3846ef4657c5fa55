// The component: it serves swarmd.v1.Notifications, and carries alerts from the survey to the
// receivers. Without a receiver it looks at nothing.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "alerts.h"
#include "base/served_methods.h"
#include "http/transport.h"
#include "outbox.h"
#include "stored_receivers.h"
#include "survey.h"
#include "swarm/component.h"
#include "swarm/rpc.h"
#include "task_counts/monitor.h"

namespace swarm::notify {

class Notifier final : public ComponentLogic {
 public:
  static ComponentOptions Options() {
    return {"notify", {Table::kNode, Table::kResource, Table::kService}};
  }

  Notifier(ComponentContext& context, InstanceContext& host,
           std::shared_ptr<task_counts::Monitor> monitor,
           std::unique_ptr<http::Transport> transport);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // It is newer than what is stored, so a store that refuses writes causes no repeated messages.
  struct Receiver {
    api::Receiver shown;
    std::string url;
    Outbox outbox;
    bool unsaved = false;
    bool saving = false;
    bool testing = false;
  };
  // Exists while there is a receiver.
  struct Watching {
    Survey survey;
    Alerts alerts;
    std::unique_ptr<Subscription> verdicts;
    std::unique_ptr<Timer> timer;
  };

  // These answer through `reply`, unless they return an error.
  Status Add(const CallContext& call, const api::AddReceiverRequest& request, UnaryReply& reply);
  Status List(const CallContext& call, const api::ListReceiversRequest& request, UnaryReply& reply);
  Status Test(const CallContext& call, const api::ReceiverRequest& request, UnaryReply& reply);
  Status Remove(const CallContext& call, const api::ReceiverRequest& request, UnaryReply& reply);
  void WriteAndAnswer(TransactionFn write, api::Receiver answer, UnaryReply reply);

  void LoadReceivers();
  void BeginWatching();
  void Tick();
  void Deliver(const std::string& id, News news, const View& view);
  // `done` gets null if the receiver was removed meanwhile.
  void Post(const std::string& id, const std::string& text,
            Function<void(Receiver* receiver, Duration retry_after)> done);
  void Record(const std::string& error, Receiver* receiver);
  void Save(const std::string& id, Receiver* receiver);

  ComponentContext& context_;
  const std::string heading_;
  const std::shared_ptr<task_counts::Monitor> monitor_;
  const std::unique_ptr<http::Transport> transport_;
  std::map<std::string, Receiver> receivers_;  // by the IDs of their resources
  std::shared_ptr<Watching> watching_;
  base::ServedMethods methods_;
};

}  // namespace swarm::notify
