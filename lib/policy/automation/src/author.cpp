#include "automation/author.h"

#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include "admission/review.h"
#include "audit/recorder.h"
#include "swarm/admission.h"

namespace swarm::automation {
namespace {

// A refusal that keeps recurring is written to the audit log again after this time.
constexpr Duration kRecordAgainAfter = std::chrono::hours(1);

}  // namespace

struct Author::Shared {
  // Returns whether the refusal differs from the last recorded refusal of this service, and if so
  // remembers it.
  bool IsNewRefusal(const std::string& service_id, const Status& why, SteadyTime now) {
    std::erase_if(recorded, [now](const auto& entry) {
      return entry.second.second + kRecordAgainAfter <= now;
    });
    const auto last = recorded.find(service_id);
    // For a failing admission server, compare only the code, because the message may differ each
    // time.
    if (last != recorded.end() && last->second.first.code() == why.code() &&
        (!IsRefused(why) || last->second.first == why)) {
      return false;
    }
    recorded[service_id] = {why, now};
    return true;
  }

  std::string plugin;
  audit::Recorder* recorder = nullptr;
  admission::Client* client = nullptr;
  std::vector<Admission*> providers;
  // The last recorded refusal of each service and its time, by the service's ID.
  std::map<std::string, std::pair<Status, SteadyTime>> recorded;
};

// One Update under way.
class Author::Write : public std::enable_shared_from_this<Write> {
 public:
  Write(std::shared_ptr<Shared> shared, ComponentContext& context, audit::Author::Action action,
        TransactionFn fn, Function<void(Status)> done)
      : shared_(std::move(shared)),
        context_(context),
        service_id_(std::move(action.service_id)),
        change_{shared_->plugin, std::move(action.name), std::move(action.reason), nullptr,
                nullptr},
        review_(std::make_shared<admission::Review>(
            shared_->client, admission::User{"automation", shared_->plugin}, false)),
        fn_(std::move(fn)),
        done_(std::move(done)) {}

  void Attempt() {
    const auto self = shared_from_this();
    context_.Update([self](Transaction& tx) { return self->Transact(tx); },
                    [self](const Status& status) { self->OnOutcome(status); });
  }

 private:
  Status Transact(Transaction& tx) {
    change_.refusal = Status::Ok();
    change_.before = tx.Get<pb::Service>(service_id_);
    SWARM_RETURN_IF_ERROR(fn_(tx));
    change_.after = tx.Get<pb::Service>(service_id_);
    changed_ = audit::ChangesAnything(change_);
    if (changed_) change_.refusal = Admit(tx);
    return change_.refusal;
  }

  Status Admit(const Reader& store) {
    const ServiceRequest request{change_.after->spec(), &change_.before->spec(), nullptr, &store};
    for (Admission* provider : shared_->providers) {
      const Status verdict = provider->Check(request);
      if (!verdict.ok()) return {Code::kPermissionDenied, verdict.message()};
    }
    return review_->Check("update", request.spec, request.stored, store);
  }

  void OnOutcome(const Status& status) {
    if (!status.ok() && review_->open()) {
      return review_->Ask(context_.Bind([self = shared_from_this()] { self->Attempt(); }));
    }
    bool record = false;
    if (status.ok() && changed_) {
      shared_->recorded.erase(service_id_);
      for (const std::string& warning : review_->TakeWarnings()) {
        context_.logger().Notice(warning, {{"service.id", service_id_}});
      }
      record = true;
    } else if (!status.ok() && status == change_.refusal) {
      record = shared_->IsNewRefusal(service_id_, status, context_.SteadyNow());
    }
    if (record && shared_->recorder != nullptr) shared_->recorder->RecordChange(change_);
    done_(status);
  }

  const std::shared_ptr<Shared> shared_;
  ComponentContext& context_;
  const std::string service_id_;
  audit::AutomaticChange change_;
  bool changed_ = false;
  const std::shared_ptr<admission::Review> review_;
  TransactionFn fn_;
  Function<void(Status)> done_;
};

Author::Author() : shared_(std::make_shared<Shared>()) {}

Author::Author(InstanceContext& host, const std::string& plugin) : Author() {
  shared_->plugin = plugin;
  shared_->recorder = host.Find<audit::Recorder>();
  shared_->client = host.Find<admission::Client>();
  for (void* found : host.FindAll(Admission::kRole)) {
    shared_->providers.push_back(static_cast<Admission*>(found));
  }
}

void Author::Update(ComponentContext& context, audit::Author::Action action, TransactionFn fn,
                    Function<void(Status)> done) const {
  std::make_shared<Write>(shared_, context, std::move(action), std::move(fn), std::move(done))
      ->Attempt();
}

}  // namespace swarm::automation
