#include "saved_log.h"

#include <future>
#include <utility>

#include "context.h"
#include "local_file.h"
#include "opening.h"
#include "reader.h"

namespace swarm::etcd {
namespace {

// A running leader may replace the snapshot while it is read.
constexpr int kReadAttempts = 3;

// Begins an operation on the loop, and waits for the result that it passes to its callback.
template <class T, class Fn>
T Await(Context& context, Fn begin) {
  const auto promise = std::make_shared<std::promise<T>>();
  std::future<T> result = promise->get_future();
  context.loop->Post([begin = std::move(begin), promise]() mutable {
    begin([promise](T value) { promise->set_value(std::move(value)); });
  });
  return result.get();
}

Result<SavedContent> ReadContent(Context& context, Reader& reader,
                                 const records::LocalState& local) {
  SWARM_ASSIGN_OR_RETURN(const State state, Await<Result<State>>(context, [&](auto done) {
                           reader.ReadState(std::move(done));
                         }));
  SWARM_ASSIGN_OR_RETURN(const records::Group group,
                         CheckState(context, state, local, LogKeysOf(context.node)));
  SavedContent content;
  content.node_id = local.node_id();
  content.commit = Index(state.position.value.index());
  if (state.snapshot.exists()) {
    SWARM_ASSIGN_OR_RETURN(content.image, Await<Result<StoreImage>>(context, [&](auto done) {
                             reader.ReadImage(group, state.snapshot.value, std::move(done));
                           }));
  }
  const auto take = [&content](records::Batch batch) {
    Index index(batch.first_index());
    for (std::string& data : *batch.mutable_entries()) {
      content.entries.push_back({index, {}, {}, std::move(data)});
      index = index.Next();
    }
    return Status::Ok();
  };
  SWARM_RETURN_IF_ERROR(Await<Status>(context, [&](auto done) {
    reader.ReadBatches(group, content.image.index.value(), content.commit.value(), take,
                       std::move(done));
  }));
  return content;
}

}  // namespace

Result<std::unique_ptr<EtcdSavedLog>> EtcdSavedLog::Make(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(Options options, ReadOptions(context.settings()));
  return std::make_unique<EtcdSavedLog>(context.runtime(), context.network(), std::move(options),
                                        context.logger());
}

EtcdSavedLog::EtcdSavedLog(Runtime& runtime, Network& network, Options options, Logger log)
    : runtime_(runtime), network_(network), options_(std::move(options)), log_(std::move(log)) {}

Result<SavedContent> EtcdSavedLog::Read(const NodeInfo& node) noexcept {
  SWARM_ASSIGN_OR_RETURN(records::LocalState local,
                         LoadLocalState(runtime_.files(), node.state_dir));
  // Accept a log that is older than this manager has seen. Consensus decides at its start whether
  // that log may be used.
  local.clear_index();
  local.clear_group_version();
  Context context(runtime_, network_, options_, node, log_);
  context.client.ExpectLog(local.log_id());
  Reader reader(context);
  Result<SavedContent> content = ReadContent(context, reader, local);
  for (int i = 1; i < kReadAttempts && content.status().code() == Code::kNotFound; ++i) {
    content = ReadContent(context, reader, local);
  }
  context.StopLoops();
  return content;
}

Status EtcdSavedLog::Create(const NodeInfo& node, const StoreImage& image,
                            const std::vector<RaftId>&) noexcept {
  Context context(runtime_, network_, options_, node, log_);
  Opening opening(context);
  const auto local = Await<Result<records::LocalState>>(
      context, [&](auto done) { opening.Restore(image, std::move(done)); });
  context.StopLoops();
  if (local.ok()) return Status::Ok();
  const Status removed = runtime_.files().RemoveAll(LogFolder(node.state_dir));
  return removed.ok() ? local.status() : removed;
}

}  // namespace swarm::etcd
