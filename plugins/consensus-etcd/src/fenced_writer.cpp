#include "fenced_writer.h"

#include <utility>

#include "swarm/store_errors.h"

namespace swarm::etcd {
namespace {

Status KeyChanged() {
  return {Code::kAborted, "its lease has expired, or another client has changed the log in etcd"};
}

}  // namespace

struct FencedWriter::Transaction {
  Payload request;
  // The key that is read to find out whether the write took effect. Empty if no read is needed.
  std::string key;
  std::string value;
  bool uncertain = false;  // an earlier attempt had no answer
  Written done;
};

FencedWriter::FencedWriter(Context& context, std::int64_t leader_revision,
                           Function<void(Status)> lost)
    : context_(context), leader_revision_(leader_revision), lost_(std::move(lost)) {}

void FencedWriter::Replace(const std::string& key, std::int64_t revision, std::string value,
                           api::TxnRequest more, Written done) {
  AddCompare(more, context_.layout.leader(), leader_revision_);
  AddCompare(more, key, revision);
  AddPut(more, key, value);
  Send(std::make_shared<Transaction>(
      Transaction{Payload::Of(std::move(more)), key, std::move(value), false, std::move(done)}));
}

void FencedWriter::Write(api::TxnRequest txn, Written done) {
  AddCompare(txn, context_.layout.leader(), leader_revision_);
  Send(std::make_shared<Transaction>(
      Transaction{Payload::Of(std::move(txn)), "", "", false, std::move(done)}));
}

void FencedWriter::Send(const TransactionPtr& transaction) {
  context_.client.Txn(transaction->request,
                      callbacks_.Wrap([this, transaction](const Reply<api::TxnResponse>& reply) {
                        if (reply.ok() && (*reply)->succeeded()) {
                          return transaction->done((*reply)->header().revision());
                        }
                        if (IsTransient(reply.status())) {
                          transaction->uncertain = true;
                          return Later([this, transaction] { Send(transaction); });
                        }
                        if (!transaction->key.empty()) return Resolve(transaction, reply.status());
                        reply.ok() ? lost_(KeyChanged()) : transaction->done(reply.status());
                      }));
}

// Reads the key to learn whether the write took effect. The answer alone does not tell: a
// comparison also fails if an earlier attempt has succeeded, and etcd applies the transaction that
// exceeds its quota although it returns an error. `refusal` is etcd's error, or OK if a comparison
// has failed.
void FencedWriter::Resolve(const TransactionPtr& transaction, const Status& refusal) {
  context_.client.Range(
      transaction->key, "", 0,
      callbacks_.Wrap([this, transaction, refusal](const Reply<api::RangeResponse>& reply) {
        if (IsTransient(reply.status())) {
          return Later([this, transaction, refusal] { Resolve(transaction, refusal); });
        }
        if (!reply.ok()) return lost_(reply.status());
        const auto& found = (*reply)->kvs();
        if (!found.empty() && found[0].value() == transaction->value) {
          return transaction->done(found[0].mod_revision());
        }
        if (refusal.ok()) return lost_(KeyChanged());
        transaction->uncertain ? lost_(refusal) : transaction->done(refusal);
      }));
}

void FencedWriter::WritePieces(const std::string& name, std::string data,
                               Function<void(Result<records::Blob>)> done) {
  records::Blob blob;
  blob.set_name(name);
  WritePiece(std::move(blob), std::make_shared<const std::string>(std::move(data)),
             std::move(done));
}

void FencedWriter::WritePiece(records::Blob blob, std::shared_ptr<const std::string> data,
                              Function<void(Result<records::Blob>)> done) {
  const std::size_t size = context_.options.piece_bytes;
  const std::size_t offset = blob.pieces() * size;
  if (offset >= data->size()) return done(std::move(blob));
  api::TxnRequest txn;
  AddPut(txn, context_.layout.Piece(blob.name(), blob.pieces()), data->substr(offset, size));
  blob.set_pieces(blob.pieces() + 1);
  Write(std::move(txn), [this, blob = std::move(blob), data = std::move(data),
                         done = std::move(done)](const Result<std::int64_t>& written) mutable {
    if (!written.ok()) return done(written.status());
    WritePiece(std::move(blob), std::move(data), std::move(done));
  });
}

void FencedWriter::Confirm(Function<void(Status)> done) {
  confirming_next_.push_back(std::move(done));
  if (!confirming_.empty()) return;
  confirming_.swap(confirming_next_);
  ReadLeader();
}

void FencedWriter::ReadLeader() {
  context_.client.Range(context_.layout.leader(), "", 0,
                        callbacks_.Wrap([this](const Reply<api::RangeResponse>& reply) {
                          if (IsTransient(reply.status())) return Later([this] { ReadLeader(); });
                          if (!reply.ok()) return lost_(reply.status());
                          const auto& found = (*reply)->kvs();
                          if (found.empty() || found[0].mod_revision() != leader_revision_) {
                            return lost_(KeyChanged());
                          }
                          auto answered =
                              std::exchange(confirming_, std::exchange(confirming_next_, {}));
                          if (!confirming_.empty()) ReadLeader();
                          for (auto& done : answered) done(Status::Ok());
                        }));
}

void FencedWriter::Close() {
  callbacks_.Cancel();
  retry_timer_.reset();
  retries_.clear();
  for (auto* questions : {&confirming_, &confirming_next_}) {
    for (auto& done : std::exchange(*questions, {})) {
      done(store_errors::Make(store_errors::kLostLeader));
    }
  }
}

void FencedWriter::Later(Function<void()> fn) {
  retries_.push_back(std::move(fn));
  if (retries_.size() > 1) return;
  retry_timer_ = context_.loop->After(kRetryPause, [this] {
    for (auto& retry : std::exchange(retries_, {})) retry();
  });
}

}  // namespace swarm::etcd
