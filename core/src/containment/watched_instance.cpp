#include "containment/watched_instance.h"

#include <atomic>
#include <utility>

#include "runtime/loop_owner.h"

namespace swarm::containment {
namespace {

std::atomic<const char*> plugin_in_step = nullptr;
std::atomic<std::uint64_t> steps_begun = 0;

class Step {
 public:
  explicit Step(const char* plugin) : owner_(plugin) {
    ++steps_begun;
    plugin_in_step = plugin;
  }
  ~Step() { plugin_in_step = nullptr; }

 private:
  const runtime::LoopOwner owner_;
};

class WatchedInstance final : public Instance {
 public:
  WatchedInstance(const char* plugin, std::unique_ptr<Instance> instance)
      : plugin_(plugin), instance_(std::move(instance)) {}
  ~WatchedInstance() override {
    const Step step(plugin_);
    instance_.reset();
  }

  void* role() noexcept override { return instance_->role(); }
  void Start(Function<void(Status)> done) noexcept override {
    const Step step(plugin_);
    instance_->Start(std::move(done));
  }
  void Stop(Function<void()> done) noexcept override {
    const Step step(plugin_);
    instance_->Stop(std::move(done));
  }

 private:
  const char* const plugin_;
  std::unique_ptr<Instance> instance_;
};

}  // namespace

Result<std::unique_ptr<Instance>> CreateWatched(
    const char* plugin, absl::FunctionRef<Result<std::unique_ptr<Instance>>()> create) {
  const Step step(plugin);
  auto made = create();
  if (made.ok() && *made) *made = std::make_unique<WatchedInstance>(plugin, std::move(*made));
  return made;
}

PluginStep PresentStep() { return {plugin_in_step, steps_begun}; }

}  // namespace swarm::containment
