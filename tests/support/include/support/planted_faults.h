// Plants one fault in a plugin that serves RPC methods, to show that a conformance suite notices
// it. The suite runs again in a child process, with the fault in the variable SWARM_PLANTED_FAULT.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>

#include "fakes/manager.h"
#include "support/process.h"

namespace swarm::test {

// A fault is a kind, a space and the end of a method's name, as in "skip /RemoveService":
//
//   skip      answers OK, and does nothing
//   swallow   answers OK in place of an error
//   blank     passes an empty request to the handler
//   mute      sends only the first message of a stream
class FaultyRouter final : public Router {
 public:
  FaultyRouter(Router& router, const std::string& fault)
      : router_(router),
        kind_(fault.substr(0, fault.find(' '))),
        method_(fault.substr(fault.find(' ') + 1)) {}

  Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<UnaryHandler> handler) noexcept override {
    if (method.ends_with(method_)) handler = std::make_shared<Unary>(handler, kind_);
    return router_.Register(method, std::move(handler));
  }
  Result<std::unique_ptr<Registration>> Register(
      std::string_view method, std::shared_ptr<StreamHandler> handler) noexcept override {
    if (method.ends_with(method_)) handler = std::make_shared<Muting>(handler);
    return router_.Register(method, std::move(handler));
  }

 private:
  struct Unary final : UnaryHandler {
    Unary(std::shared_ptr<UnaryHandler> handler, std::string fault)
        : inner(std::move(handler)), kind(std::move(fault)) {}
    void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
      if (kind == "skip") return reply(Payload());
      if (kind == "blank") return inner->Handle(std::move(context), Payload(), std::move(reply));
      inner->Handle(std::move(context), std::move(request),
                    [reply = std::move(reply)](const Result<Payload>& answer) mutable {
                      reply(answer.ok() ? *answer : Payload());
                    });
    }
    const std::shared_ptr<UnaryHandler> inner;
    const std::string kind;
  };
  struct Muted final : ServerStream {
    explicit Muted(ServerStreamPtr stream) : inner(std::move(stream)) {}
    const CallContextPtr& context() const noexcept override { return inner->context(); }
    void Read(Function<void(std::optional<Payload>)> done) noexcept override {
      inner->Read(std::move(done));
    }
    void Send(Payload message, Function<void(bool)> done) noexcept override {
      if (!std::exchange(sent, true)) inner->Send(std::move(message), std::move(done));
    }
    void Finish(Status status) noexcept override { inner->Finish(std::move(status)); }
    const ServerStreamPtr inner;
    bool sent = false;
  };
  struct Muting final : StreamHandler {
    explicit Muting(std::shared_ptr<StreamHandler> handler) : inner(std::move(handler)) {}
    void Open(ServerStreamPtr stream) noexcept override {
      inner->Open(std::make_shared<Muted>(std::move(stream)));
    }
    const std::shared_ptr<StreamHandler> inner;
  };

  Router& router_;
  const std::string kind_;
  const std::string method_;
};

// Returns the plugin with the fault in SWARM_PLANTED_FAULT, or unchanged if that is not set.
inline fakes::PluginUnderTest WithPlantedFault(fakes::PluginUnderTest plugin) {
  const char* fault = std::getenv("SWARM_PLANTED_FAULT");
  if (fault == nullptr) return plugin;
  plugin.prepare = [fault](fakes::FakeContext& context) {
    // Cases run one after another, and each has one manager.
    static std::unique_ptr<FaultyRouter> router;
    router = std::make_unique<FaultyRouter>(*context.router_part, fault);
    context.router_part = router.get();
  };
  return plugin;
}

// Whether the case `name` of this test program fails with the fault.
inline testing::AssertionResult Notices(const std::string& name, const std::string& fault) {
  const Finished run = Execute({std::filesystem::read_symlink("/proc/self/exe"),
                                "--gtest_filter=" + name, "--gtest_output="},
                               {{"SWARM_PLANTED_FAULT", fault}});
  if (run.out.find("[  FAILED  ] " + name) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << run.out << run.err;
}

}  // namespace swarm::test
