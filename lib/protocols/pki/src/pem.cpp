#include "pki/pem.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/encoding.h"
#include "base/strings.h"

namespace swarm::pki {

namespace {

constexpr std::string_view kBegin = "-----BEGIN ";
constexpr std::string_view kDashes = "-----";

std::string_view TakeLine(std::string_view& text) {
  const std::size_t end = text.find('\n');
  const std::string_view line = text.substr(0, end);
  text = end == std::string_view::npos ? std::string_view() : text.substr(end + 1);
  return line;
}

// The next block at a line's start, or nothing; `text` moves behind it.
std::optional<PemBlock> TakeBlock(std::string_view& text) {
  while (!text.empty()) {
    const std::string_view line = base::Trim(TakeLine(text));
    if (!line.starts_with(kBegin) || !line.ends_with(kDashes) ||
        line.size() < kBegin.size() + kDashes.size()) {
      continue;
    }
    PemBlock block;
    block.type = line.substr(kBegin.size(), line.size() - kBegin.size() - kDashes.size());
    std::string_view rest = text;
    while (!rest.empty()) {  // headers end where a line has no colon
      std::string_view after = rest;
      const std::string_view header = TakeLine(after);
      const std::size_t colon = header.find(':');
      if (colon == std::string_view::npos) break;
      block.headers.emplace(base::Trim(header.substr(0, colon)),
                            base::Trim(header.substr(colon + 1)));
      rest = after;
    }
    const std::string end = "-----END " + block.type + "-----";
    const std::size_t stop = rest.find(end);
    if (stop == std::string_view::npos) continue;
    auto bytes = base::DecodeBase64(rest.substr(0, stop));
    if (!bytes) continue;
    block.bytes = std::move(*bytes);
    text = rest.substr(stop + end.size());
    return block;
  }
  return std::nullopt;
}

}  // namespace

std::string EncodePem(const PemBlock& block) {
  std::string out = "-----BEGIN " + block.type + "-----\n";
  if (const auto type = block.headers.find("Proc-Type"); type != block.headers.end()) {
    out += "Proc-Type: " + type->second + "\n";
  }
  for (const auto& [name, value] : block.headers) {
    if (name != "Proc-Type") out += name + ": " + value + "\n";
  }
  if (!block.headers.empty()) out += "\n";
  const std::string body = base::EncodeBase64(block.bytes);
  for (std::size_t i = 0; i < body.size(); i += 64) out += body.substr(i, 64) + "\n";
  return out + "-----END " + block.type + "-----\n";
}

PemText DecodePem(std::string_view text) {
  PemText out;
  std::string_view rest = text;
  std::string_view after = text;
  while (auto block = TakeBlock(rest)) {
    out.blocks.push_back(std::move(*block));
    after = rest;
  }
  out.garbage_after = !base::Trim(after).empty();
  return out;
}

}  // namespace swarm::pki
