#include <iterator>

#include "page_server.h"
#include "swarm/fingerprint.h"
#include "webview.h"

namespace {

using swarm::SettingType;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"listen", SettingType::kString, "auto",
     "Address of the web view, such as 127.0.0.1:4246. An address other than loopback needs "
     "tls_certificate. auto: 127.0.0.1:4246 if the port is free, and otherwise off. Empty: off."},
    {"token_file", SettingType::kString, "\"\"",
     "File with the login token that gives full access. Empty: webview-token in the state "
     "folder, which is created at the first start."},
    {"tls_certificate", SettingType::kString, "\"\"",
     "PEM file with the server certificate. Empty: no TLS."},
    {"tls_key", SettingType::kString, "\"\"", "PEM file with the key of the server certificate."},
    {"tls_ca", SettingType::kString, "\"\"",
     "PEM file with a CA certificate. A browser with a client certificate from this CA needs no "
     "token."},
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<swarm::webview::Webview>(
        swarm::Scope::kManager, "store/1,consensus/1,webview-server/1", "controlapi,access,audit"),
    swarm::UnitOf<swarm::webview::PageServer>(swarm::Scope::kNode),
};

}  // namespace

SWARM_PLUGIN(webview) = {
    SWARM_PLUGIN_HEADER,      "webview", swarm::kSdkVersion,   "Shows the cluster in a browser",
    swarm::Maturity::kStable, kSettings, std::size(kSettings), kUnits,
    std::size(kUnits)};
