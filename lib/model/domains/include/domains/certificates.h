// The name under which other plugins find the alerts about certificates in the store.
#pragma once

namespace swarm::domains {

// The kind, the name and the ID of the Resource in which the gateway says what is wrong with
// certificates. Its payload is a swarmd.v1.CertificateAlerts. It is absent while all is well.
inline constexpr char kAlertsResource[] = "swarm-certificate-alerts";

}  // namespace swarm::domains
