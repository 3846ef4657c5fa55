// Puts the methods' implementations into the router.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backend.h"
#include "gate.h"
#include "request_limits.h"
#include "swarm/rpc.h"
#include "swarm/rpc_typed.h"
#include "text/utf8.h"

namespace swarm::controlapi {

// Threading: [main].
class Registrar {
 public:
  Registrar(Router& router, std::shared_ptr<Backend> backend, std::shared_ptr<Gate> gate)
      : router_(router), backend_(std::move(backend)), gate_(std::move(gate)) {}

  // A method about this manager itself, answered on the calling thread.
  template <class Request, class Response>
  void Here(UnaryMethod<Request, Response> method,
            Result<Payload> (*fn)(const Backend&, const Request&)) {
    Add(method.path,
        MakeUnaryHandler<Request>(
            [fn, backend = backend_, gate = gate_](
                CallContextPtr, std::shared_ptr<const Request> request, UnaryReply reply) {
              const Gate::Pass pass = Gate::Enter(gate);
              if (!pass) return reply(Stopping());
              reply(fn(*backend, *request));
            }));
  }

  // A method answered from the store. Never with what a later leader has changed already.
  template <class Request, class Response>
  void Read(UnaryMethod<Request, Response> method,
            Result<Payload> (*fn)(const Backend&, const Request&)) {
    ReadWith(method, [fn](const Backend& backend, const CallContextPtr&, const auto& request,
                          UnaryReply reply) { reply(fn(backend, *request)); });
  }
  // The same for an answer that takes a while. `fn` may use the backend until it has replied.
  template <class Request, class Response>
  void Read(UnaryMethod<Request, Response> method,
            void (*fn)(const Backend&, std::shared_ptr<const Request>, UnaryReply)) {
    ReadWith(method, [fn](const Backend& backend, const CallContextPtr&, auto request,
                          UnaryReply reply) { fn(backend, std::move(request), std::move(reply)); });
  }
  // The same for an answer that depends on the call, which may be null.
  template <class Request, class Response>
  void Read(UnaryMethod<Request, Response> method,
            void (*fn)(const Backend&, const CallContextPtr&, std::shared_ptr<const Request>,
                       UnaryReply)) {
    ReadWith(method, fn);
  }
  // The same for an answer of many messages. `fn` may use the backend until it returns.
  template <class Request, class Response>
  void ReadInParts(ServerStreamMethod<Request, Response> method,
                   void (*fn)(const Backend&, std::shared_ptr<const Request>, ServerStreamPtr)) {
    const auto open = [fn, backend = backend_, gate = gate_](
                          ServerStreamPtr stream, std::shared_ptr<const Request> request) {
      Gate::Pass pass = Gate::Enter(gate);
      if (!pass) return stream->Finish(Stopping());
      if (Status bad = CheckFiltersNotBlank(request->filters()); !bad.ok())
        return stream->Finish(bad);
      backend->WhenCurrent([fn, backend, pass = std::move(pass), request = std::move(request),
                            stream = std::move(stream)](Status current) mutable {
        if (!current.ok()) return stream->Finish(std::move(current));
        fn(*backend, std::move(request), std::move(stream));
      });
    };
    Keep(method.path, RegisterMethod(router_, method, open));
  }

  // A method that writes.
  template <class Request, class Response>
  void Write(UnaryMethod<Request, Response> method,
             void (*fn)(Call, std::shared_ptr<const Request>)) {
    Add(method.path,
        MakeUnaryHandler<Request>(
            [fn, backend = backend_, gate = gate_](
                CallContextPtr context, std::shared_ptr<const Request> request, UnaryReply reply) {
              Gate::Pass pass = Gate::Enter(gate);
              if (!pass) return reply(Stopping());
              if (Status limits = CheckFieldLimits(*request, NameIn(*request)); !limits.ok()) {
                return reply(limits);
              }
              fn(Call{backend, std::move(pass), Checked(backend, gate, std::move(reply)),
                      std::move(context)},
                 std::move(request));
            }));
  }

  // What was registered, or the first error.
  Result<std::vector<std::unique_ptr<Registration>>> Done() &&;

  // The name of the object, if the request has one.
  template <class Request>
  static std::string_view NameIn(const Request& request) {
    if constexpr (requires { request.spec(); }) return request.spec().annotations().name();
    return {};
  }

 private:
  static Status Stopping() {
    return {Code::kUnavailable, "the control API of this manager is stopping",
            Cause::kNotServedNow};
  }
  // What was written is agreed on; why something was not may be old knowledge, so that a refusal is
  // only passed on once it is sure that nobody else leads.
  static UnaryReply Checked(const std::shared_ptr<Backend>& backend,
                            const std::shared_ptr<Gate>& gate, UnaryReply reply);
  template <class Request, class Response, class Fn>
  void ReadWith(UnaryMethod<Request, Response> method, Fn fn) {
    Add(method.path,
        MakeUnaryHandler<Request>([fn, backend = backend_, gate = gate_](
                                      CallContextPtr call, std::shared_ptr<const Request> request,
                                      UnaryReply reply) {
          Gate::Pass pass = Gate::Enter(gate);
          if (!pass) return reply(Stopping());
          if constexpr (requires { request->filters(); }) {
            if (Status bad = CheckFiltersNotBlank(request->filters()); !bad.ok()) return reply(bad);
          }
          backend->WhenCurrent([fn, backend, pass = std::move(pass), call = std::move(call),
                                request = std::move(request),
                                reply = std::move(reply)](Status current) mutable {
            if (!current.ok()) return reply(std::move(current));
            fn(*backend, call, std::move(request),
               [pass = std::move(pass), reply = std::move(reply)](Result<Payload> answer) mutable {
                 reply(std::move(answer));
               });
          });
        }));
  }
  void Add(std::string_view method, std::shared_ptr<UnaryHandler> handler);
  void Keep(std::string_view method, Result<std::unique_ptr<Registration>> registration);

  Router& router_;
  const std::shared_ptr<Backend> backend_;
  const std::shared_ptr<Gate> gate_;
  std::vector<std::unique_ptr<Registration>> registrations_;
  Status failure_;
};

// The methods by object, each in a file of its own.
void RegisterNodes(Registrar& registrar);
void RegisterTasks(Registrar& registrar);
void RegisterServices(Registrar& registrar);
void RegisterLifecycle(Registrar& registrar);
void RegisterClusters(Registrar& registrar);
void RegisterNetworks(Registrar& registrar);
void RegisterSecrets(Registrar& registrar);
void RegisterConfigs(Registrar& registrar);
void RegisterExtensions(Registrar& registrar);
void RegisterResources(Registrar& registrar);
void RegisterVolumes(Registrar& registrar);
void RegisterDeployments(Registrar& registrar);
void RegisterHealth(Registrar& registrar);

}  // namespace swarm::controlapi
