// Lets a plugin report problems. A problem appears in chat notifications, the web view, the metrics
// and `swarmctl status`. A check derives its problems from the store, so every leader finds the
// same problems:
//
//   Result<std::unique_ptr<Instance>> CreateCheck(InstanceContext&) {
//     return DeclareProblems(
//         [](const View& view, WallTime now, std::vector<Problem>* out) { ... });
//   }
//   ... {ProblemCheck::kRole, Scope::kNode, "", "", &CreateCheck} ...
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/provides.h"
#include "swarm/store.h"

namespace swarm {

enum class Severity : unsigned char {
  kWarning,   // nothing fails yet
  kDegraded,  // something fails, but users may not notice
  kOutage,    // an application is down
};

// A problem is shown as "SUBJECT NAME SUMMARY: DETAIL". Users with the role viewer can see it, so
// it must contain no secret. Put text from users or other programs only into `name` and `detail`,
// which a chat shows without interpreting markup.
struct Problem {
  // "KIND/ID/WHAT", such as "domain/shop.test/order". It stays the same while the problem lasts.
  std::string key;
  std::string subject;  // "Domain"
  std::string name;     // "shop.test", or empty
  std::string summary;  // "gets no new certificate"
  std::string detail = {};
  // The text for the problem's end, such as "has recovered". If empty, no notification is sent when
  // the problem ends, and the key must not be used again.
  std::string recovery = {};
  Duration notify_after = {};  // the chat is notified once the problem has lasted this long
  // If true, the problem concerns all stacks, and is listed first among those of its severity.
  bool urgent = false;
  std::string stack = {};  // a grant that is limited to stacks sees only their problems
  Severity severity = Severity::kWarning;
  WallTime since = {};  // zero if unknown
  // The command that the user should run next. If empty, the first `swarmctl ...` in `summary` is
  // used.
  std::string command = {};
  std::string run_on = {};  // the ID of the node on whose machine `command` must be typed
};

// Returns a Problem::key. `kind` and `what` together name the kind of problem.
inline std::string ProblemKey(std::string_view kind, std::string_view id, std::string_view what) {
  return std::string(kind).append("/").append(id).append("/").append(what);
}

class ProblemCheck {
 public:
  static constexpr const char* kRole = "problem-check/1";

  virtual ~ProblemCheck() = default;
  // Appends the current problems to `out`. Called on the leader every few seconds, one call at a
  // time, and not on the plugin's loop. It must be quick: a check that takes more than two seconds
  // is itself reported as a problem.
  virtual void Check(const View& view, WallTime now, std::vector<Problem>* out) = 0;
};

using CheckFn = Function<void(const View& view, WallTime now, std::vector<Problem>* out)>;

// Returns a provider of the role that calls each of the functions.
template <class... Fn>
Result<std::unique_ptr<Instance>> DeclareProblems(Fn... checks) {
  struct Declared final : Provides<ProblemCheck> {
    void Start(Function<void(Status)> done) override { done(Status::Ok()); }
    void Stop(Function<void()> done) override { done(); }
    void Check(const View& view, WallTime now, std::vector<Problem>* out) override {
      for (CheckFn& check : all) check(view, now, out);
    }
    std::vector<CheckFn> all;
  };
  auto declared = std::make_unique<Declared>();
  (declared->all.emplace_back(std::move(checks)), ...);
  return std::unique_ptr<Instance>(std::move(declared));
}

struct ProblemList {
  std::vector<Problem> problems;
  // The "KIND/ID" of each object whose health is not known yet, such as a service that is starting.
  std::set<std::string, std::less<>> undecided;
  // True if some checks may not have run, because the managers differ or a plugin does not answer.
  // A problem that is missing from the list may then still exist.
  bool may_lack_checks = false;
  // The things that no check has examined, such as "the network paths from e1, which is a Docker
  // Engine".
  std::vector<std::string> unchecked = {};
};

// Lists the problems, for plugins that display them. The plugin controlapi provides this role in
// the scope kManager.
// Threading: [any].
class Problems {
 public:
  static constexpr const char* kRole = "problems/1";

  virtual ~Problems() = default;
  // Lists the problems of services, of nodes and of all checks. `done` runs on any thread, so wrap
  // it with Bind.
  virtual void List(Function<void(ProblemList)> done) noexcept = 0;
};

}  // namespace swarm
