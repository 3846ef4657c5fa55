#include "layout.h"

#include <utility>

namespace swarm::etcd {

void AddCompare(api::TxnRequest& txn, const std::string& key, std::int64_t revision) {
  api::Compare& compare = *txn.add_compare();
  compare.set_target(api::Compare::MOD);
  compare.set_key(key);
  compare.set_mod_revision(revision);
}

void AddPut(api::TxnRequest& txn, const std::string& key, std::string value, std::int64_t lease) {
  api::PutRequest& put = *txn.add_success()->mutable_request_put();
  put.set_key(key);
  put.set_value(std::move(value));
  put.set_lease(lease);
}

void AddDelete(api::TxnRequest& txn, const std::string& first, const std::string& end) {
  api::DeleteRangeRequest& range = *txn.add_success()->mutable_request_delete_range();
  range.set_key(first);
  range.set_range_end(end);
}

}  // namespace swarm::etcd
