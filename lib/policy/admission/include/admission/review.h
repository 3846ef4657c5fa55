// Lets a write depend on admission servers, although a transaction must wait for nobody.
//
// The transaction calls Check. If an answer is missing, Check fails and the review is `open`. The
// writer then calls Ask, and runs the transaction again. An answer counts only for the very change
// that it was about, and the transaction reads the list of servers itself. So what is stored is
// what all servers of that moment have admitted.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admission/client.h"

namespace swarm::admission {

// Of one request, which may have several changes, one after the other.
// Threading: one user at a time.
class Review : public std::enable_shared_from_this<Review> {
 public:
  // With a null `client`, every server fails.
  Review(Client* client, User user, bool dry_run)
      : client_(client), user_(std::move(user)), dry_run_(dry_run) {}

  // `stored` is null for a new service.
  Status Check(std::string_view operation, const pb::ServiceSpec& spec,
               const pb::ServiceSpec* stored, const Reader& store);
  bool open() const { return !unasked_.empty(); }
  // Asks the servers, all at once. Needs `open`, and a review that a shared_ptr owns. `done` runs
  // on any thread.
  void Ask(Function<void()> done);
  // Adds a warning of the writer itself, after Check.
  void Warn(std::string text) { warnings_.push_back(std::move(text)); }
  // Those of the last Check.
  std::vector<std::string> TakeWarnings() { return std::exchange(warnings_, {}); }

 private:
  void SetQuestion(std::string_view operation, const pb::ServiceSpec& spec,
                   const pb::ServiceSpec* stored, const Reader& store);

  Client* const client_;
  const User user_;
  const bool dry_run_;
  std::shared_ptr<const Question> question_;
  std::map<std::string, Answer> answers_;  // by the server's key
  std::vector<Server> unasked_;
  int rounds_ = 0;  // of Ask, since a Check last had all answers
  std::vector<std::string> warnings_;
};

}  // namespace swarm::admission
