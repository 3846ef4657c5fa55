#include "bundle.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "base/strings.h"
#include "pki/pem.h"
#include "pki/web_server.h"

namespace swarm::gateway {
namespace {

// HAProxy's runtime API accepts no more bytes in one command.
constexpr std::size_t kLargestBundle = 15'000;
constexpr std::size_t kLargestPemText = 100'000;
constexpr std::size_t kMostCertificates = 10;

Status BadBundle(std::string why) { return {Code::kInvalidArgument, std::move(why)}; }

Result<pki::PrivateKey> KeyAmong(const std::vector<pki::PemBlock>& blocks) {
  const auto found = std::ranges::find_if(
      blocks, [](const pki::PemBlock& block) { return block.type.ends_with("PRIVATE KEY"); });
  if (found == blocks.end()) return BadBundle("has no private key in PEM: add it to the chain");
  if (found->type.starts_with("ENCRYPTED") || found->headers.contains("Proc-Type")) {
    return BadBundle("has an encrypted key: decrypt it with `openssl pkey`");
  }
  auto key = pki::PrivateKey::FromDer(found->bytes);
  if (!key.ok()) return BadBundle("has a private key that cannot be read");
  const Status strong = key->CheckStrength();
  if (!strong.ok()) return BadBundle("has a key that cannot be used: " + strong.message());
  return key;
}

// Returns the key's certificate and its issuers in order, without the root, which clients already
// have.
Result<std::vector<pki::Certificate>> ChainAmong(const std::vector<pki::PemBlock>& blocks,
                                                 const pki::PrivateKey& key) {
  std::string text;
  std::size_t count = 0;
  for (const pki::PemBlock& block : blocks) {
    if (block.type != "CERTIFICATE") continue;
    if (++count > kMostCertificates) return BadBundle("has more than 10 certificates");
    text += pki::EncodePem(block);
  }
  if (count == 0) return BadBundle("has no certificate in PEM: add the chain to the key");
  auto rest = pki::ParseCertificates(text);
  if (!rest.ok()) return BadBundle("has a certificate that cannot be read");
  std::ranges::stable_sort(*rest, std::greater(), &pki::Certificate::not_after);
  auto next = std::ranges::find_if(*rest, [&key](const auto& one) { return key.Matches(one); });
  if (next == rest->end()) return BadBundle("has a key that belongs to none of its certificates");
  std::vector<pki::Certificate> chain;
  while (next != rest->end()) {
    chain.push_back(*next);
    rest->erase(next);
    next = std::ranges::find_if(*rest, [&chain](const pki::Certificate& one) {
      return chain.back().SignedBy(one) && !one.IsSelfSigned();
    });
  }
  return chain;
}

}  // namespace

Result<Bundle> ReadBundle(std::string text) {
  if (text.size() > kLargestPemText) return BadBundle("has more than 100,000 bytes");
  // Files joined with `cat` may contain byte order marks from Windows, or lack a newline between
  // two blocks.
  absl::StrReplaceAll({{"\xEF\xBB\xBF", ""}, {"----------", "-----\n-----"}}, &text);
  const std::vector<pki::PemBlock> blocks = pki::DecodePem(text).blocks;
  SWARM_ASSIGN_OR_RETURN(const pki::PrivateKey key, KeyAmong(blocks));
  SWARM_ASSIGN_OR_RETURN(const auto chain, ChainAmong(blocks, key));
  if (!std::ranges::all_of(chain, pki::MeetsSecurityLevel)) {
    return BadBundle("has a certificate that is too weak, as with SHA-1 or RSA below 2048 bits");
  }
  const pki::Certificate& leaf = chain.front();
  Bundle out{pki::EncodeCertificates(chain) + key.Pkcs8Pem(),
             {},
             ToMillis(leaf.not_before()),
             ToMillis(leaf.not_after())};
  out.lacks_issuer = std::ranges::none_of(blocks, [&leaf](const pki::PemBlock& block) {
    const auto one = pki::ParseCertificates(pki::EncodePem(block));
    return one.ok() && leaf.SignedBy(one->front());
  });
  for (const std::string& name : leaf.DnsNames()) out.names.push_back(base::ToLower(name));
  if (out.names.empty()) return BadBundle("has no domain among its subject alternative names");
  if (out.pem.size() > kLargestBundle) {
    return BadBundle(
        "has a chain and key of more than 15,000 bytes, which is too large for the proxy");
  }
  return out;
}

Result<Bundle> SignLocally(const pki::RootCa& root, const std::string& host, WallTime now) {
  const WallTime end = std::chrono::floor<std::chrono::seconds>(now) + kLocalLifetime;
  SWARM_ASSIGN_OR_RETURN(const pki::PrivateKey key, pki::PrivateKey::Generate());
  SWARM_ASSIGN_OR_RETURN(const std::string request, pki::MakeCsr(key));
  SWARM_ASSIGN_OR_RETURN(const std::string pem, root.SignServer(request, {host}, end, now));
  return Bundle{pem + key.Pkcs8Pem(), {host}, ToMillis(now), ToMillis(end)};
}

std::vector<std::string> NamesCovering(const std::string& host) {
  const std::size_t dot = host.find('.');
  if (dot == std::string::npos || host.starts_with('*')) return {host};
  return {host, "*" + host.substr(dot)};
}

}  // namespace swarm::gateway
