#include <iterator>

#include "page_server.h"
#include "swarm/fingerprint.h"
#include "webview.h"

namespace {

using swarm::SettingType;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"listen", SettingType::kString, "auto",
     "Address of the page, as 127.0.0.1:4246. Others than loopback addresses need tls_certificate. "
     "auto: with `version` 2 or 3 that address, if it is free, and otherwise none. Empty: there is "
     "no "
     "page."},
    {"token_file", SettingType::kString, "\"\"",
     "File with the token that has all rights on the page. Empty: webview-token in the state "
     "folder, which is made at the first start."},
    {"tls_certificate", SettingType::kString, "\"\"",
     "PEM file with the certificate that browsers are shown. Empty: no TLS."},
    {"tls_key", SettingType::kString, "\"\"", "PEM file with its key."},
    {"tls_ca", SettingType::kString, "\"\"",
     "PEM file with an authority. Browsers with a certificate that it has signed need no token."},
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
