// How a manager gets its place in a log: it continues its log, creates a log, joins one, or forces
// the other members out. Each way ends by writing the file that records this manager's place in the
// log (local_file.h).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "callbacks.h"
#include "context.h"
#include "fenced_writer.h"
#include "reader.h"
#include "swarm/consensus.h"

namespace swarm::etcd {

// An Opening serves one call of Open or Restore. Destroying the object cancels that call.
// Threading: [loop].
class Opening {
 public:
  using Done = Function<void(Result<records::LocalState>)>;

  explicit Opening(Context& context);

  // Succeeds even while etcd is unavailable, if this manager is already a member.
  void Open(Done done);
  // Creates a log that begins with `image`.
  void Restore(const StoreImage& image, Done done);

 private:
  void Continue(const State& state);
  void CompareLogs(bool others_run);
  void CreateOrJoin(const State& state);
  void CheckAndCreateLog();
  void CreateNewLog(const StoreImage* image);
  void Create(const records::Group& group, const records::Snapshot* snapshot);
  void ForceNewCluster(const State& state);
  void Join(const std::string& log_id);
  void OnJoined(const std::string& log_id, const Result<Payload>& reply);
  FencedWriter& NewWriter();
  void Save(const records::Group& group, std::uint64_t index);
  void Finish(Result<records::LocalState> outcome);

  Context& context_;
  Reader reader_;
  std::optional<FencedWriter> writer_;
  std::optional<records::LocalState> local_;
  bool replaces_folder_ = false;
  std::shared_ptr<Channel> manager_;
  SteadyTime give_up_at_;
  std::unique_ptr<Timer> timer_;
  Done done_;
  Callbacks callbacks_;
};

}  // namespace swarm::etcd
