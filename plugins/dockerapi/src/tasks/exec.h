// `docker exec` in tasks. Docker's clients create an exec instance, start it, and inspect it
// afterwards.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "api.h"

namespace swarm::dockerapi {

struct ExecInstance;

// The exec instances that were created at this node. Threading: [loop].
class Execs {
 public:
  explicit Execs(Runtime& runtime) : random_(runtime.NewRandom()) {}

  // Adds the instance and returns its ID. May evict the caller's oldest instance that is not
  // running. Fails with ResourceExhausted if too many are running.
  Result<std::string> Add(const access::Caller& owner, std::shared_ptr<ExecInstance> exec,
                          SteadyTime now);
  bool Has(const std::string& id) const { return all_.contains(id); }
  // Fails with NotFound if the instance is unknown or belongs to another caller.
  Result<std::shared_ptr<ExecInstance>> Find(const access::Caller& owner,
                                             const std::string& id) const;

 private:
  const std::unique_ptr<Random> random_;
  std::map<std::string, std::shared_ptr<ExecInstance>> all_;
};

AsyncResponse CreateExec(Api& api, const Call& call);
AsyncResponse StartExec(Api& api, const Call& call);
AsyncResponse ResizeExec(Api& api, const Call& call);
AsyncResponse InspectExec(Api& api, const Call& call);

}  // namespace swarm::dockerapi
