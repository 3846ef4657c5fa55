// The audit log of one node. Callers only put an entry into a bounded queue. One loop turns the
// entries into records and writes them, and a second loop searches the files.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

#include "file_series.h"
#include "methods.h"
#include "swarm/log.h"
#include "swarm/metrics.h"

namespace swarm::audit {

// Allows `burst` events at once, and `per_second` in the long run.
class TokenBucket {
 public:
  TokenBucket(double per_second, double burst)
      : per_second_(per_second), burst_(burst), tokens_(burst) {}
  bool Take(SteadyTime now);

 private:
  double per_second_;
  double burst_;
  double tokens_;
  SteadyTime last_;
};

// Threading: [any]. No function but Stop blocks.
class AuditLog {
 public:
  struct Options {
    std::string folder;
    std::uint64_t max_bytes = 0;
    std::string node;                            // the node's host name
    std::function<void()> on_changes = nullptr;  // [any] the change files may have grown
  };
  using Entry = std::variant<FinishedCall, AutomaticChange, api::AuditRecord>;
  using Found = Function<void(Result<std::vector<api::AuditRecord>>)>;

  AuditLog(Runtime& runtime, Logger logger, Metrics& metrics, Options options);
  ~AuditLog();

  void Add(Entry entry);
  // Finds at least the newest `request.limit()` matching records. Of two records with the same
  // time, the one added later comes first. The search includes all entries added before this call.
  // `done` runs on any thread, and not after Stop.
  void Search(api::ListRecordsRequest request, Found done);
  // [blocking] Writes what is queued. Later entries are dropped.
  void Stop();

 private:
  // Successful changes have their own files, so that a flood of refusals cannot push them out.
  enum Series : unsigned char { kSucceeded, kRejected, kSeriesCount };
  struct Queued {
    WallTime time;
    Entry entry;
  };
  struct Queue {
    std::vector<Queued> entries;
    std::size_t bytes = 0;
    std::uint64_t lost = 0;
  };
  struct Output {
    FileSeries files;
    std::uint64_t lost = 0;  // dropped records that no line reports yet
    SteadyTime next_loss_line = SteadyTime::min();
    RaisedFault failing = nullptr;
  };
  using UnwrittenLines = std::array<std::string, kSeriesCount>;  // at most one line per series

  // Takes a token from the caller's own bucket in `reserves_`. Returns false if the caller has made
  // too many entries lately. `mutex_` must be held.
  bool TakeReserve(const Entry& entry);
  // [disk]
  void WriteAndPause();
  // Returns whether there was something to write. With `all_losses`, lost records are reported at
  // once, instead of at most once a second.
  bool WriteQueued(bool all_losses);
  // Sets the record's time and node.
  void Append(api::AuditRecord& record, WallTime time, std::string* lines) const;
  void AppendLossLine(const Output& output, std::string* lines) const;
  void WriteSeries(Output& output, const std::vector<Queued>& entries, bool all_losses);
  bool IsRepeatedTokenRead(const FinishedCall& call);
  void LogLine(const api::AuditRecord& record);
  // [background]
  Result<std::vector<api::AuditRecord>> ReadMatching(const api::ListRecordsRequest& request,
                                                     const UnwrittenLines& unwritten);

  Runtime& runtime_;
  const Logger logger_;
  const Options options_;
  const std::shared_ptr<Counter> written_;
  const std::shared_ptr<Counter> lost_;
  const std::unique_ptr<Loop> disk_;
  const std::unique_ptr<Loop> background_;

  std::mutex mutex_;  // guards the members down to the next empty line
  std::array<Queue, kSeriesCount> queues_;
  TokenBucket rejections_{100, 1000};
  // A rate limit for each caller, by the account that ShareOf (shares.h) returns.
  std::unordered_map<std::string, TokenBucket> reserves_;
  bool writer_awake_ = false;
  bool stopped_ = false;
  int searches_ = 0;

  std::array<Output, kSeriesCount> outputs_;
  // When a call that reads tokens was last recorded, by caller and host address.
  std::unordered_map<std::string, SteadyTime> token_readers_;
  TokenBucket log_lines_{10, 100};
  std::uint64_t skipped_log_lines_ = 0;
  std::unique_ptr<Timer> pause_;
};

}  // namespace swarm::audit
