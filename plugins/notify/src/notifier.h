// The component that serves swarmd.v1.Notifications and sends the cluster's problems to the
// webhooks, which the code calls receivers. Without a webhook, it does not check for problems.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "alerts.h"
#include "kit/http.h"
#include "kit/reconciler.h"
#include "kit/records.h"
#include "kit/served_methods.h"
#include "outbox.h"
#include "swarm/component.h"
#include "swarm/problems.h"
#include "swarm/rpc.h"
#include "swarmd/v1/notifications.pb.h"

namespace swarm::notify {

namespace api = ::swarmd::v1;

inline constexpr std::size_t kMaxReceivers = 16;
inline constexpr kit::Records<api::StoredReceiver> kReceivers(
    {.kind = "swarm-receiver",
     .prefix = "swarm-receiver-",
     .description = "Webhooks that get notifications: see `swarmctl notify`.",
     .max_count = kMaxReceivers});

class Notifier final : public ComponentLogic {
 public:
  static ComponentOptions Options() { return {"notify", {Table::kResource}}; }

  Notifier(ComponentContext& context, InstanceContext& host,

           std::unique_ptr<http::Transport> transport);

  void Begin(const ViewPtr& view) override;
  void OnCommit(const Commit& commit) override;

 private:
  // A webhook's state in memory. It is ahead of the store, so failing writes cause no repeated
  // messages.
  struct Receiver {
    api::Receiver public_info;
    std::string url;
    Outbox outbox;
    bool unsaved = false;
    bool testing = false;
  };
  // Exists while there is at least one webhook.
  struct ProblemWatch {
    Alerts alerts;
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
  void OnProblems(ProblemList list);
  void Deliver(const std::string& id, News news, const View& view);
  // `done` gets null if the webhook was removed meanwhile.
  void Post(const std::string& id, const std::string& text,
            Function<void(Receiver* receiver, Duration retry_after)> done);
  void Record(const std::string& error, Receiver* receiver);
  void Save(const std::string& id, kit::Reconciler::Done done);

  ComponentContext& context_;
  const std::string heading_;
  Problems* const problems_;  // may be null
  const std::unique_ptr<http::Transport> transport_;
  std::map<std::string, Receiver> receivers_;  // by the IDs of their resources
  std::shared_ptr<ProblemWatch> watch_;
  kit::Reconciler saver_{context_, {.name = "notify"}, std::bind_front(&Notifier::Save, this)};
  kit::ServedMethods methods_;
};

void FindFailingReceivers(const View& view, WallTime now, std::vector<Problem>* out);

}  // namespace swarm::notify
