#include "access/grant_text.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_split.h>

#include <cstdlib>
#include <vector>

#include "base/encoding.h"
#include "cli/errors.h"
#include "cli/programs.h"
#include "pki/text_keys.h"

namespace swarm::ctl {
namespace {

// The text is this prefix, a checksum of the rest, and the base64 of three PEM files with NUL bytes
// between them.
constexpr std::string_view kGrantPrefix = "SWMCRD-1-";
constexpr std::size_t kGrantChecksumSize = 8;

std::string GrantTextOfBase64(const std::string& base64) {
  const std::string digest = pki::Sha256Digest(base64);
  return std::string(kGrantPrefix) + digest.substr(digest.size() - kGrantChecksumSize) + base64;
}

std::string& TakenGrantText() {
  static std::string text;
  return text;
}

}  // namespace

std::string GrantText(const Credentials& credentials) {
  return GrantTextOfBase64(base::EncodeBase64(credentials.certificate_pem + '\0' +
                                              credentials.key_pem + '\0' + credentials.roots_pem));
}

void TakeGrantFromEnvironment() {
  TakenGrantText() = EnvironmentVariable("SWARM_GRANT");
  unsetenv("SWARM_GRANT");
}

Result<Credentials> GrantOfVariable() {
  std::string text = TakenGrantText();
  // Remove whitespace, because copying from a terminal adds line breaks.
  std::erase_if(text, [](unsigned char c) { return absl::ascii_isspace(c); });
  if (!text.starts_with(kGrantPrefix)) {
    return Bad("SWARM_GRANT does not contain a grant: its value must begin with " +
               std::string(kGrantPrefix) +
               "\nhint: set it to the output of `swarmctl access grant NAME --print`. For a "
               "grant's folder, use SWARM_CREDENTIALS");
  }
  const std::string base64 =
      text.substr(std::min(text.size(), kGrantPrefix.size() + kGrantChecksumSize));
  const std::vector<std::string> files =
      absl::StrSplit(base::DecodeBase64(base64).value_or(""), absl::ByChar('\0'));
  if (text != GrantTextOfBase64(base64) || files.size() != 3) {
    return Bad(
        "the grant in SWARM_GRANT is incomplete or was altered\nhint: copy the whole line again, "
        "or get a new value with `swarmctl access renew NAME --print`");
  }
  Credentials credentials;
  credentials.certificate_pem = files[0];
  credentials.key_pem = files[1];
  credentials.roots_pem = files[2];
  return credentials;
}

std::string DefaultCredentials() {
  const std::string folder = EnvironmentVariable("SWARM_CREDENTIALS");
  // If the user has put a grant's text into this variable, return only its prefix, because the help
  // prints this default. The prefix is enough for CheckIsNoGrantText to refuse the value later.
  if (!CheckIsNoGrantText(folder).ok()) return std::string(kGrantPrefix) + "...";
  return folder.empty() && !TakenGrantText().empty() ? std::string(kGrantInVariable) : folder;
}

Status CheckIsNoGrantText(std::string_view folder) {
  if (!folder.contains(kGrantPrefix)) return Status::Ok();
  return Bad(
      "--credentials and SWARM_CREDENTIALS take a folder, not the text of a grant\nhint: put the "
      "text into the variable SWARM_GRANT instead");
}

}  // namespace swarm::ctl
