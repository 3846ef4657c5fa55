// Writes the records of DNS challenges with the program lexicon. Threading: [blocking].
#pragma once

#include <string>
#include "acme_session.h"

namespace swarm::gateway {

Status CheckDnsSettings(const api::EnableAuthorityRequest& request);
// Creates or deletes the TXT record _acme-challenge.DOMAIN. `action` is "create" or "delete".
Status ChangeChallengeRecord(const AcmeSession& session, const std::string& action,
                             const std::string& domain, const std::string& value);

}  // namespace swarm::gateway
