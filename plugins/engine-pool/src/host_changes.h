// What workers may change in the list of engines, as transactions of the leader. Each refuses what
// the engine's record does not let the worker do.
#pragma once

#include <string>
#include <vector>

#include "swarm/store.h"
#include "swarmd/v1/engine_hosts.pb.h"

namespace swarm::engine_pool {

namespace own = ::swarmd::v1;

// PermissionDenied unless the node is a worker that may host engines.
Status CheckWorker(const Reader& reader, const std::string& worker);
// The record of an engine that this worker has claimed so, or FailedPrecondition.
Result<std::shared_ptr<const pb::Resource>> FindClaimed(const Reader& reader,
                                                        const std::string& worker,
                                                        const own::ClaimedEngine& engine);

// `new_id`: makes IDs. `taken`: as in the answer.
Status OfferEngines(Transaction& tx, const std::string& worker,
                    const own::OfferEnginesRequest& request,
                    const std::function<std::string()>& new_id, std::vector<std::string>* taken);
Status ClaimEngine(Transaction& tx, const std::string& worker, const std::string& address,
                   const std::string& claim);
Status ReportEngine(Transaction& tx, const std::string& worker,
                    const own::ReportEngineRequest& request);
// Asks for the certificate of the engine's node, which is `new_id` if the engine has none yet.
Status AdmitEngine(Transaction& tx, const std::string& worker,
                   const own::AdmitEngineRequest& request, const std::string& new_id,
                   std::string* node_id);
// Takes the engine from this host, if it still has it as a worker.
Status FreeEngine(Transaction& tx, const std::string& worker, const std::string& record_id);

}  // namespace swarm::engine_pool
