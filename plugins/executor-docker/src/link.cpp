#include "link.h"

#include <utility>

namespace swarm::executor_docker {
namespace {

// What a call's callbacks reach, as long as somebody holds the call.
struct Target {
  Function<void()> started;
  Function<void(nlohmann::json)> object;
  Function<void(engine::Reply)> done;
};

class Held final : public LinkCall {
 public:
  explicit Held(std::shared_ptr<Target> target) : target_(std::move(target)) {}
  void Set(engine::CallHandle call) { call_ = std::move(call); }
  void ResumeUpload() override { call_->ResumeUpload(); }

 private:
  std::shared_ptr<Target> target_;
  engine::CallHandle call_;
};

Function<void(engine::Reply)> Done(Loop& loop, const std::shared_ptr<Target>& target) {
  return [&loop, weak = std::weak_ptr(target)](engine::Reply reply) {
    loop.Post([weak, reply = std::move(reply)]() mutable {
      if (auto target = weak.lock()) target->done(std::move(reply));
    });
  };
}

}  // namespace

LinkCallPtr Link::Send(engine::Request request, Function<void(engine::Reply)> done) {
  auto target = std::make_shared<Target>();
  target->done = std::move(done);
  auto held = std::make_unique<Held>(target);
  held->Set(client_.Send(std::move(request), Done(loop(), target)));
  return held;
}

Async<engine::Reply> Link::Ask(engine::Request request) {
  const Future<engine::Reply> answered;
  const LinkCallPtr call = Send(std::move(request), answered.Callback());
  co_return co_await answered;
}

LinkCallPtr Link::StreamJson(engine::Request request, Function<void()> started,
                             Function<void(nlohmann::json)> object,
                             Function<void(engine::Reply)> done) {
  auto target = std::make_shared<Target>();
  target->started = std::move(started);
  target->object = std::move(object);
  target->done = std::move(done);
  auto held = std::make_unique<Held>(target);
  engine::JsonStream stream;
  stream.started = [&loop = *scope_.loop(), weak = std::weak_ptr(target)] {
    loop.Post([weak] {
      if (auto target = weak.lock(); target && target->started) target->started();
    });
  };
  stream.object = [&loop = *scope_.loop(), weak = std::weak_ptr(target)](nlohmann::json& object) {
    loop.Post([weak, object = std::move(object)]() mutable {
      if (auto target = weak.lock()) target->object(std::move(object));
    });
  };
  stream.done = Done(loop(), target);
  held->Set(client_.Stream(std::move(request), std::move(stream)));
  return held;
}

}  // namespace swarm::executor_docker
