#include "swarm/component.h"

#include <utility>

namespace swarm {
namespace {

using MakeLogic = Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)>;

class Component final : public Instance {
 public:
  Component(InstanceContext& host, Store& store, ComponentOptions options, MakeLogic make)
      : host_(host), store_(store), options_(std::move(options)), make_(std::move(make)) {}
  ~Component() override {
    Stop([] {});
  }

  void* role() noexcept override { return nullptr; }

  void Start(Function<void(Status)> done) override {
    auto writer = store_.CurrentWriter();
    if (!writer.ok()) return done(writer.status());
    context_ = std::make_unique<ComponentContext>(host_, store_, *std::move(writer), options_.name);
    started_ = std::move(done);
    context_->loop().Post([this] { Begin(); });
  }

  void Stop(Function<void()> done) override {
    if (context_) {
      context_->loop().Stop();
      subscription_.reset();
      logic_.reset();
      context_.reset();
      // The component was stopped before Begin ran.
      if (started_) std::exchange(started_, nullptr)({Code::kCancelled, "stopped"});
    }
    done();
  }

 private:
  void Begin() {
    logic_ = make_(*context_);
    auto [view, subscription] =
        store_.ReadAndWatch({options_.tables}, context_->loop(),
                            [this](const CommitPtr& commit) { logic_->OnCommit(*commit); });
    subscription_ = std::move(subscription);
    logic_->Begin(view);
    std::exchange(started_, nullptr)(Status::Ok());
  }

  InstanceContext& host_;
  Store& store_;
  const ComponentOptions options_;
  MakeLogic make_;
  std::unique_ptr<ComponentContext> context_;  // null unless started
  Function<void(Status)> started_;             // null once it has been called
  std::unique_ptr<ComponentLogic> logic_;
  std::unique_ptr<Subscription> subscription_;
};

}  // namespace

ComponentContext::ComponentContext(InstanceContext& host, Store& store, WriterPtr writer,
                                   std::string_view name)
    : host_(host),
      store_(store),
      writer_(std::move(writer)),
      loop_(host.runtime().NewLoop(name, LoopKind::kShared)),
      random_(host.runtime().NewRandom()) {}

void ComponentContext::Update(TransactionFn fn, Function<void(Status)> done) {
  writer_->Update(std::move(fn),
                  Bind([done = std::move(done)](const Result<Index>& result) mutable {
                    done(result.status());
                  }));
}

void ComponentContext::Batch(BatchStep step, Function<void(Status)> done) {
  writer_->Batch(std::move(step),
                 Bind([done = std::move(done)](const Result<Index>& result) mutable {
                   done(result.status());
                 }));
}

ComponentLogic::~ComponentLogic() = default;

Result<std::unique_ptr<Instance>> MakeComponent(InstanceContext& host, ComponentOptions options,
                                                MakeLogic make) {
  SWARM_ASSIGN_OR_RETURN(auto* store, host.Require<Store>(kStoreRole));
  return std::unique_ptr<Instance>(
      std::make_unique<Component>(host, *store, std::move(options), std::move(make)));
}

}  // namespace swarm
