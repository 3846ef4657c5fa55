#include "registry/reference.h"

#include <absl/strings/ascii.h>

#include <algorithm>

namespace swarm::registry {
namespace {

constexpr std::size_t kLongestRepository = 255;
constexpr std::size_t kLongestTag = 128;
constexpr std::string_view kOfficial = "library/";
constexpr std::string_view kDecimal = "0123456789";
constexpr std::string_view kLowerHex = "0123456789abcdef";
constexpr std::string_view kLowerAlnum = "0123456789abcdefghijklmnopqrstuvwxyz";
constexpr auto npos = std::string_view::npos;

bool ConsistsOf(std::string_view text, std::string_view characters) {
  return !text.empty() && text.find_first_not_of(characters) == npos;
}

// Accepts letters and digits, plus the characters of `first` at the beginning and of `inner`
// elsewhere.
bool IsWord(std::string_view text, std::string_view first, std::string_view inner) {
  const auto fits = [](char c, std::string_view others) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || others.find(c) != npos;
  };
  return !text.empty() && fits(text.front(), first) &&
         std::ranges::all_of(text, [&](char c) { return fits(c, inner); });
}

bool AllParts(std::string_view text, char separator, bool (*valid)(std::string_view)) {
  for (std::size_t at = 0; (at = text.find(separator)) != npos; text.remove_prefix(at + 1)) {
    if (!valid(text.substr(0, at))) return false;
  }
  return valid(text);
}

bool IsDnsLabel(std::string_view label) { return IsWord(label, "", "-") && label.back() != '-'; }

// "host", "host:port" or "[::1]:port".
bool IsHost(std::string_view host) {
  if (const std::size_t colon = host.rfind(':'); colon != npos && !host.ends_with(']')) {
    if (!ConsistsOf(host.substr(colon + 1), kDecimal)) return false;
    host = host.substr(0, colon);
  }
  if (!host.starts_with('[')) return AllParts(host, '.', IsDnsLabel);
  return host.ends_with(']') &&
         ConsistsOf(host.substr(1, host.size() - 2), "0123456789abcdefABCDEF:");
}

// Runs of lower-case letters and digits, with ".", "_", "__" or any number of "-" between them.
bool IsPathComponent(std::string_view part) {
  for (;;) {
    const std::size_t begin = part.find_first_not_of(kLowerAlnum);
    if (begin == npos) return !part.empty();
    const std::size_t end = part.find_first_of(kLowerAlnum, begin);
    if (begin == 0 || end == npos) return false;
    const std::string_view between = part.substr(begin, end - begin);
    if (between != "." && between != "_" && between != "__" && !ConsistsOf(between, "-")) {
      return false;
    }
    part.remove_prefix(end);
  }
}

bool IsHex(std::string_view text, std::string_view prefix, std::size_t digits) {
  return text.size() == prefix.size() + digits && text.starts_with(prefix) &&
         ConsistsOf(text.substr(prefix.size()), kLowerHex);
}

// Returns where the tag's colon is, or npos. A colon before the last slash belongs to a port.
std::size_t TagAt(std::string_view name) {
  const std::size_t at = name.find_last_of(":/");
  return at != npos && name[at] == ':' ? at : npos;
}

// Whether the text before the first slash names a registry.
bool NamesRegistry(std::string_view first) {
  return first.find_first_of(".:") != npos || first == "localhost" ||
         std::ranges::any_of(first, [](char c) { return c >= 'A' && c <= 'Z'; });
}

Status InvalidImageName(std::string_view image) {
  return {Code::kInvalidArgument,
          "\"" + std::string(image.substr(0, kLongestRepository)) + "\" is not a valid image name"};
}

}  // namespace

std::string Reference::FamiliarName() const {
  if (registry != kDockerHub) return registry + "/" + repository;
  const bool official =
      repository.starts_with(kOfficial) && repository.find('/', kOfficial.size()) == npos;
  return repository.substr(official ? kOfficial.size() : 0);
}

Result<Reference> ParseReference(std::string_view image) {
  if (IsHex(image, "", 64)) return InvalidImageName(image);
  Reference out;
  std::string_view name = WithoutDigest(image);
  if (name.size() < image.size()) {
    out.digest = image.substr(name.size() + 1);
    const bool valid = IsDigest(out.digest) || IsHex(out.digest, "sha384:", 96) ||
                       IsHex(out.digest, "sha512:", 128);
    if (!valid) return InvalidImageName(image);
  }
  if (const std::size_t at = TagAt(name); at != npos) {
    out.tag = name.substr(at + 1);
    if (out.tag.size() > kLongestTag || !IsWord(out.tag, "_", "._-"))
      return InvalidImageName(image);
    name = name.substr(0, at);
  } else if (out.digest.empty()) {
    out.tag = "latest";
  }
  out.registry = kDockerHub;
  const std::size_t slash = name.find('/');
  if (const auto first = name.substr(0, slash); slash != npos && NamesRegistry(first)) {
    // Docker also accepts "a_b.c/app", whose first part is valid only as a part of a path.
    if (!IsHost(first) && !IsPathComponent(first)) return InvalidImageName(image);
    if (first != "index.docker.io") out.registry = first;
    name.remove_prefix(slash + 1);
  }
  if (name.size() > kLongestRepository || !AllParts(name, '/', IsPathComponent)) {
    return InvalidImageName(image);
  }
  if (out.registry == kDockerHub && name.find('/') == npos) out.repository = kOfficial;
  out.repository += name;
  return out;
}

bool IsDigest(std::string_view text) { return IsHex(text, "sha256:", 64); }

bool IsImageId(std::string_view image) { return IsDigest(image) || IsHex(image, "", 64); }

bool IsMovableTag(std::string_view image) {
  const auto reference = ParseReference(image);
  return reference.ok() && reference->digest.empty() && !IsImageId(image);
}

std::string_view WithoutDigest(std::string_view image) { return image.substr(0, image.find('@')); }

std::string WithDigest(std::string_view image, std::string_view digest) {
  const std::string_view name = WithoutDigest(image);
  std::string out(name);
  if (TagAt(name) == npos) out += ":latest";
  return out + "@" + std::string(digest);
}

}  // namespace swarm::registry
