#include "admission/review.h"

#include <atomic>

#include "base/canonical_bytes.h"
#include "swarm/store_errors.h"

namespace swarm::admission {
namespace {

// Limits how often the servers are asked for one change, because other clients may keep changing
// the service meanwhile.
constexpr int kMostRounds = 3;

bool IsAbout(const Question& question, std::string_view operation, const pb::ServiceSpec& spec,
             const pb::ServiceSpec* stored) {
  const auto same = [](const pb::ServiceSpec& a, const pb::ServiceSpec& b) {
    return base::CanonicalBytes(a) == base::CanonicalBytes(b);
  };
  return question.operation == operation && same(question.spec, spec) &&
         question.stored.has_value() == (stored != nullptr) &&
         (stored == nullptr || same(*question.stored, *stored));
}

void AddNetworkNames(const pb::ServiceSpec& spec, const Reader& store, Question* question) {
  for (const pb::NetworkAttachmentConfig& attachment : NetworksOf(spec)) {
    if (const auto network = store.Get<pb::Network>(attachment.target())) {
      question->network_names[attachment.target()] = network->spec().annotations().name();
    }
  }
}

}  // namespace

void Review::SetQuestion(std::string_view operation, const pb::ServiceSpec& spec,
                         const pb::ServiceSpec* stored, const Reader& store) {
  if (question_ && IsAbout(*question_, operation, spec, stored)) return;
  Question question{std::string(operation), dry_run_, user_, spec};
  AddNetworkNames(spec, store, &question);
  if (stored != nullptr) {
    question.stored = *stored;
    AddNetworkNames(*stored, store, &question);
  }
  question_ = std::make_shared<const Question>(std::move(question));
  // Forget the answers about the previous change, except those of servers that did not answer at
  // all. The validation of a large stack then waits for a dead server only once.
  std::erase_if(answers_, [](const auto& entry) { return !entry.second.silent; });
}

Status Review::Check(std::string_view operation, const pb::ServiceSpec& spec,
                     const pb::ServiceSpec* stored, const Reader& store) {
  unasked_.clear();
  warnings_.clear();
  const std::vector<Server> servers = StoredServers(store);
  if (servers.empty()) return Status::Ok();
  SetQuestion(operation, spec, stored, store);
  for (const Server& server : servers) {
    if (client_ == nullptr) answers_[server.key].failure = kLeaderDoesNotAsk;
    if (!answers_.contains(server.key)) unasked_.push_back(server);
  }
  if (open() && rounds_ < kMostRounds) return {Code::kAborted, "admission servers must be asked"};
  rounds_ = 0;
  if (!std::exchange(unasked_, {}).empty()) {
    return store_errors::Make(store_errors::kSequenceConflict);
  }
  for (const Server& server : servers) {
    const Answer& answer = answers_.at(server.key);
    // Aborted means that the server was removed. A dry run skips that server: it reads the store as
    // it was at its start, so it would keep finding the server.
    if (dry_run_ && answer.verdict.code() == Code::kAborted) continue;
    SWARM_RETURN_IF_ERROR(answer.verdict);
    if (!answer.failure.empty()) {
      SWARM_RETURN_IF_ERROR(
          OnFailure(server, spec.annotations().name(), answer.failure, &warnings_));
    }
    warnings_.insert(warnings_.end(), answer.warnings.begin(), answer.warnings.end());
  }
  return Status::Ok();
}

void Review::Ask(Function<void()> done) {
  struct Round {
    std::atomic<std::size_t> missing;
    Function<void()> done;
  };
  ++rounds_;
  std::vector<Server> servers = std::exchange(unasked_, {});
  const auto round = std::make_shared<Round>();
  round->missing = servers.size();
  round->done = std::move(done);
  // Create all entries first. Each callback then writes only its own entry, and needs no lock.
  for (const Server& server : servers) answers_[server.key];
  const auto self = shared_from_this();
  for (Server& server : servers) {
    Answer* entry = &answers_.at(server.key);
    client_->Ask(std::move(server), question_, [self, round, entry](Answer answer) {
      *entry = std::move(answer);
      if (--round->missing == 0) round->done();
    });
  }
}

}  // namespace swarm::admission
