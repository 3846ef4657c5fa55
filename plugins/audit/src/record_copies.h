// A manager's copies of the audit records of changes that other managers, including former
// managers, have written.
// Threading: [blocking]; one user at a time.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "file_series.h"
#include "lines.h"
#include "swarm/runtime.h"

namespace swarm::audit {

class RecordCopies {
 public:
  struct Options {
    std::string folder;  // holds this node's own records
    std::string cluster_id;
    std::string node_id;
    std::uint64_t max_bytes;  // the size limit of each copy
  };
  RecordCopies(FileSystem& files, const Clock& clock, Options options);

  // A manager sends Request(), which has the last line of each of its copies, to another manager.
  // That manager replies with Answer(), the next lines of one node, which Add() then stores.
  api::CopyRecordsRequest Request() const;
  Result<api::CopyRecordsResponse> Answer(const api::CopyRecordsRequest& request) const;
  // Ignores an answer if another answer has advanced the copy since `request` was made.
  Status Add(const api::CopyRecordsRequest& request, const api::CopyRecordsResponse& answer);

  // The records by node, newest first.
  using Found = std::map<std::string, std::vector<api::AuditRecord>>;
  Result<Found> Search(const api::ListRecordsRequest& request,
                       const std::set<std::string>& skipped) const;

 private:
  struct Copy {
    FileSeries files;
    std::string last_line;
  };

  std::string FolderOf(const std::string& node_id) const;
  Copy& Open(const std::string& node_id);
  bool HasExpired(const Copy& copy) const;

  FileSystem& files_;
  const Clock& clock_;
  const Options options_;
  std::map<std::string, Copy> copies_;
};

}  // namespace swarm::audit
