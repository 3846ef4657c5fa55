// Authorizes the calls that are made with a grant, and the calls of tasks whose Docker socket has
// the role viewer.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "grant_table.h"
#include "permissions.h"
#include "rules.h"
#include "stream_quota.h"
#include "swarm/call_filter.h"

namespace swarm::access {

class AdmittedStream;

// Checks and the filtering of long answers take time, so they run on `loop`. Calls are dropped once
// the loop has stopped.
// Threading: [any].
class Guard final : public CallFilter, public std::enable_shared_from_this<Guard> {
 public:
  // `own` is a channel to this node. `policy` may be null.
  Guard(std::shared_ptr<Loop> loop, std::shared_ptr<GrantTable> table, std::shared_ptr<Channel> own,
        const privileges::Policy* policy);

  bool Decides() const noexcept override { return true; }
  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override;
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override;

  // [main] Call it after the loop has stopped.
  void Stop();
  const std::shared_ptr<StreamQuota>& streams() const { return streams_; }

 private:
  // The rule that applies to one caller and one method.
  struct Permit {
    Caller caller;
    Rule rule;  // the checks and the filter are null unless they apply to this caller
    std::string method;
  };
  struct Inspection;

  Result<Permit> Admit(const CallContext& context) const;
  Result<std::optional<Payload>> Filter(const Permit& permit, const Payload& answer) const;
  // [loop] Checks a request. `done` runs on the loop, and gets the request to pass on.
  void Inspect(const Permit& permit, Payload request, Function<void(Result<Payload>)> done);
  void Continue(const std::shared_ptr<Inspection>& inspection);
  // [loop] Serializes the writes that have the same key. `turn` works like a lock: the next write
  // runs once all copies of `turn` are destroyed.
  void RunSerialized(const std::string& key, Function<void(std::shared_ptr<void> turn)> write);
  void RunNextWrite(const std::string& key);
  // [loop] Makes a stream count towards its grant's limits. `done` runs on the loop.
  void ApplyStreamLimits(const Permit& permit, const std::shared_ptr<AdmittedStream>& stream,
                         const Payload& first, Function<void(Status)> done);

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<GrantTable> table_;
  std::shared_ptr<Channel> own_channel_;  // [loop]
  const GrantPolicy policy_;
  const GrantPolicy entry_policy_;
  const std::shared_ptr<StreamQuota> streams_ = std::make_shared<StreamQuota>();
  // [loop] A key has an entry while one of its calls is under way.
  std::map<std::string, std::deque<Function<void(std::shared_ptr<void>)>>> waiting_;
};

}  // namespace swarm::access
