// Answers searches of the audit log, from this node's files and from the other managers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "audit_log.h"
#include "manager_link.h"
#include "replicator.h"
#include "swarm/network.h"

namespace swarm::audit {

// Threading: [loop], but the destructor runs elsewhere, after the loop has stopped.
class RecordService : public std::enable_shared_from_this<RecordService> {
 public:
  RecordService(const std::shared_ptr<Loop>& loop, Network& network, AuditLog& log,
                const ManagerLink& manager, Replicator& copies)
      : loop_(loop), network_(network), log_(log), manager_(manager), copies_(copies) {}

  void List(api::ListRecordsRequest request, bool ask_others, UnaryReply reply);

 private:
  struct Search {
    api::ListRecordsRequest request;
    bool needs_copies = false;
    std::set<std::string> answered;  // the IDs of the managers that have answered
    UnaryReply reply;
    std::size_t awaited = 1;
    Status own_error;
    std::vector<api::AuditRecord> records;  // each node's records are ordered newest first
    api::ListRecordsResponse response;
    std::vector<std::shared_ptr<Channel>> channels;
  };

  void AskManager(std::uint64_t id, const Member& member, const api::ListRecordsRequest& request);
  void AddUnread(Search& search, const std::string& node_id, const Status& why) const;
  // Searches the copied records of former managers and of managers that have not answered.
  void SearchCopies(std::uint64_t id);
  // Notes that one source of records has answered, and replies once all have.
  void OnSourceAnswered(std::uint64_t id);

  const std::shared_ptr<Loop> loop_;
  Network& network_;
  AuditLog& log_;
  const ManagerLink& manager_;
  Replicator& copies_;
  std::map<std::uint64_t, Search> searches_;
  std::uint64_t last_id_ = 0;
};

}  // namespace swarm::audit
