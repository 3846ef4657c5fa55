#include "options.h"

#include <utility>

#include "addresses.h"

namespace swarm::engine_pool {
namespace {

constexpr const char* kAllowUnencryptedSetting = "allow_unencrypted_root_access";

}  // namespace

bool IsRemote(const std::string& address) { return address.starts_with("tcp://"); }

Status CheckTrust(const std::string& address, const Access& access) {
  if (!IsRemote(address) || access.tls || access.plain) return Status::Ok();
  return {Code::kInvalidArgument,
          address +
              " without TLS gives root access to everybody who can reach it. Set tls_ca, tls_cert "
              "and tls_key of the plugin engine-pool. If the network is really closed, set " +
              std::string(kAllowUnencryptedSetting) + ": true"};
}

Status CheckTrust(const Options& options) {
  std::vector<std::string> all = options.engines;
  if (!options.name.empty()) all.push_back("tcp://" + options.name);
  for (const std::string& address : all) {
    const Status trusted = CheckTrust(address, options.access);
    if (!trusted.ok()) return trusted.WithContext("engines");
  }
  return Status::Ok();
}

Result<Options> ReadOptions(const Settings& settings) {
  Options out;
  SWARM_ASSIGN_OR_RETURN(out.engines, Expand(settings.GetStringList("engines")));
  out.file = settings.GetString("engines_file");
  out.name = settings.GetString("engines_dns");
  out.access.docker = settings.GetStringMap("docker");
  out.access.plain = settings.GetBool(kAllowUnencryptedSetting);
  engine::TlsFiles tls{settings.GetString("tls_ca"), settings.GetString("tls_cert"),
                       settings.GetString("tls_key"), settings.GetString("tls_name")};
  if (!tls.ca.empty() || !tls.cert.empty()) out.access.tls = std::move(tls);
  if (!out.name.empty()) {
    const auto parsed = engine::ParseAddress("tcp://" + out.name);
    if (!parsed.ok()) return parsed.status().WithContext("engines_dns");
  }
  return out;
}

}  // namespace swarm::engine_pool
