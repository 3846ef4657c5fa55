// The writes of one period of leadership. Each is a transaction that requires the leader key in
// etcd to be unchanged, so none takes effect once another manager leads, however late it arrives.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "callbacks.h"
#include "context.h"
#include "etcd_records.pb.h"

namespace swarm::etcd {

// A call is repeated while its outcome is unknown. An error therefore means that the write did not
// take effect and never will. Where that cannot be known, `lost` is called instead of `done`.
// Threading: [loop].
class FencedWriter {
 public:
  using Written = Function<void(Result<std::int64_t> revision)>;

  // `leader_revision` is the revision of the leader key. With 0, writes succeed only while nobody
  // leads, as before a log exists.
  FencedWriter(Context& context, std::int64_t leader_revision, Function<void(Status)> lost);

  // Replaces the value that `key` has had since `revision`, and does the operations of `more` in
  // the same transaction. `value` must be unique among all writes, so that a retry can tell whether
  // the write took effect.
  void Replace(const std::string& key, std::int64_t revision, std::string value,
               api::TxnRequest more, Written done);
  // For operations that may take effect twice or late, even after an error.
  void Write(api::TxnRequest txn, Written done);
  // Writes `data` in pieces below `name`, and passes `done` a Blob that refers to the pieces.
  void WritePieces(const std::string& name, std::string data,
                   Function<void(Result<records::Blob>)> done);
  // Implements Consensus::ConfirmLeadership. Requests that arrive during a read share the next
  // read.
  void Confirm(Function<void(Status)> done);
  // Fails the pending Confirm requests. No other callback runs afterwards.
  void Close();

 private:
  struct Transaction;
  using TransactionPtr = std::shared_ptr<Transaction>;

  void Send(const TransactionPtr& transaction);
  void Resolve(const TransactionPtr& transaction, const Status& refusal);
  void WritePiece(records::Blob blob, std::shared_ptr<const std::string> data,
                  Function<void(Result<records::Blob>)> done);
  void ReadLeader();
  void Later(Function<void()> fn);

  Context& context_;
  const std::int64_t leader_revision_;
  Function<void(Status)> lost_;
  std::vector<Function<void(Status)>> confirming_;
  std::vector<Function<void(Status)>> confirming_next_;
  std::vector<Function<void()>> retries_;
  std::unique_ptr<Timer> retry_timer_;
  Callbacks callbacks_;
};

}  // namespace swarm::etcd
