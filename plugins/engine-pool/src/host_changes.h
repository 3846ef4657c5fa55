// The changes that workers which host engines may make to the list of engines, as transactions on
// the leader. Each function refuses a change that the engine's record does not permit to the
// worker.
#pragma once

#include <string>
#include <vector>

#include "swarm/store.h"
#include "swarmd/v1/engine_hosts.pb.h"

namespace swarm::engine_pool {

namespace own = ::swarmd::v1;

// Fails with PermissionDenied unless the node is a worker that may host engines.
Status CheckWorker(const Reader& reader, const std::string& worker);
// Returns the engine's record if this worker holds the given claim, or else FailedPrecondition.
Result<std::shared_ptr<const pb::Resource>> FindClaimed(const Reader& reader,
                                                        const std::string& worker,
                                                        const own::ClaimedEngine& engine);

// Adds the engines from the worker's settings to the list. If the offer is complete, also withdraws
// the worker from the engines that it no longer offers. `new_id` generates IDs. `taken` receives
// the offered unix sockets whose paths already name engines of other nodes.
Status OfferEngines(Transaction& tx, const std::string& worker,
                    const own::OfferEnginesRequest& request,
                    const std::function<std::string()>& new_id, std::vector<std::string>* taken);
Status ClaimEngine(Transaction& tx, const std::string& worker, const std::string& address,
                   const std::string& claim);
Status ReportEngine(Transaction& tx, const std::string& worker,
                    const own::ReportEngineRequest& request);
// Requests the certificate of the engine's node. An engine without a node gets the ID `new_id`.
Status AdmitEngine(Transaction& tx, const std::string& worker,
                   const own::AdmitEngineRequest& request, const std::string& new_id,
                   std::string* node_id);
// Removes `worker` as the engine's host. Does nothing if the engine has another host by now, or if
// the node hosts it as a manager.
Status FreeEngine(Transaction& tx, const std::string& worker, const std::string& record_id);

}  // namespace swarm::engine_pool
