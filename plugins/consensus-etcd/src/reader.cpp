#include "reader.h"

#include <utility>

namespace swarm::etcd {
namespace {

constexpr std::int64_t kBatchesPerRead = 64;

}  // namespace

struct Reader::Scan {
  std::shared_ptr<wal::Unsealer> keys;
  std::uint64_t reached = 0;
  std::uint64_t to = 0;
  Function<Status(records::Batch)> take;
  Function<void(Status)> done;
  std::shared_ptr<const api::RangeResponse> page;
  int next = 0;  // the index of the next entry in `page`

  Status Missing() const {
    return {Code::kNotFound, "entry " + std::to_string(reached + 1) + " of the log is missing"};
  }
  Status Take(std::string_view sealed) {
    SWARM_ASSIGN_OR_RETURN(records::Batch batch, OpenBatch(*keys, sealed));
    if (batch.first_index() > reached + 1 || LastIndexOf(batch) <= reached) return Missing();
    reached = LastIndexOf(batch);
    return take(std::move(batch));
  }
};

void Reader::ReadState(Function<void(Result<State>)> done) {
  context_.client.Range(context_.layout.position(), context_.layout.end(), 0,
                        callbacks_.Wrap([this, done = std::move(done)](
                                            const Reply<api::RangeResponse>& reply) mutable {
                          if (!reply.ok()) return done(reply.status());
                          Result<State> state = ParseState(context_.layout, **reply);
                          if (!state.ok())
                            return done(PrefixDamaged(context_, state.status().message()));
                          done(std::move(state));
                        }));
}

void Reader::ReadImage(const records::Group& group, const records::Snapshot& snapshot,
                       Function<void(Result<StoreImage>)> done) {
  Function<void(Result<StoreImage>)> answer = callbacks_.Wrap(context_.loop, std::move(done));
  ReadPieces(snapshot.blob(), 0,
             [this, keys = UnsealerFor(group), index = snapshot.position().index(),
              answer = std::move(answer)](Result<std::string> sealed) mutable {
               if (!sealed.ok()) return answer(sealed.status());
               context_.background->Post([keys, index, sealed = *std::move(sealed),
                                          answer = std::move(answer)]() mutable {
                 Result<std::string> image = OpenImage(*keys, index, sealed);
                 if (!image.ok()) return answer(image.status());
                 answer(StoreImage{Index(index), *std::move(image)});
               });
             });
}

void Reader::ReadPieces(records::Blob blob, std::uint32_t next,
                        Function<void(Result<std::string>)> done) {
  if (next == blob.pieces()) return done(std::move(*blob.mutable_data()));
  const std::string key = context_.layout.Piece(blob.name(), next);
  context_.client.Range(
      key, "", 0,
      callbacks_.Wrap([this, key, next, blob = std::move(blob),
                       done = std::move(done)](const Reply<api::RangeResponse>& reply) mutable {
        if (!reply.ok()) return done(reply.status());
        if ((*reply)->kvs().empty()) {
          return done(Status(Code::kNotFound, "the key " + key + " is missing"));
        }
        blob.mutable_data()->append((*reply)->kvs(0).value());
        ReadPieces(std::move(blob), next + 1, std::move(done));
      }));
}

void Reader::ReadBatches(const records::Group& group, std::uint64_t from, std::uint64_t to,
                         Function<Status(records::Batch)> take, Function<void(Status)> done) {
  auto scan = std::make_shared<Scan>();
  scan->keys = UnsealerFor(group);
  scan->reached = from;
  scan->to = to;
  scan->take = std::move(take);
  scan->done = std::move(done);
  Continue(scan);
}

void Reader::Continue(const ScanPtr& scan) {
  while (scan->reached < scan->to && scan->page && scan->next < scan->page->kvs_size()) {
    records::Blob blob;
    if (!blob.ParseFromString(scan->page->kvs(scan->next++).value())) {
      return scan->done({Code::kDataLoss, "an entry of the log is damaged"});
    }
    if (blob.pieces() != 0) {
      return ReadPieces(std::move(blob), 0, [this, scan](const Result<std::string>& sealed) {
        const Status taken = sealed.ok() ? scan->Take(*sealed) : sealed.status();
        taken.ok() ? Continue(scan) : scan->done(taken);
      });
    }
    if (const Status taken = scan->Take(blob.data()); !taken.ok()) return scan->done(taken);
  }
  if (scan->reached >= scan->to) return scan->done(Status::Ok());
  context_.client.Range(context_.layout.Batch(scan->reached + 1), context_.layout.position(),
                        kBatchesPerRead,
                        callbacks_.Wrap([this, scan](const Reply<api::RangeResponse>& reply) {
                          if (!reply.ok()) return scan->done(reply.status());
                          if ((*reply)->kvs().empty()) return scan->done(scan->Missing());
                          scan->page = *reply;
                          scan->next = 0;
                          Continue(scan);
                        }));
}

}  // namespace swarm::etcd
