#include "backend.h"

#include <span>

namespace swarm::controlapi {
namespace {

// Nobody else can lead a group that has no other member.
bool LeadsAlone(const Consensus& consensus) {
  const std::vector<Member> members = consensus.Members();
  return members.size() == 1 && members.front().self && members.front().leader;
}

}  // namespace

Backend::Backend(Store& store, Consensus* consensus, Runtime& runtime, std::string node_id,
                 Outside* outside, Askers* askers, AdmissionProviders gatekeepers,
                 std::string docker_plugins, std::shared_ptr<task_counts::Monitor> monitor,
                 const service_data::Catalog& data)
    : store_(store),
      consensus_(consensus),
      askers_(askers),
      clock_(runtime.clock()),
      node_id_(std::move(node_id)),
      outside_(outside),
      gatekeepers_(std::move(gatekeepers)),
      docker_plugins_(std::move(docker_plugins)),
      monitor_(monitor ? std::move(monitor) : task_counts::MakeMonitor(store, runtime)),
      data_(data),
      task_lists_(std::make_unique<TaskLists>(runtime)),
      random_(runtime.NewRandom()) {}

void Backend::WhenCurrent(Function<void(Status)> done) const {
  if (consensus_ == nullptr) return done(Status::Ok());
  // Consensus may know that it leads before the store has caught up with it.
  if (auto writer = store_.CurrentWriter(); !writer.ok()) return done(writer.status());
  if (LeadsAlone(*consensus_)) return done(Status::Ok());
  consensus_->ConfirmLeadership([askers = askers_, done = std::move(done)](Status outcome) mutable {
    if (askers == nullptr) return done(std::move(outcome));
    askers->Post([done = std::move(done), outcome = std::move(outcome)]() mutable {
      done(std::move(outcome));
    });
  });
}

void Backend::Aside(Function<void()> fn) const {
  if (askers_ == nullptr) return fn();
  askers_->Post(std::move(fn));
}

void Backend::SetNow(google::protobuf::Timestamp* out) const {
  const auto now = Now().time_since_epoch();
  const auto seconds = std::chrono::floor<std::chrono::seconds>(now);
  out->set_seconds(seconds.count());
  out->set_nanos(static_cast<std::int32_t>((now - seconds).count()));
}

std::string Backend::NewObjectId() {
  std::lock_guard lock(random_mutex_);
  return NewId(*random_);
}

std::string Backend::RandomBytes(std::size_t count) {
  std::string out(count, '\0');
  std::lock_guard lock(random_mutex_);
  random_->Fill(std::as_writable_bytes(std::span(out)));
  return out;
}

namespace {

UpdateDone Answer(Call call, Function<Payload()> respond) {
  return [call = std::move(call), respond = std::move(respond)](Result<Index> outcome) mutable {
    if (!outcome.ok()) return call.reply(outcome.status());
    call.reply(respond());
  };
}

}  // namespace

void Transact(Call call, TransactionFn fn, Function<Payload()> respond) {
  auto writer = call.backend->store().CurrentWriter();
  if (!writer.ok()) return call.reply(writer.status());
  (*writer)->Update(std::move(fn), Answer(std::move(call), std::move(respond)));
}

void TransactInSteps(Call call, BatchStep step, Function<Payload()> respond) {
  auto writer = call.backend->store().CurrentWriter();
  if (!writer.ok()) return call.reply(writer.status());
  (*writer)->Batch(std::move(step), Answer(std::move(call), std::move(respond)));
}

}  // namespace swarm::controlapi
