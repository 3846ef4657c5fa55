// The role through which the writers of services reach admission servers. Use it through the class
// Review (review.h).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "admission/servers.h"
#include "swarm/function.h"

namespace swarm::admission {

struct User {
  std::string kind;  // as in the audit log: "socket", "grant", "automation" ...
  std::string name = {};
  std::string role = {};
};

// A change that a server is asked to admit. The specs still contain their secret values.
struct Question {
  std::string operation;  // "create", "update" or "rollback"
  bool dry_run = false;
  User user;
  pb::ServiceSpec spec;
  std::optional<pb::ServiceSpec> stored = {};
  std::map<std::string, std::string> network_names = {};  // by ID
};

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
// Returns the networks of the service's tasks. Old clients set them on the service instead.
inline const auto& NetworksOf(const pb::ServiceSpec& spec) {
  return spec.task().networks().empty() ? spec.networks() : spec.task().networks();
}
#pragma GCC diagnostic pop

struct Answer {
  // PermissionDenied if the server refuses, and Aborted if the server was removed. Any error here
  // rejects the change, whatever the server's failure policy is.
  Status verdict = {};
  // If not empty, the reason why the server has given no valid answer.
  std::string failure = {};
  std::vector<std::string> warnings = {};
  // True if the server did not answer at all, so that the failure is unrelated to this change.
  bool silent = false;
};

// plugins/admission-http provides this role in the scope kManager. It may be absent, so do not
// require it.
// Threading: [any]. No function blocks.
class Client {
 public:
  static constexpr const char* kRole = "swarmd.admission-client/1";

  virtual ~Client() = default;
  // Calls `done` within the server's timeout, on any thread.
  virtual void Ask(Server server, std::shared_ptr<const Question> question,
                   Function<void(Answer)> done) noexcept = 0;
  // Cancels all current and future questions. Call it when the manager stops.
  virtual void Close() noexcept = 0;
};

}  // namespace swarm::admission
