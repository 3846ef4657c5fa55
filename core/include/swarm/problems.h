// How a plugin says that something is wrong. A problem reaches the chat, the web view, the metrics
// and `swarmctl status`. It is found in the store, so every leader finds the same:
//
//   Result<std::unique_ptr<Instance>> CreateCheck(InstanceContext&) {
//     return DeclareProblems([](const View& view, WallTime now, std::vector<Problem>* out) { ...
//     });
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
  kOutage,    // an application does not serve
};

// It reads "SUBJECT NAME SUMMARY: DETAIL". Viewers see it, so it has no secret. What users or other
// programs wrote belongs into `name` and `detail`, which a chat shows without markup.
struct Problem {
  // "KIND/ID/WHAT", such as "domain/shop.test/order". It stays the same while the problem lasts.
  std::string key;
  std::string subject;  // "Domain"
  std::string name;     // "shop.test", or empty
  std::string summary;  // "gets no new certificate"
  std::string detail = {};
  // "has recovered". If it is empty, the end is not told, and the key must not be used again.
  std::string recovery = {};
  Duration notify_after = {};  // the chat is told once it has lasted so long
  bool urgent = false;         // it concerns all stacks, and comes first among its severity
  std::string stack = {};      // a grant that is limited to stacks sees only their problems
  Severity severity = Severity::kWarning;
  WallTime since = {};       // zero: not known
  std::string command = {};  // what to type next. Empty: the first `swarmctl ...` in `summary`
  std::string run_on = {};   // the ID of the node on whose machine `command` must be typed
};

// Returns a Problem::key. `kind` and `what` together name the kind of problem.
inline std::string ProblemKey(std::string_view kind, std::string_view id, std::string_view what) {
  return std::string(kind).append("/").append(id).append("/").append(what);
}

class ProblemCheck {
 public:
  static constexpr const char* kRole = "problem-check/1";

  virtual ~ProblemCheck() = default;
  // Adds what is wrong now. Called on the leader every few seconds, one call at a time, on a loop
  // that is not the plugin's. It must be quick: after two seconds, the problem is that the check
  // does not answer.
  virtual void Check(const View& view, WallTime now, std::vector<Problem>* out) noexcept = 0;
};

using CheckFn = Function<void(const View& view, WallTime now, std::vector<Problem>* out)>;

// Returns a provider of the role that calls each of the functions.
template <class... Fn>
Result<std::unique_ptr<Instance>> DeclareProblems(Fn... checks) {
  struct Declared final : Provides<ProblemCheck> {
    void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
    void Stop(Function<void()> done) noexcept override { done(); }
    void Check(const View& view, WallTime now, std::vector<Problem>* out) noexcept override {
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
  // "KIND/ID" of the objects that are neither well nor unwell now, such as a service that starts.
  std::set<std::string, std::less<>> undecided;
  // The managers differ, so an earlier leader may have had checks that this one lacks.
  bool may_lack_checks = false;
  // What nobody has examined, such as "the network paths from e1, which is a Docker Engine".
  std::vector<std::string> unchecked = {};
};

// For plugins that show problems. The plugin controlapi provides it in the scope kManager.
// Threading: [any].
class Problems {
 public:
  static constexpr const char* kRole = "problems/1";

  virtual ~Problems() = default;
  // Those of services, nodes and all checks. `done` runs on any thread, so wrap it with Bind.
  virtual void List(Function<void(ProblemList)> done) noexcept = 0;
};

}  // namespace swarm
