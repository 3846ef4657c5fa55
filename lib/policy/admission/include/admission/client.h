// The role through which the writers of services reach admission servers. Use it through Review.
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

// The specifications still have their secret values.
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
// Those that its tasks get. Old clients name them at the service.
inline const auto& NetworksOf(const pb::ServiceSpec& spec) {
  return spec.task().networks().empty() ? spec.networks() : spec.task().networks();
}
#pragma GCC diagnostic pop

struct Answer {
  // PermissionDenied if the server refuses, and Aborted if it was removed. Other errors count
  // whatever a failure means.
  Status verdict = {};
  // If not empty: why the server has given no valid answer.
  std::string failure = {};
  std::vector<std::string> warnings = {};
  // The failure is that no answer has come, so it says nothing about this change.
  bool silent = false;
};

// plugins/admission-http provides it in the scope kManager. It may be absent, so do not require it.
// Threading: [any]. No function blocks.
class Client {
 public:
  static constexpr const char* kRole = "swarmd.admission-client/1";

  virtual ~Client() = default;
  // Calls `done` within the server's timeout, on any thread.
  virtual void Ask(Server server, std::shared_ptr<const Question> question,
                   Function<void(Answer)> done) noexcept = 0;
  // Ends all questions, now and in future, because the manager stops.
  virtual void Close() noexcept = 0;
};

}  // namespace swarm::admission
