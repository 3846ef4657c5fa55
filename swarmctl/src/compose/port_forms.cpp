#include "compose/port_forms.h"

#include <utility>

#include "base/ip_address.h"
#include "base/strings.h"
#include "compose/scalars.h"

namespace swarm::ctl::compose {
namespace {

struct PortTexts {
  std::string address;
  std::string published;
  std::string target;
  std::string protocol;
};

struct PortRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int64_t size() const { return last - first + 1; }
};

PortTexts SplitPort(std::string text) {
  const auto cut_last = [&text](char separator) {
    const std::size_t at = text.rfind(separator);
    std::string last = text.substr(at == std::string::npos ? 0 : at + 1);
    text.resize(at == std::string::npos ? 0 : at);
    return last;
  };
  PortTexts out;
  if (text.contains('/')) out.protocol = cut_last('/');
  out.target = cut_last(':');
  out.published = cut_last(':');
  const bool brackets = text.starts_with('[') && text.ends_with(']');
  out.address = brackets ? text.substr(1, text.size() - 2) : text;
  return out;
}

Status InvalidPortError(const Node& item, const PortTexts& texts) {
  const std::string both = texts.published + (texts.published.empty() ? "" : ":") + texts.target;
  return ErrorAt(item.place,
                 "\"" + (item.kind == Kind::kMap ? both : item.scalar) +
                     "\" is not a valid port; write it as 80, 8080:80 or 127.0.0.1:8080:80/udp");
}

// Reads "80" or "80-82". `invalid` is the error for any other form.
Result<PortRange> ParsePortRange(const std::string& text, const Place& place,
                                 const Status& invalid) {
  constexpr std::int64_t kHighest = 65535;
  const std::vector<std::string> ends = base::Split(text, '-');
  for (const std::string& end : ends) {
    if (end.empty() || end.find_first_not_of("0123456789") != std::string::npos) return invalid;
    if (ParseInteger(end).value_or(kHighest + 1) > kHighest) {
      return ErrorAt(place, "port " + end + " is above 65535, the highest port");
    }
  }
  const PortRange range{*ParseInteger(ends.front()), *ParseInteger(ends.back())};
  if (ends.size() > 2 || range.size() < 1 || (range.first == 0 && range.last > 0)) return invalid;
  return range;
}

}  // namespace

Status AppendPorts(const Node& item, Budget* budget, std::vector<Node>* out) {
  const Place& place = item.place;
  const PortTexts texts = item.kind == Kind::kMap
                              ? PortTexts{ScalarOf(item, "host_ip"), ScalarOf(item, "published"),
                                          ScalarOf(item, "target"), ScalarOf(item, "protocol")}
                              : SplitPort(item.scalar);
  const Status invalid = InvalidPortError(item, texts);
  SWARM_ASSIGN_OR_RETURN(
      const PortRange published,
      ParsePortRange(texts.published.empty() ? "0" : texts.published, place, invalid));
  SWARM_ASSIGN_OR_RETURN(const PortRange target, ParsePortRange(texts.target, place, invalid));
  const bool paired = published.size() == target.size();
  if (target.first == 0 || (published.first != 0 && !paired && target.size() > 1)) return invalid;
  const std::string protocol = texts.protocol.empty() ? "tcp" : base::ToLower(texts.protocol);
  if (protocol != "tcp" && protocol != "udp" && protocol != "sctp") {
    return ErrorAt(place, texts.protocol + " is not tcp, udp or sctp");
  }
  if (!texts.address.empty() && !base::IpAddress::Parse(texts.address)) {
    return ErrorAt(place, texts.address + " is not an IP address");
  }

  Node common = item.kind == Kind::kMap ? item : EmptyNode(Kind::kMap, place);
  for (const char* key : {"host_ip", "published", "target", "protocol"}) TakeEntry(&common, key);
  SetDefault(&common, "mode", TextNode("ingress", place));
  SetDefault(&common, "protocol", TextNode(protocol, place));
  if (!texts.address.empty()) SetDefault(&common, "host_ip", TextNode(texts.address, place));
  const auto count = static_cast<std::size_t>(target.size());
  const config::Extent each = Measure(common);
  SWARM_RETURN_IF_ERROR(budget->AddPorts(count, place));
  SWARM_RETURN_IF_ERROR(budget->AddValues({each.nodes * count, each.bytes * count, 0}, place));
  for (std::int64_t i = 0; i < target.size(); ++i) {
    Node& port = out->emplace_back(common);
    SetDefault(&port, "target", PlainNode(std::to_string(target.first + i), place));
    if (published.first == 0) continue;
    const std::string first = std::to_string(published.first + i);
    SetDefault(&port, "published",
               paired ? PlainNode(first, place)
                      : TextNode(first + "-" + std::to_string(published.last), place));
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::compose
