#include "watch_api.h"

#include <set>
#include <string>
#include <utility>

#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/watch.calls.h"
#include "watcher.h"

namespace swarm::controlapi {

// Threading: [loop].
class WatchApi::Clients : public std::enable_shared_from_this<Clients> {
 public:
  Clients(Store& store, Consensus* consensus, const std::shared_ptr<Loop>& loop, WatchLimits limits)
      : source_{store, consensus, loop}, limits_(limits) {}

  void Add(const ServerStreamPtr& stream, const pb::WatchRequest& request) {
    if (closed_) return stream->Finish({Code::kUnavailable, "watch server is not running"});
    if (watchers_.size() >= limits_.clients) {
      return stream->Finish(
          {Code::kResourceExhausted,
           "this manager has " + std::to_string(limits_.clients) +
               " watching clients already; close one of them, or use another manager"});
    }
    auto selector = WatchSelector::From(request);
    if (!selector.ok()) return stream->Finish(selector.status());
    auto watcher = std::make_shared<Watcher>(source_, *std::move(selector),
                                             request.include_old_object(), limits_.waiting, stream);
    watchers_.insert(watcher);
    auto ended = [weak = weak_from_this(), raw = std::weak_ptr(watcher)] {
      if (const auto self = weak.lock()) self->watchers_.erase(raw.lock());
    };
    const Metadata& metadata = stream->context()->metadata();
    const auto resume = metadata.find("swarm-resume");
    if (resume != metadata.end() && resume->second == "oldest") {
      return watcher->BeginWithPast(std::move(ended));
    }
    std::optional<Index> from;
    if (request.has_resume_from()) from = Index(request.resume_from().index());
    watcher->Begin(from, std::move(ended));
  }

  void Close() {
    closed_ = true;
    for (const auto& watcher : std::exchange(watchers_, {})) {
      watcher->End({Code::kCancelled,
                    "context canceled\nthis manager is stopping: watch on another manager"});
    }
  }

 private:
  const WatchSource source_;
  const WatchLimits limits_;
  std::set<std::shared_ptr<Watcher>> watchers_;
  bool closed_ = false;
};

Result<std::unique_ptr<WatchApi>> WatchApi::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>(kStoreRole));
  return std::make_unique<WatchApi>(context.router(), *store,
                                    static_cast<Consensus*>(context.Find(kConsensusRole)),
                                    context.runtime());
}

WatchApi::WatchApi(Router& router, Store& store, Consensus* consensus, Runtime& runtime,
                   WatchLimits limits)
    : router_(router),
      loop_(runtime.NewLoop("control-watch", LoopKind::kShared)),
      clients_(std::make_shared<Clients>(store, consensus, loop_, limits)) {}

WatchApi::~WatchApi() { loop_->Stop(); }

void WatchApi::Start(Function<void(Status)> done) noexcept {
  auto registration = RegisterMethod(
      router_, pb::Watch::kWatch,
      Bind(loop_, std::weak_ptr(clients_),
           [clients = clients_.get()](const ServerStreamPtr& stream,
                                      const std::shared_ptr<const pb::WatchRequest>& request) {
             clients->Add(stream, *request);
           }));
  if (!registration.ok()) return done(registration.status());
  registration_ = std::move(*registration);
  done(Status::Ok());
}

void WatchApi::Stop(Function<void()> done) noexcept {
  registration_.reset();
  loop_->Post([clients = clients_, done = std::move(done)]() mutable {
    clients->Close();
    done();
  });
}

}  // namespace swarm::controlapi
