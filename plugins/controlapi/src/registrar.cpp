#include "registrar.h"

namespace swarm::controlapi {
namespace {

// Errors quote what was sent, but gRPC clients accept only 8 KiB of headers, and escape most bytes
// that are no ASCII in three. The cause is at the start of a text, and the advice at its end.
Status Shortened(const Status& error) {
  constexpr std::size_t kKept = 1000;
  const std::string& text = error.message();
  if (text.size() <= 2 * kKept) return error;
  return {error.code(),
          text::Repaired(text.substr(0, kKept) + " ... " + text.substr(text.size() - kKept))};
}

}  // namespace

UnaryReply Registrar::Checked(const std::shared_ptr<Backend>& backend,
                              const std::shared_ptr<Gate>& gate, UnaryReply reply) {
  auto shared_pass = std::make_shared<Gate::Pass>(Gate::Enter(gate));
  return [backend, pass = std::move(shared_pass),
          reply = std::move(reply)](Result<Payload> result) mutable {
    if (result.ok() || result.status().code() == Code::kUnavailable) {
      return reply(std::move(result));
    }
    backend->WhenCurrent([pass, refusal = Shortened(result.status()),
                          reply = std::move(reply)](Status current) mutable {
      reply(current.ok() ? std::move(refusal) : std::move(current));
    });
  };
}

void Registrar::Add(std::string_view method, std::shared_ptr<UnaryHandler> handler) {
  std::string name(method);
  if (!method.starts_with('/')) name = "/docker.swarmkit.v1.Control/" + name;
  Keep(name, router_.Register(name, std::move(handler)));
}

void Registrar::Keep(std::string_view method, Result<std::unique_ptr<Registration>> registration) {
  if (registration.ok()) {
    registrations_.push_back(std::move(*registration));
  } else if (failure_.ok()) {
    failure_ = registration.status().WithContext("registering " + std::string(method));
  }
}

Result<std::vector<std::unique_ptr<Registration>>> Registrar::Done() && {
  if (!failure_.ok()) return failure_;
  return std::move(registrations_);
}

}  // namespace swarm::controlapi
